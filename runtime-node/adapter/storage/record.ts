/**
 * The layout of a machine's record in LevelDB: under `data/` and its own key, with a checksum over key and value after the value.
 * LevelDB does not check its tables when it reads them, and a flipped bit there must be noticed.
 */

import { crc32 } from 'node:zlib';

import { assert } from '../../../core/machine/assert.js';
import { COLD_PREFIX } from '../../../core/machine/machine.js';
import { checksumOf, gather } from './paced.js';

export const IDENTITY_KEY = 'identity';
/** The key of the batch count, which every batch updates. */
export const BATCHES_KEY = 'batches';
/** The key of the number of the last log record whose removals have reached LevelDB. */
export const REMOVED_KEY = 'removed';
export const DATA_PREFIX = 'data/';
/** The first key after all keys with the prefix, because `0` follows `/`. */
const DATA_END = 'data0';
const COLD = DATA_PREFIX + COLD_PREFIX;
/** The key ranges that are loaded at a start: all records except those under `COLD_PREFIX`, which are read on demand. */
export const WARM_RANGES = [
  { gte: DATA_PREFIX, lt: COLD },
  { gte: `${COLD.slice(0, -1)}0`, lt: DATA_END },
] as const;

const CHECKSUM_BYTES = 4;
const NOT_ASCII = /[\x80-\uffff]/;

/**
 * The LevelDB key for a key of the state machine. Keys must be ASCII, because LevelDB orders by bytes and the machine by UTF-16
 * code units.
 */
export function storageKey(key: string): string {
  assert(!NOT_ASCII.test(key), () => `storage keys are ASCII, but a machine wrote ${JSON.stringify(key)}`);
  return DATA_PREFIX + key;
}

export function machineKey(stored: string): string {
  return stored.slice(DATA_PREFIX.length);
}

/** Appends a checksum of the key and the value to the value. @param key the key in LevelDB. */
export function sealRecord(key: string, value: Uint8Array): Uint8Array {
  const sealed = Buffer.allocUnsafe(value.length + CHECKSUM_BYTES);
  sealed.set(value, 0);
  sealed.writeUInt32LE(checksum(key, value), value.length);
  return sealed;
}

/** Like `sealRecord`, for a value in pieces. A large value is processed in steps, and only then is the result a promise. */
export function sealPieces(key: string, pieces: readonly Uint8Array[]): Uint8Array | Promise<Uint8Array> {
  const [first] = pieces;
  if (pieces.length === 1 && first !== undefined) return sealRecord(key, first);
  return gather(pieces, CHECKSUM_BYTES).then(async (sealed) => {
    const length = sealed.length - CHECKSUM_BYTES;
    sealed.writeUInt32LE(await checksumOf([sealed.subarray(0, length)], crc32(key)), length);
    return sealed;
  });
}

/** The value, or undefined if its checksum does not match for this key. */
export function unsealRecord(key: string, sealed: Uint8Array): Uint8Array | undefined {
  const length = sealed.length - CHECKSUM_BYTES;
  if (length < 0) return undefined;
  // The result is a plain `Uint8Array`, because the state machine may rely on `slice` making a copy, and `Buffer.slice` shares
  // memory.
  const value = new Uint8Array(sealed.buffer, sealed.byteOffset, length);
  const written = new DataView(sealed.buffer, sealed.byteOffset).getUint32(length, true);
  return checksum(key, value) === written ? value : undefined;
}

export function sealNumber(key: string, number: number): Uint8Array {
  return sealRecord(key, new TextEncoder().encode(String(number)));
}

/** The number under this key, or undefined if it is damaged. */
export function unsealNumber(key: string, sealed: Uint8Array): number | undefined {
  const value = unsealRecord(key, sealed);
  if (value === undefined) return undefined;
  const number = Number(new TextDecoder().decode(value));
  return Number.isSafeInteger(number) ? number : undefined;
}

function checksum(key: string, value: Uint8Array): number {
  // For empty input zlib returns either 0 or the running sum, depending on whether the array has memory, so it is skipped.
  return value.length === 0 ? crc32(key) : crc32(value, crc32(key));
}
