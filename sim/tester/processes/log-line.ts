/** Formats a line that a program has logged, for reports. Reports cut long lines, so the important part must come first. */

const COLOURS = /\x1b\[[\d;]*m/g;
/** The names that pino, bunyan and winston give to the message field. */
const MESSAGE_FIELDS = ['msg', 'message'];

/** Removes colour codes. In a line of JSON, it moves the message to the front. */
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
