/** A line that a program has logged, for reports. They cut long lines, so what matters must come first. */

const COLOURS = /\x1b\[[\d;]*m/g;
/** As pino, bunyan and winston name it. */
const MESSAGE_FIELDS = ['msg', 'message'];

/** Without colours. A line of JSON begins with its message. */
export function readableLog(text: string): string {
  const plain = text.replaceAll(COLOURS, '');
  const fields = fieldsOf(plain);
  const name = MESSAGE_FIELDS.find((each) => typeof fields[each] === 'string');
  if (name === undefined) return plain;
  const { [name]: message, ...rest } = fields;
  return Object.keys(rest).length === 0 ? String(message) : `${String(message)} ${JSON.stringify(rest)}`;
}

function fieldsOf(text: string): Readonly<Record<string, unknown>> {
  if (!text.startsWith('{')) return {};
  try {
    return JSON.parse(text) as Readonly<Record<string, unknown>>;
  } catch {
    return {};
  }
}
