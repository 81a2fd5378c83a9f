/** JSON text whose large values are encoded piece by piece while it is sent. */

/** A piece of JSON text. A `Uint8Array` is encoded as base64 when it is sent. */
export type JsonPart = string | Uint8Array | EncodedText;
export type Json = string | readonly JsonPart[];

/** JSON text in UTF-8. Unlike a string, it is outside the heap. */
export interface EncodedText {
  readonly text: Buffer;
}

/** A multiple of three bytes, so that the base64 pieces can be concatenated. */
const PIECE_BYTES = 3 << 16;

/** The length of the text in bytes of UTF-8. */
export function lengthOfJson(json: Json): number {
  if (typeof json === 'string') return Buffer.byteLength(json);
  let length = 0;
  for (const part of json) {
    if (typeof part === 'string') length += Buffer.byteLength(part);
    else length += 'text' in part ? part.text.length : Math.ceil(part.length / 3) * 4;
  }
  return length;
}

/** Yields the encoded text in pieces. Strings are encoded at once, so that they do not wait in the heap for a slow reader. */
export function piecesOfJson(json: Json): Generator<Buffer> {
  const parts = typeof json === 'string' ? [json] : json;
  return piecesOf(parts.map((part) => (typeof part === 'string' ? { text: Buffer.from(part) } : part)));
}

function* piecesOf(parts: readonly (Uint8Array | EncodedText)[]): Generator<Buffer> {
  for (const part of parts) {
    const bytes = 'text' in part ? part.text : Buffer.from(part.buffer, part.byteOffset, part.length);
    for (let at = 0; at < bytes.length; at += PIECE_BYTES) {
      const piece = bytes.subarray(at, at + PIECE_BYTES);
      yield 'text' in part ? piece : Buffer.from(piece.toString('base64'), 'latin1');
    }
  }
}
