/** An in-memory storage. Its node never restarts, so it keeps only the records that the running node may still read. */

import { COLD_PREFIX, type Persist, type StorageChange } from '../../../core/machine/machine.js';
import type { StoragePort, WriteListener } from '../../adapter/host/host.js';

/** Every write counts as durable at once. */
export function createMemoryStorage<Stored>(): StoragePort<Stored> {
  const cold = new Map<string, Stored>();
  let listener: WriteListener | undefined;

  function change(changed: StorageChange<Stored>): void {
    if (changed.type === 'Put') {
      if (changed.key.startsWith(COLD_PREFIX)) cold.set(changed.key, changed.value);
    } else if (changed.type === 'Drop') {
      cold.delete(changed.key);
    } else if (changed.from.startsWith(COLD_PREFIX)) {
      for (const key of cold.keys()) if (key >= changed.from && key < changed.before) cold.delete(key);
    }
  }

  return {
    start: (heard) => {
      listener = heard;
    },
    write: ({ write, changes }: Persist<Stored>) => {
      changes.forEach(change);
      listener?.completed(write);
    },
    read: (key) => Promise.resolve(cold.get(key)),
  };
}
