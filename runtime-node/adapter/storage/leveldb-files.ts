/**
 * Checks the files of an open LevelDB against what is in memory, so that damage of one file cannot hide that of another.
 *
 * LevelDB writes `CURRENT` and begins a manifest only when it opens. From then on it only appends to that manifest.
 */

import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';

import { cachedFile, type CachedFile } from './cached-file.js';
import type { Database } from './database.js';
import { readJournal, tableName, versionOf } from './leveldb-check.js';
import { damageOfTable } from './leveldb-table.js';
import { ifUnreadable } from './trouble.js';

export interface LevelFiles {
  readonly current: CachedFile;
  /** The name of the manifest. It must not be replaced, because LevelDB would go on appending to the old file. */
  readonly manifest: string;
  isManifestWhole(): Promise<boolean>;
  /** The numbers of the tables that LevelDB uses now. */
  tables(): readonly number[];
  /** Verifies the checksums of a table. A table that LevelDB has stopped using meanwhile does not count as damaged. */
  checkTable(number: number): Promise<{ bytes: number; isDamaged: boolean }>;
}

/** @param database a LevelDB that was just opened. */
export async function levelFilesOf(folder: string, database: Database): Promise<LevelFiles> {
  const level = database as Database & { getProperty(name: string): string };
  const read = (name: string): Promise<Buffer> =>
    readFile(join(folder, name)).catch(ifUnreadable(Buffer.alloc(0)));
  // Each table has a line " number:size[keys]", in which the keys are escaped.
  const sizes = (): readonly (readonly [number, number])[] =>
    [...level.getProperty('leveldb.sstables').matchAll(/^ (\d+):(\d+)/gm)].map(([, number, bytes]) => [
      Number(number),
      Number(bytes),
    ]);
  const tables = (): readonly number[] => sizes().map(([number]) => number);
  const current = await readFile(join(folder, 'CURRENT'));
  const manifest = current.toString('latin1').trimEnd();
  const inode = (): Promise<bigint | undefined> =>
    stat(join(folder, manifest), { bigint: true }).then(({ ino }) => ino, ifUnreadable(undefined));
  const openedInode = await inode();
  let editsSeen = 0;

  /**
   * An unreadable end may be an append in progress. It is damage only if an edit is missing that was complete before the read:
   * one that an earlier check has seen, or one that added a table which LevelDB uses.
   */
  async function isManifestWhole(): Promise<boolean> {
    if ((await inode()) !== openedInode) return false;
    const [used, leastEdits] = [sizes(), editsSeen];
    const { records, damage } = readJournal(await read(manifest));
    const version = versionOf(records);
    if (damage !== undefined || version === undefined || records.length < leastEdits) return false;
    editsSeen = Math.max(editsSeen, records.length);
    return used.every(([number, bytes]) => version.everAdded.get(number) === bytes);
  }

  return {
    current: cachedFile(folder, 'CURRENT', current),
    manifest,
    isManifestWhole,
    tables,
    async checkTable(number) {
      const file = await read(tableName(number));
      return {
        bytes: file.length,
        isDamaged: damageOfTable(file) !== undefined && tables().includes(number),
      };
    },
  };
}
