/**
 * The database of a simulated node, in place of LevelDB. All rows are in memory, and each batch is appended to one file as a line of JSON.
 * As in LevelDB, a batch is atomic, and only its own sync makes it durable. So a batch without a sync stays in memory, and the next start
 * lacks it. The file is never compacted: it lives as long as one simulated run.
 */

import { open } from 'node:fs/promises';
import { join } from 'node:path';
import type { Database, DatabaseBatch, DatabaseEngine, KeyRange } from '../../adapter/storage/database.js';
import { syncFolder } from '../../adapter/storage/files.js';

/** A key and its value in Base64; `null` removes the key. */
type Change = readonly [string, string | null];

/** The journal has the name of a LevelDB log, because the storage refuses a data folder with unknown files. */
const FILE = '000001.log';

export const JOURNAL_DATABASE: DatabaseEngine = {
  open: openJournal,
  // No check is needed before opening: the storage compares the number of batches with its log once the database is open.
  check: () => Promise.resolve({ ok: true, batches: undefined }),
  // No other process can use the folder, because a simulated host runs only one node.
  isInUse: () => Promise.resolve(false),
};

async function openJournal(folder: string): Promise<Database> {
  const rows = new Map<string, Uint8Array>();
  const snapshots = new WeakMap<object, typeof rows>();
  let last: Promise<void> = Promise.resolve();

  function apply(changes: readonly Change[]): void {
    for (const [key, value] of changes) {
      if (value === null) rows.delete(key);
      else rows.set(key, Buffer.from(value, 'base64'));
    }
  }

  /** Appends a batch after all earlier ones. Once a write has failed, all later writes fail too. */
  function append(changes: readonly Change[], sync: boolean): Promise<void> {
    return (last = last.then(async () => {
      if (sync) {
        await file.appendFile(`${JSON.stringify(changes)}\n`);
        await file.datasync();
      }
      apply(changes);
    }));
  }

  function batch(): DatabaseBatch {
    const changes: Change[] = [];
    const chain: DatabaseBatch = {
      put: (key, value) => (changes.push([key, Buffer.from(value).toString('base64')]), chain),
      del: (key) => (changes.push([key, null]), chain),
      write: ({ sync }) => append(changes, sync),
    };
    return chain;
  }

  const rowsOf = ({ gte, lt }: KeyRange): [string, Uint8Array][] =>
    [...rows].filter(([key]) => gte <= key && key < lt).sort(([a], [b]) => (a < b ? -1 : 1));

  const file = await open(join(folder, FILE), 'a+');
  const bytes = await file.readFile();
  // A power cut may have left an incomplete last line, which is dropped.
  const whole = bytes.lastIndexOf('\n') + 1;
  for (const line of bytes.toString('utf8', 0, whole).split('\n').slice(0, -1))
    apply(JSON.parse(line) as Change[]);
  await file.truncate(whole);
  await file.sync();
  await syncFolder(folder);

  return {
    get: (key) => Promise.resolve(rows.get(key)),
    has: (key) => Promise.resolve(rows.has(key)),
    getMany(keys, { snapshot } = {}) {
      const source = (snapshot && snapshots.get(snapshot)) ?? rows;
      return Promise.resolve(keys.map((key) => source.get(key)));
    },
    put: (key, value, options) => batch().put(key, value).write(options),
    del: (key, options) => batch().del(key).write(options),
    batch,
    iterator(range) {
      const left = rowsOf(range);
      return { nextv: (count) => Promise.resolve(left.splice(0, count)), close: () => Promise.resolve() };
    },
    snapshot() {
      const snapshot = { close: () => Promise.resolve() };
      snapshots.set(snapshot, new Map(rows));
      return snapshot;
    },
    // Removed rows take no space that a compaction could free.
    approximateSize: () => Promise.resolve(0),
    compactRange: () => Promise.resolve(),
    close: () => last.finally(() => file.close()),
  };
}
