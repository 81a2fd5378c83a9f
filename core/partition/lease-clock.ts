/**
 * The lease clock of a partition: a replicated lower bound of the time that has passed. With it a new leader, or the target of a move,
 * knows how much of a lease is left.
 *
 * Leaders advance it by ticks in the log (`actors/consensus/ticks.ts`). Between the proposals of two ticks, every clock that keeps to
 * `maxClockDriftPercent` counts at least the difference of their readings. No command's outcome depends on it.
 */

import type { LogIndex } from '../machine/units.js';
import type { Tick } from '../operations/command.js';

export interface LeaseClock {
  /** The clock's value in milliseconds, as set by the newest tick (a log entry that advances the clock). */
  readonly nowMs: number;
  /** Pairs of a log index and a clock reading, in ascending order. Old marks are thinned out, so ten years need fewer than 3,300. */
  readonly marks: readonly Mark[];
  /** After a restore or a recovery: no lock is granted before this reading (`backup/lock-wait.ts`). Absent from then on. */
  readonly locksFromMs?: number;
}

/** All entries up to this index were committed when the clock had this reading. */
export interface Mark {
  readonly index: LogIndex;
  readonly atMs: number;
}

/** A mark is dropped if the age that the remaining marks give for any log entry is then too low by at most 1 / `PRECISION`. */
const PRECISION = 100;

export function afterTick(clock: LeaseClock | undefined, tick: Tick): LeaseClock {
  const next = marked(clock, tick);
  const locksFromMs = clock?.locksFromMs ?? 0;
  return locksFromMs > tick.nowMs ? { ...next, locksFromMs } : next;
}

function marked(clock: LeaseClock | undefined, { nowMs, committed, forgets }: Tick): LeaseClock {
  const known = clock === undefined || forgets ? [] : clock.marks;
  if (committed <= (known.at(-1)?.index ?? 0)) return { nowMs, marks: known };
  const marks: Mark[] = [];
  known.forEach((mark, i) => {
    const [older, newer] = [marks.at(-1), known[i + 1]];
    const isNeeded =
      older === undefined ||
      newer === undefined ||
      (newer.atMs - older.atMs) * PRECISION > nowMs - newer.atMs;
    if (isNeeded) marks.push(mark);
  });
  marks.push({ index: committed, atMs: nowMs });
  return { nowMs, marks };
}

/** An upper bound of the milliseconds that a lease had left at the newest tick. Undefined if the lease began after the newest mark. */
export function leftOf(
  clock: LeaseClock | undefined,
  { armedAt, expiresMs }: { readonly armedAt: LogIndex; readonly expiresMs: number },
): number | undefined {
  if (clock === undefined) return undefined;
  const { nowMs, marks } = clock;
  let [low, high] = [0, marks.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((marks[middle] as Mark).index < armedAt) low = middle + 1;
    else high = middle;
  }
  const mark = marks[low];
  return mark === undefined ? undefined : Math.max(1, expiresMs - (nowMs - mark.atMs));
}
