/**
 * Rebuilds a LevelDB database from its tables and journals, without its manifest.
 *
 * LevelDB's own repair (`db/repair.cc`) is only one step, because it can give wrong data:
 *
 * - It reads tables and journals without their checksums. So they are checked first. It may still read a torn last record of a
 *   journal, which the checksums of the rows then show.
 * - It puts all tables on level 0, where a lookup prefers the highest file number. But a compaction writes old values into new
 *   files. An iterator compares sequence numbers, so the rows are copied with one into a new database.
 * - It cannot know whether a table is missing, or is left over from a compaction. Rows may then be missing, old, or back after their
 *   removal. The caller must verify each row that it uses.
 */

import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { damagedFolder } from './damage.js';
import { rowsIn } from './database.js';
import { readJournal } from './leveldb-check.js';
import { damageOfTable } from './leveldb-table.js';
import { LEVELDB } from './leveldb.js';

/** Keys are ASCII. */
const ALL_KEYS = { gte: '\0', lt: '\x80' } as const;

export interface UsableFiles {
  /** The names of the intact tables and of all journals. */
  readonly usable: readonly string[];
  /** The names of the other tables. A crash in a compaction leaves an unfinished one. */
  readonly leftOut: readonly string[];
}

/** Verifies the checksums of all tables and journals. @throws FolderDamaged if a journal is damaged. */
export async function usableFiles(folder: string): Promise<UsableFiles> {
  const usable: string[] = [];
  const leftOut: string[] = [];
  for (const name of await readdir(folder)) {
    if (/^\d+\.(ldb|sst)$/.test(name)) {
      (damageOfTable(await readFile(join(folder, name))) === undefined ? usable : leftOut).push(name);
    } else if (/^\d+\.log$/.test(name)) {
      const { damage } = readJournal(await readFile(join(folder, name)));
      if (damage !== undefined) throw damagedFolder(folder, `its journal ${name} ${damage}`);
      usable.push(name);
    }
  }
  return { usable, leftOut };
}

/**
 * Writes the newest version of each row into a new database.
 *
 * @param folders `from` has links to the usable files, and is changed. `to` has no database yet.
 */
export async function rebuildDatabase({ from, to }: Readonly<Record<'from' | 'to', string>>): Promise<void> {
  const { Level } = await import('level');
  // The types of `level` omit `repair`, which it has in Node.js.
  await (Level as unknown as { repair(folder: string): Promise<void> }).repair(from);
  const repaired = await LEVELDB.open(from, false);
  try {
    const rebuilt = await LEVELDB.open(to, false);
    try {
      for await (const rows of rowsIn(repaired, ALL_KEYS)) {
        const batch = rebuilt.batch();
        for (const [key, value] of rows) batch.put(key, value);
        await batch.write({ sync: false });
      }
    } finally {
      await rebuilt.close();
    }
  } finally {
    await repaired.close();
  }
}
