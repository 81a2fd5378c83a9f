/** Parses values of the Redis protocol (RESP), versions 2 and 3. A text has one character for each byte. */

export type Reply = string | null | { readonly error: string } | readonly Reply[];
/** A reply without errors. */
export type RespValue = string | null | readonly RespValue[];

export interface Resp {
  /** The first byte, such as `-` for an error and `>` for a push. */
  readonly mark: string;
  readonly value: Reply;
  readonly end: number;
}

const MAX_DEPTH = 32;

/** Parses one RESP value; undefined while it is incomplete. Any line that starts no string or list is itself the value. */
export function readResp(input: string, at = 0, depth = 0): Resp | undefined {
  const lineEnd = input.indexOf('\r\n', at);
  if (lineEnd < 0) return undefined;
  const [mark, line] = [input.charAt(at), input.slice(at + 1, lineEnd)];
  let end = lineEnd + 2;
  if (mark === '_' || ('$*'.includes(mark) && line === '-1')) return { mark, value: null, end };
  if (mark === '-') return { mark, value: { error: line }, end };
  if (mark === '#') return { mark, value: String(line === 't'), end };
  if (!/^\d{1,9}$/.test(line) || !'$=!*~>%|'.includes(mark) || depth > MAX_DEPTH)
    return { mark, value: line, end };
  const size = Number(line);
  if ('$=!'.includes(mark)) {
    if (input.length < end + size + 2) return undefined;
    const text = input.slice(end + (mark === '=' ? 'txt:'.length : 0), end + size);
    return { mark, value: mark === '!' ? { error: text } : text, end: end + size + 2 };
  }
  const items: Reply[] = [];
  while (items.length < ('%|'.includes(mark) ? 2 * size : size)) {
    const item = readResp(input, end, depth + 1);
    if (item === undefined) return undefined;
    items.push(item.value);
    ({ end } = item);
  }
  // Attributes come before the value that they describe.
  return mark === '|' ? readResp(input, end, depth + 1) : { mark, value: items, end };
}

export function isList(reply: Reply | undefined): reply is readonly Reply[] {
  return Array.isArray(reply);
}

/** Whether a reply is an error, or contains one. */
export function isError(reply: Reply | undefined): boolean {
  return isList(reply) ? reply.some(isError) : typeof reply === 'object' && reply !== null;
}

export function stringsIn(reply: Reply | undefined): readonly string[] {
  return isList(reply) ? reply.flatMap(stringsIn) : typeof reply === 'string' ? [reply] : [];
}

export function commandText(words: readonly string[]): string {
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
}
