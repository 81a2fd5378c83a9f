/**
 * Decides how long work waits for more of its kind, so that it is sent together: the small writes of the gateway, and the
 * transactions that share a commit.
 *
 * The items of a turn are sent when no message between actors waits. While many earlier items are unanswered, new ones wait for
 * those answers. Then all partitions share their turns, disk syncs and network frames. A single item never waits. The wait has a
 * time limit, so a partition without a leader cannot stop the others.
 *
 * A _round_ lasts from when items are sent until they are answered.
 *
 * Most clients write again when they have their answer. If the waiting items were sent at that moment, the clients would form
 * two groups that take turns, and each item would take two rounds. So the waiting items _linger_ until the answered clients
 * have written again, for at most half the time of the round.
 *
 * All this saves processor time. While the host reports spare processor time, nothing waits.
 */

import { EMPTY_LIST } from '../collections/list.js';
import { monotonicMs, type MonotonicMs } from '../machine/units.js';
import type { Turn } from './turn.js';

export interface Gathering<Item> {
  /** The items of this turn. Empty between turns. */
  arrived: readonly Item[];
  /** Undefined while no item waits or is unanswered. */
  joining: Joining<Item> | undefined;
}

export interface Joining<Item> {
  /** The items that wait to be sent, in the order of arrival. */
  readonly waiting: readonly Item[];
  /** `unanswered` counts the items that were sent since this time and have no answer yet. */
  readonly since: MonotonicMs;
  readonly unanswered: number;
  /** The latest time at which the waiting items are sent. */
  readonly until: MonotonicMs;
  /** When items were last sent, and the peak number of concurrent items since then. */
  readonly sentAt: MonotonicMs;
  readonly peak: number;
  /** After a round of answers, the waiting items are held until this many have gathered; 0 if they are not held for that reason. */
  readonly expected: number;
}

/** What an owner's rounds are like. */
export interface Pace {
  /** The longest wait for the answers of a round, as a multiple of `joinWaitMs`. */
  readonly patience: number;
  /** Whether a round is followed by lingering even if nothing waits yet. That pays if a round costs much more than an item. */
  readonly alwaysLingers: boolean;
}

/**
 * New items begin to wait at this number of unanswered ones. With fewer, waiting would cost more time than it saves. A small
 * `maxJoinedWrites` lowers this threshold.
 */
const MANY_ITEMS = 4;

/** Waiting items are sent when fewer than this number are unanswered, so a single blocked one holds up no others. */
const FEW_ITEMS = 2;

/**
 * After a round, items wait for the answered clients (linger) only if the node had at least this number of concurrent ones. A
 * small `maxJoinedWrites` lowers this threshold.
 */
const LINGER_FROM_ITEMS = 8;

/**
 * After a round of answers, the queued items wait until this share of the earlier peak has gathered. It is below 1 because some
 * clients do not write again.
 */
const LINGER_SHARE = 0.9;

/**
 * Takes the items that are to be sent now, and counts them as unanswered.
 *
 * @param mayWait false to take all waiting items, whatever is unanswered.
 */
export function takeWaiting<Item>(
  { now, options }: Turn,
  own: Gathering<Item>,
  { patience }: Pace,
  mayWait: boolean,
): readonly Item[] {
  const { arrived, joining } = own;
  if (arrived.length === 0 && (joining?.waiting.length ?? 0) === 0) return EMPTY_LIST;
  own.arrived = EMPTY_LIST;
  const earlier = joining?.waiting ?? EMPTY_LIST;
  const waiting = earlier.length === 0 ? arrived : arrived.length === 0 ? earlier : earlier.concat(arrived);
  // Once the wait has timed out, the items that are still unanswered no longer hold back new ones.
  const recent = joining !== undefined && now.monotonic < joining.until ? joining : undefined;
  const many = Math.min(earlier.length === 0 ? MANY_ITEMS : FEW_ITEMS, options.maxJoinedWrites / 4);
  if (mayWait && recent !== undefined && (recent.unanswered >= many || waiting.length < recent.expected)) {
    if (waiting !== earlier) own.joining = { ...recent, waiting };
    return EMPTY_LIST;
  }
  own.joining = {
    waiting: EMPTY_LIST,
    since: recent?.since ?? now.monotonic,
    unanswered: (recent?.unanswered ?? 0) + waiting.length,
    until: monotonicMs(now.monotonic + patience * options.joinWaitMs),
    sentAt: now.monotonic,
    peak: 0,
    expected: 0,
  };
  return waiting;
}

/**
 * Subtracts answered or abandoned items from the unanswered ones, and adjusts how long the queued items wait.
 *
 * @param countedSince the value of `Joining.since` when they were sent.
 */
export function noteAnswered<Item>(
  turn: Turn,
  own: Gathering<Item>,
  pace: Pace,
  countedSince: MonotonicMs | undefined,
  count: number,
): void {
  const { joining } = own;
  if (joining === undefined || joining.since !== countedSince) return;
  const unanswered = joining.unanswered - count;
  const { waiting, since, sentAt } = joining;
  const peak = Math.max(joining.peak, joining.unanswered + waiting.length + own.arrived.length);
  const { until, expected } = waitAfterAnswer(turn, joining, pace, unanswered, peak);
  const isIdle = unanswered <= 0 && waiting.length === 0 && !(pace.alwaysLingers && expected > 0);
  own.joining = isIdle ? undefined : { waiting, since, unanswered, until, sentAt, peak, expected };
}

type Wait = Pick<Joining<unknown>, 'until' | 'expected'>;

/**
 * The new end of the wait after an answer. The answer that leaves almost no item unanswered starts a short wait for the answered
 * clients to write again (lingering). Other answers change nothing.
 */
function waitAfterAnswer(
  { now, options }: Turn,
  joining: Joining<unknown>,
  { alwaysLingers }: Pace,
  unanswered: number,
  peak: number,
): Wait {
  if (joining.expected > 0) return joining;
  const { waiting, sentAt } = joining;
  const { joinWaitMs, maxJoinedWrites } = options;
  const isRoundOver = unanswered < Math.min(FEW_ITEMS, maxJoinedWrites / 4);
  const lingers = isRoundOver && (alwaysLingers || waiting.length > 0);
  const expected = lingers ? expectedItems(peak, maxJoinedWrites) : 0;
  if (expected === 0) return joining;
  const lingerMs = Math.min(Math.floor((now.monotonic - sentAt) / 2), joinWaitMs);
  return { until: monotonicMs(now.monotonic + lingerMs), expected };
}

/**
 * The number of queued items to wait for after a round; 0 for no wait. It is at most half of `maxJoinedWrites`, because larger
 * batches gain little.
 */
function expectedItems(peak: number, maxJoinedWrites: number): number {
  const enough = Math.ceil(maxJoinedWrites / 2);
  return peak < Math.min(LINGER_FROM_ITEMS, enough) ? 0 : Math.min(Math.ceil(LINGER_SHARE * peak), enough);
}

/** When the waiting items are sent at the latest; undefined if none waits. */
export function joiningAlarm(own: Pick<Gathering<unknown>, 'joining'> | undefined): MonotonicMs | undefined {
  const joining = own?.joining;
  return joining !== undefined && joining.waiting.length > 0 ? joining.until : undefined;
}
