/** The values of a handler as bytes, within the limits of their entity. */

import { sizeAndLimit } from '../data/budget.js';
import { decodeOrThrow, encodeData, isDefaultCodec, type DataCodec } from '../data/codec.js';
import { copyOf } from '../data/copies.js';
import { textOf } from '../machine/error-text.js';

/** The codec and the size limit for a value; usually those of an entity. */
export interface Encoding {
  readonly codec: DataCodec;
  readonly maxBytes: number;
}

/** @throws Error that begins with `what`. */
export function encodeWithin(encoding: Encoding, value: unknown, what: string): Uint8Array {
  const { codec, maxBytes } = encoding;
  let bytes: unknown;
  try {
    bytes = isDefaultCodec(codec) ? encodeData(value, maxBytes) : codec.encode(value);
  } catch (error) {
    throw new Error(`${what} cannot be stored: ${textOf(error)}`, { cause: error });
  }
  if (bytes === undefined && isDefaultCodec(codec)) throw tooLarge(encoding, undefined, what);
  if (!(bytes instanceof Uint8Array)) throw new Error('codec.encode must return a Uint8Array');
  checkSize(encoding, bytes.length, what);
  return bytes;
}

/** A value that a handler may change. Another codec may give a frozen value, or a view of the bytes, which belong to a record. */
export function decodeToChange(codec: DataCodec, bytes: Uint8Array, what: string): unknown {
  const value = decodeOrThrow(codec, bytes, what);
  return isDefaultCodec(codec) ? value : copyOf(value);
}

export function checkSize(encoding: Encoding, bytes: number, what: string): void {
  if (bytes > encoding.maxBytes) throw tooLarge(encoding, bytes, what);
}

/** @param bytes undefined if they are far beyond the limit, and were not all counted. */
export function tooLarge({ maxBytes }: Encoding, bytes: number | undefined, what: string): Error {
  return new Error(
    `${what} has ${sizeAndLimit(bytes, maxBytes)}: keep less in one entity, or raise its maxBytes`,
  );
}
