/** One pass of the scrubber over an open data folder: the log, the files of LevelDB, the records in them, and the files of records. */

import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';

import { headerAt, RECORD_HEADER_BYTES } from '../../../core/wal/record.js';
import { decodeSegmentHeader, SEGMENT_HEADER_BYTES, segmentSeed } from '../../../core/wal/segment.js';
import type { CachedFile } from './cached-file.js';
import type { DamageList } from './damage-list.js';
import type { Database, KeyRange } from './database.js';
import { PLACE_PREFIX, rangeUnder, type FileUse } from './file-index.js';
import type { FiledRecords } from './filed-records.js';
import { tableName } from './leveldb-check.js';
import type { LevelFiles } from './leveldb-files.js';
import { segmentName } from './log-folder.js';
import type { Segment } from './log-tidying.js';
import type { LogWriter } from './log-writer.js';
import { checksumOf } from './paced.js';
import { RECORDS_FOLDER } from './record-files.js';
import { DATA_PREFIX, unsealRecord } from './record.js';
import { ifUnreadable } from './trouble.js';

export interface Scrubbed {
  readonly folder: string;
  readonly records: FiledRecords;
  readonly log: Pick<LogWriter, 'segments' | 'unreadable'>;
  readonly damage: DamageList;
  /** Undefined for a folder without log files. */
  readonly identityFile: CachedFile;
  /** Undefined for a database other than LevelDB. */
  readonly level: LevelFiles | undefined;
}

/** Each step yields the number of bytes that it has read, so that the caller can pause. */
type Steps<Result = void> = AsyncGenerator<number, Result>;

const STEP_BYTES = 1 << 18;
/** For the scrubber's rate limit, checking a LevelDB row or a log record counts as this many extra bytes. */
const ROW_BYTES = 256;

export async function* scrubPass({ folder, records, log, damage, identityFile, level }: Scrubbed): Steps {
  for (const file of [identityFile, level?.current])
    if (file !== undefined && !(await file.isWhole())) damage.files.add(file.name);
  for (const { number } of log.segments()) {
    const find = (): Segment | undefined => log.segments().find((one) => one.number === number);
    const segment = find();
    if (segment !== undefined && !(yield* isSegmentWhole(folder, segment)) && find() !== undefined)
      damage.files.add(segmentName(number));
  }
  if (level !== undefined) yield* scrubLevelFiles(level, damage);
  for (const file of [...records.uses.keys()].sort()) {
    const use = records.uses.get(file);
    if (use === undefined || file <= damage.position) continue;
    const name = `${RECORDS_FOLDER}/${file}`;
    if (!(yield* isFileWhole(join(folder, name), use)) && records.uses.has(file)) damage.files.add(name);
    damage.position = file;
  }
  damage.position = '';
  // LevelDB may have copied damaged rows into a table with good checksums.
  for (const prefix of [DATA_PREFIX, PLACE_PREFIX]) yield* scrubRows(records, damage, prefix);
}

async function* scrubLevelFiles(level: LevelFiles, damage: DamageList): Steps {
  if (!(await level.isManifestWhole())) damage.files.add(level.manifest);
  for (const number of level.tables()) {
    const { bytes, isDamaged } = await level.checkTable(number);
    if (isDamaged) damage.files.add(tableName(number));
    yield bytes;
  }
}

/** Verifies the size of a log segment, and the checksums of its records. */
function isSegmentWhole(folder: string, { number, bytes, end }: Segment): Steps<boolean> {
  return checkFile(join(folder, segmentName(number)), async function* (read) {
    const named = decodeSegmentHeader(await read(0, SEGMENT_HEADER_BYTES));
    const endsAtItsSize = (await read(bytes - 1, 2)).length === 1;
    if (named?.segment !== number || !endsAtItsSize) return false;
    const seed = segmentSeed(named.folder, number);
    /** The bytes from `offset` on that have been read. */
    let ahead: Buffer = Buffer.alloc(0);
    const recordBytes = (): number =>
      RECORD_HEADER_BYTES + (ahead.length < RECORD_HEADER_BYTES ? 0 : ahead.readUInt32LE(4));
    for (let offset = SEGMENT_HEADER_BYTES; offset < end;) {
      while (ahead.length < recordBytes()) {
        const needed = recordBytes();
        ahead = await read(offset, Math.min(Math.max(needed, STEP_BYTES), end - offset));
        if (ahead.length < needed) return false;
        yield ahead.length;
      }
      const header = headerAt(ahead, 0, seed, offset);
      const payload = ahead.subarray(RECORD_HEADER_BYTES, header?.end);
      if (header === undefined || (await checksumOf([payload])) !== header.payloadChecksum) return false;
      offset += header.end;
      ahead = ahead.subarray(header.end);
      yield ROW_BYTES;
    }
    return true;
  });
}

/** Verifies the checksum of a record file. */
function isFileWhole(path: string, { end, checksum }: FileUse): Steps<boolean> {
  return checkFile(path, async function* (read) {
    let sum = 0;
    for (let offset = 0; offset < end;) {
      const part = await read(offset, Math.min(STEP_BYTES, end - offset));
      if (part.length === 0) return false;
      sum = crc32(part, sum);
      offset += part.length;
      yield part.length;
    }
    return sum === checksum;
  });
}

/** Reads a part of a file. The result is shorter if the file ends or cannot be read. The next call overwrites it. */
type ReadPart = (offset: number, length: number) => Promise<Buffer>;

/**
 * Opens a file for `check`; false if the file is missing. It does not use a cached handle, so it notices a file that was deleted or
 * replaced. The reads share a small buffer, because a buffer for the whole file would stay in memory until a full garbage collection.
 */
async function* checkFile(path: string, check: (read: ReadPart) => Steps<boolean>): Steps<boolean> {
  const file = await open(path, 'r').catch(ifUnreadable(undefined));
  if (file === undefined) return false;
  let buffer = Buffer.alloc(0);
  try {
    return yield* check(async (offset, length) => {
      if (buffer.length < length) buffer = Buffer.allocUnsafeSlow(length);
      let filled = 0;
      while (filled < length) {
        const reading = file.read(buffer, filled, length - filled, offset + filled);
        const { bytesRead } = await reading.catch(ifUnreadable({ bytesRead: 0 }));
        if (bytesRead === 0) break;
        filled += bytesRead;
      }
      return buffer.subarray(0, filled);
    });
  } finally {
    await file.close();
  }
}

/**
 * Verifies the checksums of the LevelDB rows under a prefix. Each step opens a new iterator, because an open iterator keeps
 * removed rows on the disk.
 */
async function* scrubRows({ database }: FiledRecords, damage: DamageList, prefix: string): Steps {
  for (const range = { ...rangeUnder(prefix) }; ;) {
    const rows = await firstRowsIn(database, range);
    const last = rows.at(-1)?.[0];
    if (last === undefined || last < range.gte) return;
    let bytes = 0;
    for (const [key, sealed] of rows) {
      if (unsealRecord(key, sealed) === undefined)
        damage.noteRecord(prefix === PLACE_PREFIX ? key.slice(prefix.length) : key);
      bytes += sealed.length + ROW_BYTES;
    }
    range.gte = `${last}\x00`;
    yield bytes;
  }
}

/**
 * A closed iterator of `level` keeps a native copy of its last read until a full garbage collection, and V8 does not count that
 * memory. So the last read takes only one row. Otherwise a pass could hold the whole database.
 */
async function firstRowsIn(database: Database, range: KeyRange): Promise<readonly [string, Uint8Array][]> {
  const iterator = database.iterator({ ...range, highWaterMarkBytes: STEP_BYTES });
  try {
    return [...(await iterator.nextv(STEP_BYTES / ROW_BYTES)), ...(await iterator.nextv(1))];
  } finally {
    await iterator.close();
  }
}
