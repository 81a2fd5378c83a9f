/** The interface of the key/value database under the storage. It is LevelDB, except on a simulated host, which cannot use native addons. */

import type { DatabaseCheck } from './leveldb-check.js';

export interface KeyRange {
  readonly gte: string;
  readonly lt: string;
}

interface RowRange extends KeyRange {
  /** With false, only the keys of the rows may be used. */
  readonly values?: boolean;
}

interface WriteOptions {
  /**
   * Without it, a power cut may lose the write and keep later ones, also synced ones. LevelDB closes a full journal without a sync,
   * and syncs only the new one (`DBImpl::MakeRoomForWrite`). So a node syncs every write to its data folder.
   */
  readonly sync: boolean;
}

export interface DatabaseBatch {
  put(key: string, value: Uint8Array): DatabaseBatch;
  del(key: string): DatabaseBatch;
  /** Writes the batch atomically. */
  write(options: WriteOptions): Promise<void>;
}

export interface DatabaseSnapshot {
  close(): Promise<void>;
}

/** A subset of the API of the npm package `level`, with the same meaning. */
export interface Database {
  get(key: string): Promise<Uint8Array | undefined>;
  has(key: string): Promise<boolean>;
  getMany(
    keys: string[],
    options?: { readonly snapshot?: DatabaseSnapshot | undefined },
  ): Promise<(Uint8Array | undefined)[]>;
  put(key: string, value: Uint8Array, options: WriteOptions): Promise<void>;
  del(key: string, options: WriteOptions): Promise<void>;
  batch(): DatabaseBatch;
  iterator(range: RowRange & { readonly highWaterMarkBytes?: number }): {
    nextv(count: number): Promise<[string, Uint8Array][]>;
    close(): Promise<void>;
  };
  snapshot(): DatabaseSnapshot;
  approximateSize(from: string, to: string): Promise<number>;
  compactRange(from: string, to: string): Promise<void>;
  close(): Promise<void>;
}

/** @opaque */
export interface DatabaseEngine {
  /** Opens the database in a data folder, or creates it. */
  open(folder: string, savesMemory: boolean): Promise<Database>;
  /** Looks for damage, and changes nothing. */
  check(folder: string): Promise<DatabaseCheck>;
  /** Whether another process has the database open. */
  isInUse(folder: string): Promise<boolean>;
}

/** The rows of a range, at most 1,000 or about a megabyte at a time. */
export async function* rowsIn(
  database: Pick<Database, 'iterator'>,
  range: RowRange,
): AsyncGenerator<readonly (readonly [string, Uint8Array])[]> {
  const iterator = database.iterator({ ...range, highWaterMarkBytes: 1 << 20 });
  try {
    for (let rows = await iterator.nextv(1_000); rows.length > 0; rows = await iterator.nextv(1_000))
      yield rows;
  } finally {
    await iterator.close();
  }
}

/** Removes the rows of a range durably, in several batches. The method `clear` of `level` cannot sync. */
export async function clearRange(database: Database, range: KeyRange): Promise<void> {
  for await (const rows of rowsIn(database, { ...range, values: false })) {
    const batch = database.batch();
    for (const [key] of rows) batch.del(key);
    await batch.write({ sync: true });
  }
}
