/** Frees the disk space of removed records in a data folder: periodically in the background, and at once on request. */

import { setTimeout as sleep } from 'node:timers/promises';

import type { Removal } from '../../../core/wal/write-order.js';
import type { DamageList } from './damage-list.js';
import { createDeadSpace } from './dead-space.js';
import { createFileCleaning } from './file-cleaning.js';
import type { FiledRecords } from './filed-records.js';
import type { LogWriter } from './log-writer.js';
import type { WriteQueue } from './write-queue.js';

export interface Shrinking {
  readonly note: (removals: readonly Removal[]) => void;
  /** Rewrites the files, so that none has a record that was removed before the call. */
  compact(): Promise<void>;
  /** Copies the live records of a file into others, and removes it. */
  replaceFile(file: string): Promise<void>;
  /**
   * Copies the live records out of the log's retired segments, and deletes those segments. With `beginsSegment`, all current
   * segments are retired first.
   */
  replaceLog(beginsSegment: boolean): Promise<void>;
  close(): Promise<void>;
}

export interface ShrinkingOptions {
  readonly records: FiledRecords;
  readonly damage: DamageList;
  readonly log: Pick<LogWriter, 'append' | 'isUntidy' | 'retire' | 'removed'>;
  readonly queue: Pick<WriteQueue<unknown>, 'between' | 'fail'>;
  /** Resolves when the removals from LevelDB are durable. */
  readonly settle: () => Promise<void>;
  /** Whether a snapshot of the storage is open, as during a backup. The files that it may refer to are kept meanwhile. */
  readonly isPinned: () => boolean;
}

const LOOK_EVERY_MS = 5_000;
/** A pause between appends, in which the log reads the records that it must copy. */
const TIDY_PAUSE_MS = 5;

export function startShrinking({
  records,
  damage,
  log,
  queue,
  settle,
  isPinned,
}: ShrinkingOptions): Shrinking {
  const closing = new AbortController();
  const deadSpace = createDeadSpace(records.database, closing.signal);
  const cleaning = createFileCleaning(records, damage, isPinned, closing.signal);
  let last: Promise<void> = Promise.resolve();
  const timer = setTimeout(() => void inTurn(look).catch(() => undefined), LOOK_EVERY_MS).unref();

  /** Runs jobs one at a time. If a job fails, the write queue fails too, which stops the node. */
  function inTurn(job: () => Promise<void>): Promise<void> {
    const done = last.then(() => (closing.signal.aborted ? undefined : job()));
    last = done.catch((error: unknown) => queue.fail(error));
    return done;
  }

  /** Appends empty records until the log has removed its old segments, because the log only does that work during an append. */
  async function tidyLog(): Promise<void> {
    while (log.isUntidy() && !closing.signal.aborted) {
      await queue.between(() => log.append([], 0));
      await sleep(TIDY_PAUSE_MS);
    }
    await log.removed();
  }

  async function look(): Promise<void> {
    await tidyLog();
    if (!isPinned()) await cleaning.cleanIfDue();
    if (!isPinned()) await deadSpace.compactIfDue(settle);
    if (!closing.signal.aborted) timer.refresh();
  }

  return {
    note: (removals) => deadSpace.note(removals),
    // The steps that need no extra disk space come first, so that a nearly full disk can be compacted.
    compact: () =>
      inTurn(async () => {
        await queue.between(() => Promise.resolve());
        await tidyLog();
        await settle();
        await cleaning.cleanAll();
        await deadSpace.compactAll();
        await queue.between(() => log.retire());
        await tidyLog();
      }),
    replaceFile: (file) => inTurn(() => cleaning.clean(file)),
    replaceLog: (beginsSegment) =>
      inTurn(async () => {
        if (beginsSegment) await queue.between(() => log.retire());
        await tidyLog();
      }),
    close() {
      closing.abort();
      clearTimeout(timer);
      return last;
    },
  };
}
