/**
 * Looks for damage in a LevelDB folder before LevelDB opens it. That is needed because LevelDB silently drops journal records
 * that it cannot read, does not notice a missing journal, and starts a new database over the old files if `CURRENT` is missing.
 *
 * Journals and manifests have the same format (LevelDB's `doc/log_format.md`): blocks of 32 KiB with fragments of records, each
 * with a masked CRC-32C. A manifest's records are edits (`version_edit.cc`), which say which tables and journals are in use.
 */

import { closeSync, openSync, readSync } from 'node:fs';
import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';

import { tryEachBit } from '../../../core/wal/flipped-bit.js';
import { correctMasked, maskedCrc32c } from './crc32c.js';
import { readIfThere } from './files.js';
import { damageOfTable } from './leveldb-table.js';
import { BATCHES_KEY, unsealNumber } from './record.js';
import { varintReader } from './varint.js';

const BLOCK_BYTES = 32_768;
const HEADER_BYTES = 7;
const [FULL, FIRST, LAST] = [1, 2, 4];

/**
 * A start verifies the checksums of at most this many bytes of tables, which takes a few seconds. Records in the other tables are
 * verified when they are read.
 */
export const CHECKED_BYTES = 1 << 30;

export type DatabaseCheck =
  | {
      readonly ok: true;
      /** The number of batches that the node has written, as the journals last record it; undefined if they have no batch. */
      readonly batches: number | undefined;
    }
  /** `damage` describes the problem, worded to follow "the data folder is damaged: ". */
  | { readonly ok: false; readonly damage: string };

/** Reads the folder and changes nothing. */
export async function checkDatabase(folder: string): Promise<DatabaseCheck> {
  const version = await readVersion(folder);
  if (typeof version === 'string') return damaged(version);

  const names = await readdir(folder);
  const tables = new Map(
    names.filter((name) => /^\d+\.(ldb|sst)$/.test(name)).map((name) => [Number.parseInt(name, 10), name]),
  );
  // One buffer for all tables: a new one for each would cause many garbage collections.
  let buffer = Buffer.alloc(0);
  let checked = 0;
  for (const [number, bytes] of version.tables) {
    const name = tables.get(number);
    if (name === undefined) return damaged(`its table ${tableName(number)} is missing`);
    const { size } = await stat(join(folder, name));
    if (size !== bytes) return damaged(`its table ${name} has ${size} bytes, but was written with ${bytes}`);
    checked += size;
    if (checked > CHECKED_BYTES) continue;
    if (buffer.length < size) buffer = Buffer.allocUnsafe(size);
    const damage = damageOfTable(readInto(buffer, join(folder, name)));
    if (damage !== undefined) return damaged(`its table ${name} ${damage}`);
  }
  return checkJournals(folder, names, version.firstJournal);
}

export function tableName(number: number): string {
  return `${String(number).padStart(6, '0')}.ldb`;
}

/**
 * The numbers of the tables that the manifest lists. LevelDB never changes these files, but it may overwrite a table file that is
 * not listed.
 */
export async function liveTables(folder: string): Promise<ReadonlySet<number>> {
  const version = await readVersion(folder);
  return new Set(typeof version === 'string' ? [] : version.tables.keys());
}

/** Reads the manifest, or returns a description of its damage. */
async function readVersion(folder: string): Promise<Version | string> {
  const current = await readIfThere(join(folder, 'CURRENT'));
  if (current === undefined) return 'its file CURRENT is missing';
  const manifest = /^(MANIFEST-\d+)\n$/.exec(current.toString('latin1'))?.[1];
  if (manifest === undefined) return 'its file CURRENT names no manifest';
  const manifestBytes = await readIfThere(join(folder, manifest));
  if (manifestBytes === undefined) return `its file ${manifest} is missing`;
  const edits = readJournal(manifestBytes);
  if (edits.damage !== undefined) return `its file ${manifest} ${edits.damage}`;
  return versionOf(edits.records) ?? `its file ${manifest} cannot be understood`;
}

/** Reads a file into the buffer, and returns the filled part. */
function readInto(buffer: Buffer, path: string): Buffer {
  const file = openSync(path, 'r');
  try {
    let filled = 0;
    for (;;) {
      const read = readSync(file, buffer, filled, buffer.length - filled, filled);
      if (read === 0) return buffer.subarray(0, filled);
      filled += read;
    }
  } finally {
    closeSync(file);
  }
}

async function checkJournals(
  folder: string,
  names: readonly string[],
  firstJournal: number,
): Promise<DatabaseCheck> {
  const journals = names
    .filter((name) => /^\d+\.log$/.test(name) && Number.parseInt(name, 10) >= firstJournal)
    .sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10));
  // A database whose first open never finished names no journal.
  if (firstJournal > 0 && (journals[0] === undefined || Number.parseInt(journals[0], 10) !== firstJournal)) {
    return damaged(`its journal ${String(firstJournal).padStart(6, '0')}.log is missing`);
  }
  let batches: number | undefined;
  for (const name of journals) {
    // A journal may end in a truncated record although the next journal has data, because releases before 0.9.0 did not sync
    // batches that only remove keys. Any other loss shows as a gap in the batch count.
    const { records, damage } = readJournal(await readFile(join(folder, name)));
    if (damage !== undefined) return damaged(`its journal ${name} ${damage}`);
    for (const record of records) {
      const found = batchesIn(record);
      if (found === undefined) continue;
      if (batches !== undefined && found !== batches + 1)
        return damaged(`its journal ${name} goes on with batch ${found} after batch ${batches}`);
      batches = found;
    }
  }
  return { ok: true, batches };
}

function damaged(damage: string): DatabaseCheck {
  return { ok: false, damage: `its database cannot be opened: ${damage}` };
}

interface JournalRecords {
  readonly records: readonly Buffer[];
  /** Undefined if the journal is intact, except that its last write may be cut off. */
  readonly damage: string | undefined;
}

/** The records of a journal or a manifest, up to a write that was cut off. */
export function readJournal(file: Buffer): JournalRecords {
  const records: Buffer[] = [];
  let fragments: Buffer[] = [];
  let at = 0;
  while (at < file.length) {
    const left = BLOCK_BYTES - (at % BLOCK_BYTES);
    if (left < HEADER_BYTES) {
      at += left;
      continue;
    }
    const fragment = fragmentAt(file, at);
    const isFirst = fragment?.type === FULL || fragment?.type === FIRST;
    if (fragment === undefined || isFirst === fragments.length > 0) {
      const later = fragmentBehind(file, at + 1);
      if (later === undefined) return { records, damage: undefined };
      return { records, damage: `is damaged at byte ${at}, and goes on at byte ${later}` };
    }
    fragments.push(fragment.data);
    if (fragment.type === FULL || fragment.type === LAST) {
      records.push(fragments.length === 1 ? fragment.data : Buffer.concat(fragments));
      fragments = [];
    }
    at += HEADER_BYTES + fragment.data.length;
  }
  return { records, damage: undefined };
}

/** Corrects one flipped bit in each fragment of a journal or a manifest. It stops at the first fragment that has other damage. */
export function correctJournal(file: Buffer): void {
  for (let at = 0; at + HEADER_BYTES <= file.length;) {
    const start = at;
    const read = (): Fragment | undefined => fragmentAt(file, start);
    const end = start + HEADER_BYTES + file.readUInt16LE(start + 4);
    if (tryEachBit(file.subarray(start, start + HEADER_BYTES), read) === undefined && end <= file.length)
      correctMasked(file.subarray(start + 6, end), file.subarray(start, start + 4));
    const fragment = read();
    if (fragment === undefined) return;
    at += HEADER_BYTES + fragment.data.length;
    const left = BLOCK_BYTES - (at % BLOCK_BYTES);
    if (left < HEADER_BYTES) at += left;
  }
}

interface Fragment {
  readonly type: number;
  readonly data: Buffer;
}

/** The fragment at a position; undefined if none was written there, or only a part of it. */
function fragmentAt(file: Buffer, at: number): Fragment | undefined {
  if (at + HEADER_BYTES > file.length) return undefined;
  const type = file[at + 6] as number;
  const end = at + HEADER_BYTES + file.readUInt16LE(at + 4);
  const blockEnd = at - (at % BLOCK_BYTES) + BLOCK_BYTES;
  if (type < FULL || type > LAST || end > file.length || end > blockEnd) return undefined;
  if (maskedCrc32c(file.subarray(at + 6, end)) !== file.readUInt32LE(at)) return undefined;
  return { type, data: file.subarray(at + HEADER_BYTES, end) };
}

/** The position of the next intact fragment. */
function fragmentBehind(file: Buffer, from: number): number | undefined {
  for (let at = from; at + HEADER_BYTES <= file.length; at += 1) {
    if (fragmentAt(file, at) !== undefined) return at;
  }
  return undefined;
}

interface Version {
  /** The size of each table, by its number. */
  readonly tables: ReadonlyMap<number, number>;
  /** The sizes of all tables that an edit has added, including those that a later one has removed. */
  readonly everAdded: ReadonlyMap<number, number>;
  /** The number of the first journal in use; 0 if the manifest names none. */
  readonly firstJournal: number;
}

/** Applies the edits of a manifest in order, and returns the resulting tables and first journal; undefined if the edits are invalid. */
export function versionOf(edits: readonly Buffer[]): Version | undefined {
  const tables = new Map<number, number>();
  const everAdded = new Map<number, number>();
  let firstJournal = 0;
  // The first edit of a valid manifest always has the next file number.
  let hasNextNumber = false;
  for (const edit of edits) {
    const read = varintReader(edit);
    const added: (readonly [number, number])[] = [];
    while (!read.isAtEnd()) {
      switch (read.number()) {
        case 1: // the name of the comparator
          read.bytes();
          break;
        case 2:
          firstJournal = read.number();
          break;
        case 3: // the next file number
          hasNextNumber = true;
          read.number();
          break;
        case 4: // the last sequence number
        case 9: // a journal of versions before 2011
          read.number();
          break;
        case 5: // where the next compaction of a level begins
          read.number();
          read.bytes();
          break;
        case 6:
          read.number();
          tables.delete(read.number());
          break;
        case 7:
          read.number();
          added.push([read.number(), read.number()]);
          read.bytes();
          read.bytes();
          break;
        default:
          return undefined;
      }
    }
    if (!read.isWhole()) return undefined;
    // An edit that moves a table to another level removes it and adds it.
    for (const [number, bytes] of added) {
      tables.set(number, bytes);
      everAdded.set(number, bytes);
    }
  }
  return hasNextNumber ? { tables, everAdded, firstJournal } : undefined;
}

/**
 * Reads Wavetank's batch count (`BATCHES_KEY`) from a write batch of LevelDB (`write_batch.cc`); undefined if the batch does not
 * set it.
 */
function batchesIn(record: Buffer): number | undefined {
  // Sequence number and count come first; the operations follow.
  const read = varintReader(record.subarray(12));
  let batches: number | undefined;
  while (!read.isAtEnd()) {
    const isPut = read.number() === 1;
    const key = read.bytes();
    const value = isPut ? read.bytes() : undefined;
    if (value !== undefined && key.toString('latin1') === BATCHES_KEY)
      batches = unsealNumber(BATCHES_KEY, value);
  }
  return batches;
}
