/**
 * Interrupts the user's code. Setting a limit costs more than most commands, so all calls of one kind in a turn share it. A call is
 * blamed only if it had the whole time for itself.
 */

import type { TimeLimit } from '../machine/entity.js';
import { refused, type Refused } from './protocol.js';

/** In election timeouts. A command or a read that needs more than its first limit runs again, in a long turn (`long-turns.ts`). */
const LIMITS = {
  commands: 0.25,
  reads: 0.25,
  watches: 0.25,
  slowCommand: 7,
  slowReads: 7,
  migration: 200,
} as const;
/** The limit of a long turn in a cluster that began under release 0.5.0, which had none. */
const LENIENT_LIMIT = 50;
/** A long turn may scan or rewrite the whole state. So it gets one more election timeout for this many bytes. */
const BYTES_FOR_A_TIMEOUT = 2 << 20;

export type Limited = keyof typeof LIMITS;

/** The number of calls that had returned when the time was up. A turn uses each kind at most once. */
export type Interruptions = Partial<Record<Limited, number>>;

/** A step tells its interruptions. A replay gives them to the turn, and so stops at the same places. */
export interface Interrupted {
  readonly interruptions?: Interruptions | undefined;
}

export interface Limiter {
  readonly electionTimeoutMs: number;
  readonly isLenient: boolean;
  readonly stateBytes: number;
  readonly timeLimitOf: ((limitMs: number) => TimeLimit) | undefined;
  readonly given: Interruptions | undefined;
  noted: Interruptions | undefined;
}

/** Calls `next` until it gives undefined, or the time is up. It may be stopped anywhere, so it must change nothing. */
export function runLimited<Item>(
  limiter: Limiter,
  kind: Limited,
  next: (last: Item | undefined, count: number) => Item | undefined,
): readonly Item[] {
  const items: Item[] = [];
  const most = limiter.given?.[kind] ?? Infinity;
  const run = (): void => {
    while (items.length < most) {
      const item = next(items.at(-1), items.length);
      if (item === undefined) return;
      items.push(item);
    }
  };
  if (limiter.timeLimitOf === undefined) run();
  else if (!limiter.timeLimitOf(limitMsOf(limiter, kind))(run))
    limiter.noted = { ...limiter.noted, [kind]: items.length };
  return items;
}

export function limitMsOf({ electionTimeoutMs, isLenient, stateBytes }: Limiter, kind: Limited): number {
  if (kind !== 'slowCommand' && kind !== 'slowReads') return Math.ceil(LIMITS[kind] * electionTimeoutMs);
  const forState = Math.floor(stateBytes / BYTES_FOR_A_TIMEOUT);
  return ((isLenient ? LENIENT_LIMIT : LIMITS[kind]) + forState) * electionTimeoutMs;
}

export function tooSlow(limiter: Limiter, kind: Limited): Refused {
  return refused(
    'handlerFailed',
    `it did not return within ${limitMsOf(limiter, kind)} ms: look for an endless loop, do less at once, or raise electionTimeoutMs, from which this limit follows`,
  );
}
