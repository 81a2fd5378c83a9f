/** The values of a handler as bytes, within the limits of their entity. */

import { isDefaultCodec, type DataCodec } from '../data/codec.js';
import { withoutDrafts } from '../data/drafts.js';
import { textOf } from '../machine/error-text.js';

/** The codec and the size limit for a value; usually those of an entity. */
export interface Encoding {
  readonly codec: DataCodec;
  readonly maxBytes: number;
}

/** @throws Error that begins with `what`. */
export function encodeWithin(encoding: Encoding, value: unknown, what: string): Uint8Array {
  const { codec } = encoding;
  let bytes: unknown;
  try {
    bytes = codec.encode(isDefaultCodec(codec) ? value : withoutDrafts(value));
  } catch (error) {
    throw new Error(`${what} cannot be stored: ${textOf(error)}`, { cause: error });
  }
  if (!(bytes instanceof Uint8Array)) throw new Error('codec.encode must return a Uint8Array');
  checkSize(encoding, bytes.length, what);
  return bytes;
}

export function checkSize({ maxBytes }: Encoding, bytes: number, what: string): void {
  if (bytes <= maxBytes) return;
  throw new Error(
    `${what} has ${bytes} bytes, and the limit is ${maxBytes}: keep less in one entity, or raise its maxBytes`,
  );
}
