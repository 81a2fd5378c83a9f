/**
 * Reads the values in a segment (file) of the log that are still current, so that they can be copied to the log's end and the
 * segment removed.
 */

import type { FileHandle } from 'node:fs/promises';

import type { LiveRecord } from '../../../core/wal/live-records.js';
import { changesOf, headerAt, RECORD_HEADER_BYTES } from '../../../core/wal/record.js';
import { checksumOf } from './paced.js';
import { ifUnreadable } from './trouble.js';

export interface LiveKey {
  readonly key: string;
  readonly record: LiveRecord;
}

export interface OpenSegment {
  readonly file: Pick<FileHandle, 'read'>;
  readonly bytes: number;
  readonly seed: number;
}

/** A large record is read in pieces, so that the main thread does other things in between. */
const READ_BYTES = 1 << 20;

/**
 * Yields the value of each key, and reads each log record only once, even if it holds several of the keys. A key that was
 * overwritten or dropped meanwhile is skipped. The keys of a damaged record get the value undefined.
 */
export async function* liveValues(
  segment: OpenSegment,
  keys: readonly LiveKey[],
  isLive: (key: LiveKey) => boolean,
): AsyncGenerator<LiveKey & { readonly value: Uint8Array | undefined }> {
  let last: { readonly offset: number; readonly values: ReadonlyMap<string, Uint8Array> } | undefined;
  for (const one of keys.toSorted((a, b) => a.record.offset - b.record.offset)) {
    if (!isLive(one)) continue;
    const { offset } = one.record;
    if (last?.offset !== offset)
      last = {
        offset,
        values: await valuesAt(segment, offset).catch(ifUnreadable(new Map<string, Uint8Array>())),
      };
    yield { ...one, value: last.values.get(one.key) };
  }
}

/** Reads the log record at this offset, and returns the last value that it writes for each key. Empty if the record is damaged. */
async function valuesAt(
  { file, bytes, seed }: OpenSegment,
  offset: number,
): Promise<ReadonlyMap<string, Uint8Array>> {
  const head = Buffer.alloc(RECORD_HEADER_BYTES);
  await file.read(head, 0, head.length, offset);
  const whole = Buffer.alloc(Math.min(bytes - offset, RECORD_HEADER_BYTES + head.readUInt32LE(4)));
  for (let at = 0; at < whole.length; at += READ_BYTES)
    await file.read(whole, at, Math.min(READ_BYTES, whole.length - at), offset + at);
  const header = headerAt(whole, 0, seed, offset);
  if (header === undefined) return new Map();
  const sum = await checksumOf([whole.subarray(RECORD_HEADER_BYTES, header.end)]);
  const changes = changesOf(whole, 0, header, () => sum) ?? [];
  return new Map(changes.flatMap((change) => (change.type === 'Put' ? [[change.key, change.value]] : [])));
}
