/**
 * Keeps immutable records in plain files, so that LevelDB's compaction does not copy them (WiscKey, Lu et al., 2016). LevelDB has
 * only the place of each record: its file, offset and length (`file-index.ts`). To the state store, both together behave like
 * LevelDB alone.
 *
 * - A record's bytes are durable in their file before the LevelDB batch with its place is written. A crash in between leaves
 *   unused bytes, or a file that LevelDB does not list, which the next start removes.
 * - The same batch updates the count of live bytes of each file, so that count is exact after any crash.
 * - A file is deleted only after its row in LevelDB is durably removed (`file-cleaning.ts`).
 */

import { checkFiles } from './file-check.js';
import {
  ALL_FILED_KEY,
  batchPrefix,
  FILE_PREFIX,
  PLACE_PREFIX,
  placesOf,
  rangeUnder,
  readableRow,
  sealRow,
  unsealRow,
  type FileUse,
  type KeyRange,
} from './file-index.js';
import { checksumOf } from './paced.js';
import { clearRange, rowsIn, type Database } from './database.js';
import { openRecordFiles, type Place, type RecordFiles } from './record-files.js';
import type { BatchStore, ChainedBatch } from './state-store.js';

/** Records with their checksums (sealed), by their keys in LevelDB. The value undefined removes the record. */
export type Changes = ReadonlyMap<string, Uint8Array | undefined>;

export interface FiledOptions {
  readonly database: Database;
  readonly folder: string;
  /** The kind of file for a key of LevelDB; undefined for a record that stays in LevelDB. */
  readonly kindOf: (key: string) => string | undefined;
  /** False if no key has a kind of file. */
  readonly isEnabled: boolean;
  /** Whether the node can run with a damaged file; see `checkFiles`. */
  readonly tolerates: (name: string, isShort: boolean) => boolean;
}

export interface FiledRecords extends BatchStore, Pick<FiledOptions, 'database' | 'kindOf' | 'isEnabled'> {
  readonly files: RecordFiles;
  readonly uses: ReadonlyMap<string, FileUse>;
  /** Reads a record with its checksum, from LevelDB or from its record file. */
  get(key: string, snapshot?: ReturnType<Database['snapshot']>): Promise<Uint8Array | undefined>;
  /** Yields the records of a key range that are stored in record files, with their checksums. */
  recordsIn(range: KeyRange): AsyncGenerator<readonly [string, Uint8Array]>;
  placesOf(keys: readonly string[]): Promise<readonly (Place | undefined)[]>;
  /** Durably writes changes that depend on what is stored. Nothing else is written while `decide` runs. */
  rewrite(decide: () => Promise<Changes>): Promise<void>;
  /** Removes a file that has no live bytes; otherwise only stops appending to it. */
  giveUp(file: string, mayRemove: () => boolean): Promise<void>;
  /**
   * Sets a file's count of live bytes to 0. It is used when no record refers to the file any more, but a damaged row has left the
   * count too high.
   */
  noteEmpty(file: string): void;
  /** Whether LevelDB may still have records of an earlier format that belong into files. */
  hasUnfiled(): boolean;
  noteAllFiled(): Promise<void>;
}

/** @throws FolderDamaged or RowDamaged */
export async function openFiledRecords(options: FiledOptions): Promise<FiledRecords> {
  const { database, folder, kindOf, isEnabled } = options;
  const files = await openRecordFiles(folder);
  const uses = await checkFiles(database, folder, files, options.tolerates).catch(async (error: unknown) => {
    await files.close();
    throw error;
  });
  let hasUnfiled = !(await database.has(ALL_FILED_KEY));
  let last: Promise<unknown> = Promise.resolve();

  function inTurn(job: () => Promise<void>): Promise<void> {
    const done = last.then(job);
    // The failure is ignored here, so that later jobs still run. The caller gets it through `done`.
    last = done.catch(() => undefined);
    return done;
  }

  /** @param guess provides the place for a key whose row is damaged. */
  async function lookUp(
    keys: readonly string[],
    guess?: typeof guessPlace,
  ): Promise<readonly (Place | undefined)[]> {
    const rows = await database.getMany(keys.map((key) => PLACE_PREFIX + key));
    const places = keys.map((key, i) => readablePlace(key, rows[i]));
    for (const [i, key] of keys.entries()) if (rows[i] !== undefined) places[i] ??= await guess?.(key);
    return places;
  }

  /**
   * For a key whose place row is damaged: returns a place of one byte in the newest file that the key was written to. Subtracting
   * that byte from the file's live bytes is enough to make the next compaction rewrite the file.
   */
  async function guessPlace(key: string): Promise<Place | undefined> {
    for (const file of [...uses.keys()].sort().reverse()) {
      for await (const rows of rowsIn(database, rangeUnder(batchPrefix(file)))) {
        if (rows.some(([row, sealed]) => (readableRow(row, sealed) as string[] | undefined)?.includes(key)))
          return { file, offset: 0, length: 1 };
      }
    }
    return undefined;
  }

  async function commit(changes: Changes): Promise<void> {
    const batch = database.batch();
    const filed: string[] = [];
    const byKind = new Map<string, Map<string, Uint8Array>>();
    for (const [key, sealed] of changes) {
      const kind = kindOf(key);
      if (kind === undefined) {
        if (sealed === undefined) batch.del(key);
        else batch.put(key, sealed);
        continue;
      }
      filed.push(key);
      if (hasUnfiled) batch.del(key);
      if (sealed === undefined) batch.del(PLACE_PREFIX + key);
      else byKind.set(kind, (byKind.get(kind) ?? new Map<string, Uint8Array>()).set(key, sealed));
    }
    const [replaced, ...appended] = await Promise.all([
      lookUp(filed, guessPlace),
      ...[...byKind].map(([kind, records]) => append(batch, kind, records)),
    ]);
    const changed = new Map(appended);
    for (const place of replaced) {
      const use = place && (changed.get(place.file) ?? uses.get(place.file));
      if (place && use) changed.set(place.file, { ...use, liveBytes: use.liveBytes - place.length });
    }
    for (const [file, use] of changed) putRow(batch, FILE_PREFIX + file, use);
    await batch.write({ sync: true });
    for (const [file, use] of changed) uses.set(file, use);
  }

  async function append(
    batch: ChainedBatch,
    kind: string,
    records: Map<string, Uint8Array>,
  ): Promise<readonly [string, FileUse]> {
    const parts = [...records.values()];
    const whole = await files.append(kind, parts);
    const { file } = whole;
    let { offset } = whole;
    putRow(batch, batchPrefix(file) + String(offset), [...records.keys()]);
    for (const [key, { length }] of records) {
      putRow(batch, PLACE_PREFIX + key, [file, offset, length]);
      offset += length;
    }
    const { checksum = 0, liveBytes = 0 } = uses.get(file) ?? {};
    return [
      file,
      { end: offset, checksum: await checksumOf(parts, checksum), liveBytes: liveBytes + whole.length },
    ];
  }

  async function get(
    key: string,
    snapshot?: ReturnType<Database['snapshot']>,
    removedFile?: string,
  ): Promise<Uint8Array | undefined> {
    // Read the record and its place at one moment, because the record may be moving out of LevelDB.
    const keys = kindOf(key) === undefined ? [key] : [key, PLACE_PREFIX + key];
    const [own, row] = await database.getMany(keys, snapshot === undefined ? {} : { snapshot });
    const place = placeIn(key, row);
    if (place === undefined || place.file === removedFile) return own;
    // If the file is gone, the record was moved or removed after LevelDB answered, so look again.
    return files.sizes.has(place.file) ? files.read(place) : get(key, snapshot, place.file);
  }

  return {
    database,
    kindOf,
    isEnabled,
    files,
    uses,
    get,
    placesOf: lookUp,
    batch() {
      if (!isEnabled) return database.batch();
      const changes = new Map<string, Uint8Array | undefined>();
      return {
        put: (key, sealed) => changes.set(key, sealed),
        del: (key) => changes.set(key, undefined),
        write: () => inTurn(() => commit(changes)),
      };
    },
    async clear(range) {
      await clearRange(database, range);
      if (!isEnabled) return;
      // Waits for the write in progress. If it moves a record from LevelDB into a file, the loop below must see that record's new
      // place.
      await last;
      for await (const rows of rowsIn(database, placesOf(range))) {
        const changes = new Map(rows.map(([row]) => [row.slice(PLACE_PREFIX.length), undefined]));
        await inTurn(() => commit(changes));
      }
    },
    async *recordsIn(range) {
      for await (const rows of rowsIn(database, placesOf(range))) {
        for (const [row, sealed] of rows) {
          const key = row.slice(PLACE_PREFIX.length);
          const place = placeIn(key, sealed);
          if (place !== undefined && uses.has(place.file)) yield [key, await files.read(place)];
        }
      }
    },
    rewrite: (decide) =>
      inTurn(async () => {
        const changes = await decide();
        if (changes.size > 0) await commit(changes);
      }),
    async giveUp(file, mayRemove) {
      await inTurn(() => files.retire(file));
      if (uses.get(file)?.liveBytes !== 0 || !mayRemove()) return;
      await clearRange(database, rangeUnder(batchPrefix(file)));
      await database.del(FILE_PREFIX + file, { sync: true });
      uses.delete(file);
      await files.remove(file);
    },
    noteEmpty(file) {
      const use = uses.get(file);
      if (use !== undefined) uses.set(file, { ...use, liveBytes: 0 });
    },
    hasUnfiled: () => hasUnfiled,
    async noteAllFiled() {
      await database.put(ALL_FILED_KEY, sealRow(ALL_FILED_KEY, true), { sync: true });
      hasUnfiled = false;
    },
  };
}

function putRow(batch: ChainedBatch, key: string, row: unknown): void {
  batch.put(key, sealRow(key, row));
}

function placeIn(key: string, sealed: Uint8Array | undefined): Place | undefined {
  return sealed && placeOf(unsealRow(PLACE_PREFIX + key, sealed));
}

export function readablePlace(key: string, sealed: Uint8Array | undefined): Place | undefined {
  const row = readableRow(PLACE_PREFIX + key, sealed);
  return row === undefined ? undefined : placeOf(row);
}

function placeOf(row: unknown): Place {
  const [file, offset, length] = row as [string, number, number];
  return { file, offset, length };
}
