/**
 * Creates and reads the write-ahead log, which is the folder `wal` in a data folder:
 *
 *     identity          the cluster and node that own the data, and the id of the data folder
 *     durable           the durable mark: the number of a record that is known to be durable
 *     0000000001.wal    the segments, which hold the records, by number
 *
 * `core/wal` defines the contents of the files. Reading changes nothing.
 */

import { mkdir, readdir, readFile, rename, rm, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';

import { readLog, type Recovery } from '../../../core/wal/recovery.js';
import {
  encodeMark,
  encodeSegmentHeader,
  MARK_FILE_BYTES,
  SEGMENT_HEADER_BYTES,
  type FolderId,
} from '../../../core/wal/segment.js';
import { cachedFile, type CachedFile } from './cached-file.js';
import { createFile, readIfThere, syncFolder, writeFileDurably, writeWhole } from './files.js';

const LOG_FOLDER = 'wal';
/** A new log is built in this folder, which is renamed when it is complete. */
const UNFINISHED_FOLDER = 'wal.new';
export const LOG_NAMES: readonly string[] = [LOG_FOLDER, UNFINISHED_FOLDER];
const IDENTITY_FILE = 'identity';
const MARK_FILE = 'durable';

/** The size of a segment, unless a single record needs a larger one. */
export const SEGMENT_BYTES = 8 << 20;
/** The first segment is small, so that a node with little data starts quickly and takes little space. */
export const FIRST_SEGMENT_BYTES = 1 << 20;
const ZEROS = Buffer.alloc(1 << 18);

export function logFolder(folder: string): string {
  return join(folder, LOG_FOLDER);
}

export function markFile(folder: string): string {
  return join(folder, LOG_FOLDER, MARK_FILE);
}

export function segmentFile(folder: string, segment: number): string {
  return join(folder, segmentName(segment));
}

export function segmentName(segment: number): string {
  return `${LOG_FOLDER}/${String(segment).padStart(10, '0')}.wal`;
}

/** The contents of the file `identity`; undefined if there is no log folder, and empty if the file is missing. */
export async function readLogIdentity(folder: string): Promise<Uint8Array | undefined> {
  const names = await readdir(folder);
  if (!names.includes(LOG_FOLDER)) return undefined;
  return (await readIfThere(join(folder, LOG_FOLDER, IDENTITY_FILE))) ?? new Uint8Array();
}

/** Keeps the file `identity` in memory. The start must have verified or written it. */
export async function cacheLogIdentity(folder: string): Promise<CachedFile> {
  const name = `${LOG_FOLDER}/${IDENTITY_FILE}`;
  return cachedFile(folder, name, await readFile(join(folder, name)));
}

/** Creates an empty log atomically. */
export async function createLog(
  folder: string,
  id: FolderId,
  identity: Uint8Array,
  firstBytes = FIRST_SEGMENT_BYTES,
): Promise<void> {
  const unfinished = join(folder, UNFINISHED_FOLDER);
  for (const old of [unfinished, logFolder(folder)]) await rm(old, { recursive: true, force: true });
  await mkdir(unfinished);
  await writeFileDurably(join(unfinished, IDENTITY_FILE), (file) => writeWhole(file, identity, 0));
  await writeFileDurably(join(unfinished, MARK_FILE), async (file) => {
    const bytes = Buffer.alloc(MARK_FILE_BYTES);
    for (const count of [0, 1]) {
      const mark = encodeMark(id, { count, sequence: 0, stateBatches: 0 });
      bytes.set(mark.bytes, mark.offset);
    }
    await writeWhole(file, bytes, 0);
  });
  const first = join(unfinished, segmentName(1).slice(LOG_FOLDER.length + 1));
  await writeFileDurably(first, (file) => fillSegment(file, id, 1, firstBytes));
  await syncFolder(unfinished);
  await rename(unfinished, logFolder(folder));
  await syncFolder(folder);
}

/** Creates a segment in the log folder atomically. */
export async function createSegment(
  folder: string,
  id: FolderId,
  segment: number,
  bytes: number,
): Promise<void> {
  await createFile(segmentFile(folder, segment), (file) => fillSegment(file, id, segment, bytes));
}

/**
 * Fills a new segment with zeros, so that later writes change no file metadata and sync faster. A segment for one large record is
 * left sparse, because that record fills it at once, and all other writes are waiting for it.
 */
async function fillSegment(
  file: FileHandle,
  folder: FolderId,
  segment: number,
  bytes: number,
): Promise<void> {
  await writeWhole(file, encodeSegmentHeader({ folder, segment, bytes }), 0);
  if (bytes > SEGMENT_BYTES) return file.truncate(bytes);
  for (let at = SEGMENT_HEADER_BYTES; at < bytes; at += ZEROS.length)
    await writeWhole(file, ZEROS.subarray(0, bytes - at), at);
}

/** Reads the whole log and changes nothing. */
export async function recoverLog(folder: string, id: FolderId): Promise<Recovery> {
  const reader = readLog(id, segmentName, crc32);
  const names = await readdir(logFolder(folder));
  const segments = names
    .filter((name) => /^\d+\.wal$/.test(name))
    .map((name) => Number.parseInt(name, 10))
    .sort((a, b) => a - b);
  for (const segment of segments) reader.segment(segment, await readFile(segmentFile(folder, segment)));
  return reader.finish(await readIfThere(markFile(folder)));
}
