/**
 * Frames on a byte stream: the length of the body and a checksum over length and body (CRC-32), four bytes each and big-endian,
 * and then the body. Some damage passes TCP's own 16-bit checksum (Stone and Partridge, 2000). A damaged frame must end the
 * connection, and never be mistaken for another message.
 *
 * The reader accepts chunks of any size, and never reserves memory for a length before the bytes arrive. It returns each frame as
 * its own array, or as a view of the single chunk that held it.
 */

import { crc32 } from 'node:zlib';

import { crc32 as crc32OfFew } from '../../../core/wal/checksum.js';

const LENGTH_BYTES = 4;
const CHECKSUM_BYTES = 4;
export const HEADER_BYTES = LENGTH_BYTES + CHECKSUM_BYTES;

/** The header that precedes this body on the stream. */
export function frameHeader(body: Uint8Array): Uint8Array {
  const header = Buffer.allocUnsafe(HEADER_BYTES);
  writeHeader(header, 0, body);
  return header;
}

/** Writes the header of this body at a place of a larger buffer. */
export function writeHeader(into: Buffer, at: number, body: Uint8Array): void {
  putWord(into, at, body.length);
  putWord(into, at + LENGTH_BYTES, checksum(body.length, body));
}

/** Four bytes, the most significant one first. A `DataView` for each frame would cost more than its checksum. */
export function putWord(bytes: Uint8Array, at: number, word: number): void {
  for (let i = 0; i < 4; i += 1) bytes[at + i] = word >>> (24 - 8 * i);
}

export function wordAt(bytes: Uint8Array, at: number): number {
  let word = 0;
  for (let i = 0; i < 4; i += 1) word = word * 256 + (bytes[at + i] as number);
  return word;
}

const LENGTH = Buffer.alloc(LENGTH_BYTES);

/** The checksum covers the length too; otherwise a run of zeros would look like valid empty frames. */
function checksum(length: number, body: Uint8Array): number {
  putWord(LENGTH, 0, length);
  const start = crc32OfFew(LENGTH);
  // For empty input zlib returns either 0 or the running sum, depending on whether the array has memory, so it is skipped.
  return body.length === 0 ? start : crc32(body, start);
}

export type FrameResult =
  | { readonly type: 'Frame'; readonly body: Uint8Array }
  /** The bytes so far do not make up a whole frame. */
  | { readonly type: 'Incomplete' }
  /** The stream is unusable from here on. */
  | { readonly type: 'TooLarge'; readonly length: number }
  /** The bytes are not those that were sent; the stream is unusable from here on. */
  | { readonly type: 'Damaged'; readonly length: number };

export interface FrameReader {
  push(bytes: Uint8Array): void;
  /** Returns the next frame. Call it until there is none. */
  next(maxBytes: number): FrameResult;
}

export function createFrameReader(): FrameReader {
  let pieces: Uint8Array[] = [];
  let held = 0;
  /** The length of the current frame; undefined while its header is incomplete. */
  let length: number | undefined;
  let promised = 0;

  /** The first `count` bytes, which must be there. */
  function take(count: number): Uint8Array {
    const [first] = pieces;
    held -= count;
    if (first !== undefined && first.length >= count) {
      if (first.length === count) pieces.shift();
      else pieces[0] = first.subarray(count);
      return first.subarray(0, count);
    }
    const whole = new Uint8Array(count);
    let filled = 0;
    let used = 0;
    for (const piece of pieces) {
      const part = piece.subarray(0, count - filled);
      whole.set(part, filled);
      filled += part.length;
      if (part.length < piece.length) {
        pieces[used] = piece.subarray(part.length);
        break;
      }
      used += 1;
      if (filled === count) break;
    }
    pieces = pieces.slice(used);
    return whole;
  }

  return {
    push(bytes) {
      // A plain view: a Buffer's `slice` shares memory where a Uint8Array's copies, and decoders may rely on the copy.
      pieces.push(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length));
      held += bytes.length;
    },
    next(maxBytes) {
      if (length === undefined) {
        if (held < HEADER_BYTES) return { type: 'Incomplete' };
        const header = take(HEADER_BYTES);
        length = wordAt(header, 0);
        promised = wordAt(header, LENGTH_BYTES);
      }
      if (length > maxBytes) return { type: 'TooLarge', length };
      if (held < length) return { type: 'Incomplete' };
      const body = take(length);
      if (checksum(length, body) !== promised) return { type: 'Damaged', length };
      length = undefined;
      return { type: 'Frame', body };
    },
  };
}
