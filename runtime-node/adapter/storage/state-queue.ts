/**
 * Queues the calls of the state store in one order, so that its callers need not wait for each other. This queue is the disk's
 * background lane, which runs beside the writes to the log. Writes that wait together become one batch.
 */

import type { StorageChange } from '../../../core/machine/machine.js';
import type { StateStore } from './state-store.js';

interface Batch<Stored> {
  readonly parts: (readonly StorageChange<Stored>[])[];
  readonly done: Promise<void>;
}

/** `write` may be called at any time. After a failure all later calls fail too. */
export function queueState<Stored>(store: StateStore<Stored>): StateStore<Stored> {
  let last: Promise<void> = Promise.resolve();
  /** The batch at the end of the queue, as long as it has not begun. Further writes are added to it. */
  let open: Batch<Stored> | undefined;

  function enqueue(job: () => Promise<void> | void): Promise<void> {
    open = undefined;
    last = last.then(job);
    // The caller of the failed write reports the error.
    last.catch(() => undefined);
    return last;
  }

  return {
    write(changes) {
      if (open === undefined) {
        const parts: Batch<Stored>['parts'] = [];
        const done = enqueue(() => {
          if (open?.parts === parts) open = undefined;
          return store.write(parts.flat());
        });
        open = { parts, done };
      }
      open.parts.push(changes);
      return open.done;
    },
    remove: (removals, sequence) => void enqueue(() => store.remove(removals, sequence)),
    batches: () => store.batches(),
    settle: () => last.then(() => store.settle()),
  };
}
