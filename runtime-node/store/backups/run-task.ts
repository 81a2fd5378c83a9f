/** Runs a task of `core/backup` with real files. */

import { setImmediate as pause } from 'node:timers/promises';

import type { ImageName, Need, Task } from '../../../core/backup/task.js';
import { present } from '../../../core/machine/assert.js';
import type { StorageChange } from '../../../core/machine/machine.js';
import type { Stored } from '../../../core/messages/disk.js';
import { pack, unpack } from './packing.js';
import { cancelled, type BackupStore } from './store.js';

export interface Surroundings {
  readonly store: BackupStore;
  readonly signal: AbortSignal;
  /** Only a backup loads records, and only a restore writes them. */
  readonly load?: (image: ImageName, key: string) => Promise<Uint8Array | undefined>;
  readonly write?: (changes: readonly StorageChange<Stored>[]) => Promise<void>;
}

export async function runTask<Result>(task: Task<Result>, surroundings: Surroundings): Promise<Result> {
  for (let next = task.next(); ; next = task.next((await answer(next.value, surroundings)) ?? undefined)) {
    if (next.done === true) return next.value;
    if (surroundings.signal.aborted) throw cancelled(surroundings.signal);
  }
}

function answer(need: Need, { store, signal, load, write }: Surroundings): Promise<Uint8Array | void> {
  switch (need.type) {
    case 'Get':
      return store.get(need.name, signal);
    case 'Put':
      return store.put(need.name, need.bytes, signal);
    case 'Pack':
      return pack(need.name, need.bytes, store.packing);
    case 'Unpack':
      return unpack(need.name, need.bytes, store.packing);
    case 'Load':
      return present(load, () => 'this task may load no records')(need.image, need.key);
    case 'Write':
      return present(write, () => 'this task may write no records')(need.changes);
    case 'Pause':
      return pause();
  }
}
