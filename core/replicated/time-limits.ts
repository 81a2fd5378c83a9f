/**
 * Runs the user's code under the host's supervision (`machine/supervision.ts`). All calls of one kind in a turn form a batch, because
 * supervising one costs more than most commands. Only the first call of a batch is ever refused: any other comes first in a later one.
 */

import {
  ENTER_FREELY,
  HUNG,
  runSupervised,
  type Declined,
  type Enter,
  type Supervise,
} from '../machine/supervision.js';
import { refused, type Refused } from './protocol.js';

/** The kinds with "slow" run in a long turn (`long-turns.ts`). */
export type Limited = 'commands' | 'reads' | 'watches' | 'slowCommand' | 'slowReads' | 'migration';

/** In election timeouts: after this time a batch begins no further call, and a call that still runs is announced to the peers. */
const SHARE = 0.25;
/** In election timeouts: the time after which a call is stopped. A real host adds a minimum. */
const LIMIT = 7;
const MIGRATION_LIMIT = 200;
/** The limit in a cluster that began under release 0.5.0, which had none. */
const LENIENT_LIMIT = 50;
/** A call may scan or rewrite the whole state. So it gets one more election timeout for this many bytes. */
const BYTES_FOR_A_TIMEOUT = 2 << 20;

/** The number of calls that had returned when a batch ended early. A turn uses each kind at most once. */
export interface Interruptions extends Partial<Record<Limited, number>> {
  /** Why it ended. Without a cause the time was up, which in a long turn means that the call has hung. */
  readonly causes?: Partial<Record<Limited, Declined>>;
}

/** A step tells its interruptions. A replay gives them to the turn, and so stops at the same places. */
export interface Interrupted {
  readonly interruptions?: Interruptions | undefined;
}

export interface BatchTimes {
  readonly shareMs: number;
  readonly limitMs: number;
  /** The peers already expect a silence, so the host admits a call that it knows to be slow. */
  readonly isAnnounced: boolean;
  /** No command runs until a migration has ended, so the next leader must run it whatever has become of this one. */
  readonly isUnnamed: boolean;
}

export interface Limiter {
  readonly electionTimeoutMs: number;
  readonly leastLimitMs: number;
  readonly isLenient: boolean;
  readonly stateBytes: number;
  readonly supervisorOf: ((times: BatchTimes) => Supervise) | undefined;
  readonly given: Interruptions | undefined;
  noted: Interruptions | undefined;
}

export interface Batch<Item> {
  readonly items: readonly Item[];
  /** Why the first call has no result. It is `late` or `slow` only outside a long turn. */
  readonly declined: Declined | undefined;
}

/** Calls `next` until it gives undefined, or the host ends the batch. It may be stopped anywhere, so it must change nothing. */
export function runLimited<Item>(
  limiter: Limiter,
  kind: Limited,
  next: (last: Item | undefined, count: number, enter: Enter) => Item | undefined,
): Batch<Item> {
  const { given, supervisorOf, electionTimeoutMs } = limiter;
  const items: Item[] = [];
  const most = given?.[kind] ?? Infinity;
  const run = (enter: Enter): void => {
    while (items.length < most) {
      const item = next(items.at(-1), items.length, enter);
      if (item === undefined) return;
      items.push(item);
    }
  };
  const isAnnounced = kind === 'slowCommand' || kind === 'slowReads' || kind === 'migration';
  if (supervisorOf === undefined) {
    run(ENTER_FREELY);
    const cause = given?.causes?.[kind] ?? (isAnnounced ? 'hung' : 'late');
    return { items, declined: most === 0 ? cause : undefined };
  }
  const shareMs = Math.ceil(SHARE * electionTimeoutMs);
  const times = { shareMs, limitMs: limitMsOf(limiter, kind), isAnnounced, isUnnamed: kind === 'migration' };
  const cause = runSupervised(supervisorOf(times), run);
  if (cause !== undefined) {
    const causes = { ...limiter.noted?.causes, [kind]: cause };
    limiter.noted = { ...limiter.noted, [kind]: items.length, causes };
  }
  return { items, declined: items.length === 0 ? cause : undefined };
}

/** The time after which a call is stopped. */
export function limitMsOf(limiter: Limiter, kind: Limited): number {
  const { electionTimeoutMs, leastLimitMs, isLenient, stateBytes } = limiter;
  if (kind === 'migration') return Math.max(leastLimitMs, MIGRATION_LIMIT * electionTimeoutMs);
  const forCall = Math.max(leastLimitMs, (isLenient ? LENIENT_LIMIT : LIMIT) * electionTimeoutMs);
  return forCall + Math.floor(stateBytes / BYTES_FOR_A_TIMEOUT) * electionTimeoutMs;
}

export function tooSlow(limiter: Limiter, kind: Limited): Refused {
  const reason = `it did not return within ${limitMsOf(limiter, kind)} ms: look for an endless loop, do less at once, or raise electionTimeoutMs, from which this limit follows`;
  return refused('handlerFailed', `${reason}. ${HUNG}`);
}
