/** A worker encodes the records that it writes, so the main thread only appends their bytes. */

import type { StorageChange } from '../../../core/machine/machine.js';
import type { Stored } from '../../../core/messages/disk.js';
import type { PostToMain } from '../../../core/node/threads/posts.js';
import { decodeStored, encodeStored, encodeStoredPieces } from '../../../core/wire/records/stored.js';
import type { Codec } from '../../adapter/host/codec.js';

/**
 * A record that a worker has already encoded. It can stand in for `Stored`, because the main thread's state machine never reads
 * the records of its workers.
 */
interface EncodedRecord {
  readonly type: 'Encoded';
  readonly bytes: Uint8Array;
}

export const STORED_CODEC: Codec<Stored> = {
  encode: (value: Stored | EncodedRecord) => (value.type === 'Encoded' ? value.bytes : encodeStored(value)),
  encodePieces: (value: Stored | EncodedRecord) =>
    value.type === 'Encoded' ? [value.bytes] : encodeStoredPieces(value),
  decode: decodeStored,
};

/**
 * Encodes the records in a worker's message to the main thread. @param give collects the new buffers, which can be transferred
 * because nothing else refers to them.
 */
export function withEncodedRecords(post: PostToMain, give: ArrayBuffer[]): PostToMain {
  const { write } = post;
  if (write === undefined) return post;
  const changes = write.changes.map((change): StorageChange<Stored | EncodedRecord> => {
    if (change.type !== 'Put') return change;
    return { ...change, value: { type: 'Encoded', bytes: bytesOf(change.value, give) } };
  });
  return { ...post, write: { ...write, changes: changes as readonly StorageChange<Stored>[] } };
}

/** Encodes a record into one byte array. A large record is encoded in several pieces, which are joined here. */
function bytesOf(value: Stored, give: ArrayBuffer[]): Uint8Array {
  const pieces = encodeStoredPieces(value);
  const [first] = pieces;
  if (pieces.length === 1 && first !== undefined) return first;
  const whole = Buffer.allocUnsafeSlow(pieces.reduce((sum, { length }) => sum + length, 0));
  let filled = 0;
  for (const piece of pieces) {
    whole.set(piece, filled);
    filled += piece.length;
  }
  give.push(whole.buffer);
  return whole;
}
