/**
 * The rows of LevelDB that describe the record files. Each is JSON with a checksum.
 *
 *     place/data/cold/…                  the file, offset and length of that key's record
 *     file/0000000007.history            the size and checksum of the file, and how many of its bytes are live
 *     batch/0000000007.history/4096      the keys of the records that were appended at that offset
 *     filed                              set once all old records have moved from LevelDB into files
 *     scrub                              the known damage (`damage-list.ts`)
 */

import { sealRecord, unsealRecord } from './record.js';

export const PLACE_PREFIX = 'place/';
export const FILE_PREFIX = 'file/';
export const ALL_FILED_KEY = 'filed';

export interface FileUse {
  /** The number of bytes that were written, and their CRC-32. A crash may leave more bytes after them. */
  readonly end: number;
  readonly checksum: number;
  readonly liveBytes: number;
}

export interface KeyRange {
  readonly gte: string;
  readonly lt: string;
}

export function batchPrefix(file: string): string {
  return `batch/${file}/`;
}

/** The range of all keys with a prefix that ends in `/`. The next character after `/` is `0`. */
export function rangeUnder(prefix: string): KeyRange {
  return { gte: prefix, lt: `${prefix.slice(0, -1)}0` };
}

export function placesOf({ gte, lt }: KeyRange): KeyRange {
  return { gte: PLACE_PREFIX + gte, lt: PLACE_PREFIX + lt };
}

export function sealRow(key: string, row: unknown): Uint8Array {
  return sealRecord(key, Buffer.from(JSON.stringify(row)));
}

export class RowDamaged extends Error {}

/** @throws RowDamaged */
export function unsealRow(key: string, sealed: Uint8Array): unknown {
  const row = readableRow(key, sealed);
  if (row === undefined) throw new RowDamaged(`the record "${key}" of its database cannot be read`);
  return row;
}

/** Undefined if the row is missing or damaged. */
export function readableRow(key: string, sealed: Uint8Array | undefined): unknown {
  const bytes = sealed && unsealRecord(key, sealed);
  if (bytes === undefined) return undefined;
  return JSON.parse(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString());
}
