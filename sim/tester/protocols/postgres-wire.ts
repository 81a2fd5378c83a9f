/**
 * The messages of the protocol of Postgres. A text has one character for each byte. The recorder of requests loads this file into
 * the user's tests, so it imports nothing.
 */

export interface ServerError {
  readonly severity: string;
  /** The SQLSTATE. */
  readonly code: string;
  readonly message: string;
  /** The position of the error in the query, in characters from 1. */
  readonly position?: number;
}

export type Row = readonly (string | null)[];

const HEAD = 5;
/** Matches a character of UTF-8 beyond ASCII, the longest valid start of one, or a stray byte. */
const WIDE =
  /[\xc2-\xdf][\x80-\xbf]|(?:\xe0[\xa0-\xbf]|\xed[\x80-\x9f]|[\xe1-\xec\xee\xef][\x80-\xbf])[\x80-\xbf]?|(?:\xf0[\x90-\xbf]|\xf4[\x80-\x8f]|[\xf1-\xf3][\x80-\xbf])[\x80-\xbf]{0,2}|[\x80-\xff]/g;

export const int16 = (text: string, at: number): number =>
  (text.charCodeAt(at) << 8) | text.charCodeAt(at + 1);
export const int32 = (text: string, at: number): number => (int16(text, at) << 16) | int16(text, at + 2);

export function toBytes(text: string): string {
  return text.replace(/[^\0-\x7f]+/g, (wide) =>
    encodeURIComponent(wide.toWellFormed()).replace(/%(..)/g, (_, hex: string) =>
      String.fromCharCode(parseInt(hex, 16)),
    ),
  );
}

/** Decodes UTF-8. Invalid bytes become U+FFFD, as in Node. */
export function fromBytes(bytes: string): string {
  return bytes.replace(WIDE, (wide) => {
    const first = wide.charCodeAt(0);
    const length = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    if (wide.length < length) return '\ufffd';
    let point = first & (0x7f >> length);
    for (let at = 1; at < length; at += 1) point = (point << 6) | (wide.charCodeAt(at) & 0x3f);
    return String.fromCodePoint(point);
  });
}

/** The first message of a client has the empty type. */
export function message(type: string, body: string): string {
  const size = body.length + 4;
  return type + String.fromCharCode(size >>> 24, (size >> 16) & 255, (size >> 8) & 255, size & 255) + body;
}

/** Splits a stream into messages. After an invalid length, it returns no more. */
export class MessageReader {
  /** The number of bytes before the next message. */
  offset = 0;
  #rest = '';
  #wanted = 0;

  add(data: string): void {
    if (this.#wanted < Infinity) this.#rest += data;
  }

  /** @param hasType false for the messages with which a client begins. */
  next(hasType = true): { readonly type: string; readonly body: string } | undefined {
    const head = hasType ? HEAD : HEAD - 1;
    // Wait for the whole message first, because reading from a string that was built by appending would copy it.
    if (this.#rest.length < Math.max(head, this.#wanted)) return undefined;
    const size = int32(this.#rest, head - 4);
    this.#wanted = size < 4 ? Infinity : head - 4 + size;
    if (this.#rest.length < this.#wanted) return undefined;
    const whole = { type: this.#rest.slice(0, head - 4), body: this.#rest.slice(head, this.#wanted) };
    this.#rest = this.#rest.slice(this.#wanted);
    this.offset += this.#wanted;
    this.#wanted = 0;
    return whole;
  }
}

/** The columns of a row, or the parameters of `Bind`. */
export function valuesOf(body: string, start = 0): Row {
  const values: (string | null)[] = [];
  for (let [left, at] = [int16(body, start), start + 2]; left > 0 && at + 4 <= body.length; left -= 1) {
    const size = int32(body, at);
    at += 4;
    values.push(size < 0 ? null : body.slice(at, (at += size)));
  }
  return values;
}

export function errorOf(body: string): ServerError {
  const fields = new Map(
    fromBytes(body)
      .split('\0')
      .map((field) => [field[0], field.slice(1)]),
  );
  return {
    severity: fields.get('V') ?? fields.get('S') ?? '',
    code: fields.get('C') ?? '',
    message: fields.get('M') ?? '',
    ...(fields.has('P') && { position: Number(fields.get('P')) }),
  };
}
