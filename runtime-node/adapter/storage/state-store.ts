/**
 * The state store holds the data that is large and written once, such as chunks of snapshots and large values. It is in LevelDB,
 * or in files that LevelDB indexes (`filed-records.ts`).
 *
 * Each batch stores the number of batches so far, and the log records that number too, so a start detects missing batches. Key
 * ranges are cleared in the background, because nobody waits for them and clearing thousands of keys takes a while. Only a batch
 * that writes into a range that is still being cleared waits. Removals are synced like all writes (`database.ts`).
 */

import type { StorageChange } from '../../../core/machine/machine.js';
import type { Removal } from '../../../core/wal/write-order.js';
import type { Codec } from '../host/codec.js';
import { pause, STEP_BYTES } from './paced.js';
import { BATCHES_KEY, REMOVED_KEY, sealNumber, sealPieces, storageKey } from './record.js';

/** The small part of LevelDB that writing needs; tests put a failing one in its place. */
export interface BatchStore {
  batch(): ChainedBatch;
  clear(range: { readonly gte: string; readonly lt: string }): Promise<void>;
}

export interface ChainedBatch {
  put(key: string, value: Uint8Array): unknown;
  del(key: string): unknown;
  write(options: { readonly sync: true }): Promise<void>;
}

/** The durable progress of LevelDB. */
export interface StateProgress {
  /** The number of batches that were written and synced. */
  readonly batches: number;
  /** The number of the last log record whose removals have reached LevelDB. */
  readonly removedUpTo: number;
}

export interface StateStore<Stored> {
  /** Resolves when the batch is durable. One call at a time. */
  write(changes: readonly StorageChange<Stored>[]): Promise<void>;
  /** Carries out, in the background, the removals of the log's record `sequence`. */
  remove(removals: readonly Removal[], sequence: number): void;
  /** How many batches are durable. */
  batches(): number;
  /** Resolves when all removals that were asked for are durable, and rejects where one failed. */
  settle(): Promise<void>;
}

export function createStateStore<Stored>(
  store: BatchStore,
  codec: Codec<Stored>,
  progress: StateProgress,
  onFailure: (error: unknown) => void,
): StateStore<Stored> {
  let { batches } = progress;
  let clearing: { readonly ranges: readonly Range[]; readonly done: Promise<void> } | undefined;
  let removing: Promise<void> = Promise.resolve();

  function clear(ranges: readonly Range[]): void {
    const before = clearing;
    const clearAll = async (): Promise<void> => {
      await before?.done;
      for (const { from: gte, before: lt } of ranges) await store.clear({ gte, lt });
    };
    const done = clearAll();
    const mine = { ranges: [...(before?.ranges ?? []), ...ranges], done };
    done.then(() => {
      if (clearing === mine) clearing = undefined;
    }, onFailure);
    clearing = mine;
  }

  return {
    async write(changes) {
      const batch = store.batch();
      batch.put(BATCHES_KEY, sealNumber(BATCHES_KEY, batches + 1));
      let meetsClearing = false;
      let unpaused = 0;
      for (const change of changes) {
        if (change.type === 'DropRange') continue;
        const key = storageKey(change.key);
        if (change.type === 'Drop') {
          batch.del(key);
          continue;
        }
        const pieces = codec.encodePieces?.(change.value) ?? [codec.encode(change.value)];
        const sealed = sealPieces(key, pieces);
        const bytes = sealed instanceof Promise ? await sealed : sealed;
        batch.put(key, bytes);
        unpaused += bytes.length;
        if (unpaused >= STEP_BYTES) {
          unpaused = 0;
          await pause();
        }
        meetsClearing ||= clearing?.ranges.some(({ from, before }) => from <= key && key < before) === true;
      }
      await removing;
      if (meetsClearing) await clearing?.done;
      await batch.write({ sync: true });
      batches += 1;
    },
    remove(removals, sequence) {
      const keys = removals.flatMap((removal) => (removal.type === 'Drop' ? [storageKey(removal.key)] : []));
      const ranges = removals.flatMap((removal) =>
        removal.type === 'DropRange'
          ? [{ from: storageKey(removal.from), before: storageKey(removal.before) }]
          : [],
      );
      if (ranges.length > 0) clear(ranges);
      if (keys.length === 0) return;
      const batch = store.batch();
      batch.put(REMOVED_KEY, sealNumber(REMOVED_KEY, sequence));
      for (const key of keys) batch.del(key);
      removing = removing.then(() => batch.write({ sync: true }));
      removing.catch(onFailure);
    },
    batches: () => batches,
    async settle() {
      await removing;
      await clearing?.done;
    },
  };
}

interface Range {
  readonly from: string;
  readonly before: string;
}
