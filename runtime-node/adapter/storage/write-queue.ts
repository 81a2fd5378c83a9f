/**
 * Group commit: while one write is in progress, all writes that arrive wait, and go together in the next one. A sync costs the
 * same for any number of them.
 *
 * Writes become durable in order. Each change goes to the log or to the state store, in the order that `orderOf` gives. The log
 * does not wait for the Puts that are marked `inBackground`; the state store does those in its own order (`state-queue.ts`).
 *
 * Every failure is permanent, because after a failed write the contents of the disk are known only by reading them back.
 */

import type { Persist, StorageChange } from '../../../core/machine/machine.js';
import type { WriteNumber } from '../../../core/machine/units.js';
import type { LogChange } from '../../../core/wal/record.js';
import { isInBackground, orderOf } from '../../../core/wal/write-order.js';
import type { Codec } from '../host/codec.js';
import type { WriteListener } from '../host/host.js';
import type { LogWriter } from './log-writer.js';
import { encodePaced } from './paced.js';
import type { StateStore } from './state-store.js';
import { explainFailure } from './trouble.js';

export interface Stores<Stored> {
  readonly log: Pick<LogWriter, 'append' | 'note' | 'sequence'>;
  readonly state: Pick<StateStore<Stored>, 'write' | 'remove' | 'batches' | 'settle'>;
  readonly isState: (key: string) => boolean;
  /** Is called with the changes before any of them is written. If it returns a promise, the write waits for it. */
  readonly prepare?: (changes: readonly StorageChange<Stored>[]) => Promise<void> | undefined;
}

export interface WriteQueue<Stored> {
  write(persist: Persist<Stored>): void;
  /** Runs a job after the writes so far, while no other is under way. Rejects when the queue has failed. */
  between(job: () => Promise<void>): Promise<void>;
  /** Fails the queue, because the state store has failed outside it. */
  fail(error: unknown): void;
  /** Resolves when nothing is waiting or under way any more, or when the queue has failed. */
  settled(): Promise<void>;
}

export function createWriteQueue<Stored>(
  { log, state, isState, prepare }: Stores<Stored>,
  codec: Codec<Stored>,
  listener: WriteListener,
): WriteQueue<Stored> {
  let waiting: Persist<Stored>[] = [];
  const jobs: (() => Promise<void>)[] = [];
  let draining: Promise<void> | undefined;
  let failed = false;
  let durable = 0 as WriteNumber;
  /** For each batch of background Puts in progress, the number of the newest write that was durable when it began. */
  const behind: WriteNumber[] = [];

  async function drain(): Promise<void> {
    // Yield first, so that the caller has set `draining` before any work is done.
    await Promise.resolve();
    while (waiting.length + jobs.length > 0) {
      const persists = waiting;
      waiting = [];
      const job = jobs.shift();
      const write = persists.at(-1)?.write;
      try {
        if (write !== undefined) await writeAll(persists, write);
      } catch (error) {
        fail(write ?? durable, error);
      }
      if (job !== undefined) await job();
    }
    // Clear it synchronously, so that a write that arrives next starts a new drain.
    draining = undefined;
  }

  async function writeAll(persists: readonly Persist<Stored>[], write: WriteNumber): Promise<void> {
    const changes =
      persists.length === 1
        ? (persists[0] as Persist<Stored>).changes
        : persists.flatMap((persist) => persist.changes);
    const preparing = prepare?.(changes);
    if (preparing !== undefined) await preparing;
    const order = orderOf(changes, isState);
    if (order.first.length > 0 && listener.partlyCompleted !== undefined && order.first.every(isInBackground))
      writeInBackground(order.first);
    else if (order.first.length > 0) {
      await state.write(order.first);
      log.note(state.batches());
    }
    if (order.log.length > 0) {
      const logged: LogChange[] = [];
      for (const change of order.log) {
        if (change.type !== 'Put') {
          logged.push(change);
          continue;
        }
        const encoded = encodePaced(codec, change.value);
        const value = encoded instanceof Promise ? await encoded : encoded;
        logged.push({ type: 'Put', key: change.key, value });
      }
      for (const removal of order.last)
        if (removal.type === 'Drop') logged.push({ type: 'DropState', key: removal.key });
      await log.append(logged, state.batches());
    }
    if (failed) return;
    durable = write;
    report();
    if (order.last.length > 0) state.remove(order.last, log.sequence());
  }

  function writeInBackground(changes: readonly StorageChange<Stored>[]): void {
    const before = durable;
    behind.push(before);
    state.write(changes).then(
      () => {
        behind.shift();
        log.note(state.batches());
        if (!failed && before < durable) report();
      },
      (error: unknown) => fail(durable, error),
    );
  }

  function report(): void {
    const background = behind[0] ?? durable;
    if (background < durable) listener.partlyCompleted?.(durable, background);
    else listener.completed(durable);
  }

  function fail(write: WriteNumber, error: unknown): void {
    if (failed) return;
    failed = true;
    waiting = [];
    listener.failed(Math.max(write, durable + 1) as WriteNumber, explainFailure(error));
  }

  return {
    write(persist) {
      if (failed) return;
      waiting.push(persist);
      draining ??= drain();
    },
    between: (job) =>
      new Promise((resolve, reject) => {
        jobs.push(() =>
          (failed ? Promise.reject(new Error('a write has failed before')) : job()).then(
            resolve,
            (error: unknown) => {
              fail(durable, error);
              reject(error instanceof Error ? error : new Error(String(error)));
            },
          ),
        );
        draining ??= drain();
      }),
    fail: (error) => fail(durable, error),
    async settled() {
      while (!failed && draining !== undefined) await draining;
      if (!failed) await state.settle().catch((error: unknown) => fail(durable, error));
    },
  };
}
