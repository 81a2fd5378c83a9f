/**
 * The frames of HTTP/2 (RFC 9113), as text with one character for each byte. Both ends of a session run this code. So headers are plain
 * literals of HPACK (RFC 7541, section 6.2) in one frame, which keeps them readable in stories.
 */

export const PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';
export const TYPES = {
  data: 0,
  headers: 1,
  reset: 3,
  settings: 4,
  promise: 5,
  ping: 6,
  goaway: 7,
  window: 8,
  altsvc: 10,
  origin: 12,
};
export const FLAGS = { endStream: 1, ack: 1, endHeaders: 4 };
export const CODES = { none: 0, protocol: 1, frameSize: 6, refused: 7, calm: 11 };

export interface Frame {
  readonly type: number;
  readonly flags: number;
  readonly stream: number;
  readonly payload: string;
}

export interface Header {
  readonly name: string;
  readonly value: string;
  readonly isSensitive: boolean;
}

const HEAD_BYTES = 9;
const LITERALS = { plain: '\x00', sensitive: '\x10' };

/** Encodes a number as big-endian bytes. */
export function bytesOf(value: number, count = 4): string {
  return count === 0 ? '' : bytesOf(value >>> 8, count - 1) + String.fromCharCode(value & 0xff);
}

export function numberAt(text: string, at: number, count = 4): number {
  return count === 0 ? 0 : numberAt(text, at, count - 1) * 256 + (text.charCodeAt(at + count - 1) || 0);
}

export function encodeFrame({ type, flags, stream, payload }: Frame): string {
  return bytesOf(payload.length, 3) + String.fromCharCode(type, flags) + bytesOf(stream) + payload;
}

/** The whole frames at the start of the input. The rest is shorter than the longest frame, 16 MiB. */
export function decodeFrames(input: string): { frames: Frame[]; rest: string } {
  const frames: Frame[] = [];
  for (let at = 0; ;) {
    const end = at + HEAD_BYTES + numberAt(input, at, 3);
    if (end > input.length) return { frames, rest: input.slice(at) };
    const [type, flags, stream] = [
      numberAt(input, at + 3, 1),
      numberAt(input, at + 4, 1),
      numberAt(input, at + 5),
    ];
    frames.push({ type, flags, stream, payload: input.slice(at + HEAD_BYTES, end) });
    at = end;
  }
}

/** Node's code passes each header as its name and its value, each ended by a zero, and a byte of flags. */
export type HeaderList = readonly [text: string, count: number];

export function headersIn([text]: HeaderList): Header[] {
  const found = [...text.matchAll(/([^\0]*)\0([^\0]*)\0(.)/gs)];
  return found.map(([, name = '', value = '', flags]) => ({ name, value, isSensitive: flags !== '\0' }));
}

export function encodeHeaders(headers: readonly Header[]): string {
  return headers
    .map(
      ({ name, value, isSensitive }) =>
        LITERALS[isSensitive ? 'sensitive' : 'plain'] + withLength(name) + withLength(value),
    )
    .join('');
}

function withLength(text: string): string {
  if (text.length < 127) return String.fromCharCode(text.length) + text;
  let [length, rest] = ['\x7f', text.length - 127];
  for (; rest >= 128; rest >>>= 7) length += String.fromCharCode(128 | (rest & 127));
  return length + String.fromCharCode(rest) + text;
}

/** Decodes an HPACK block; undefined if it is cut short, or has anything but plain literals. */
export function decodeHeaders(block: string): Header[] | undefined {
  const headers: Header[] = [];
  let at = 0;
  function takeText(): string | undefined {
    let length = block.charCodeAt(at++);
    if (length > 127) return undefined;
    for (let unit = 1, goesOn = length === 127; goesOn; unit *= 128) {
      length += (block.charCodeAt(at) % 128) * unit;
      goesOn = block.charCodeAt(at++) >= 128;
    }
    return at + length <= block.length ? block.slice(at, (at += length)) : undefined;
  }
  while (at < block.length) {
    const [kind, name, value] = [block.charAt(at++), takeText(), takeText()];
    if (name === undefined || value === undefined || !Object.values(LITERALS).includes(kind))
      return undefined;
    headers.push({ name, value, isSensitive: kind === LITERALS.sensitive });
  }
  return headers;
}
