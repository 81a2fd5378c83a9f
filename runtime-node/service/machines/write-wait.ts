/** Measures how long the disk of a user's machine has had writes and completed none. The store measures that in its machine. */

import type { Stall } from '../../adapter/host/common-metrics.js';
import type { StoragePort } from '../../adapter/host/host.js';

/** The default of the store's `diskStallMs`. */
const STALL_MS = 10_000;

export interface WriteWait {
  around(storage: StoragePort<unknown>): StoragePort<unknown>;
  stall(): Stall;
}

export function createWriteWait(now: () => number = () => performance.now()): WriteWait {
  let lastWrite = 0;
  let since: number | undefined;
  const noteCompleted = (write: number): void => void (since = write < lastWrite ? now() : undefined);
  return {
    around: (storage) => ({
      start: (listener) =>
        storage.start({
          ...listener,
          completed(write) {
            noteCompleted(write);
            listener.completed(write);
          },
          ...(listener.partlyCompleted && {
            partlyCompleted(write, background) {
              noteCompleted(write);
              listener.partlyCompleted?.(write, background);
            },
          }),
        }),
      read: (key) => storage.read(key),
      write(persist) {
        lastWrite = persist.write;
        since ??= now();
        storage.write(persist);
      },
    }),
    stall() {
      const silenceMs = since === undefined ? 0 : now() - since;
      return { silenceMs, isStalled: silenceMs >= STALL_MS };
    },
  };
}
