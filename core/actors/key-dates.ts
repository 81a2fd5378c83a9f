/**
 * A persistent key also ends by its date: when the clocks of a majority are past its `expires` by `maxClockErrorMs`. Its lease alone
 * would stand still while the partition is down.
 *
 * One wrong clock must not end a key early. It cannot pass the date alone. Nor can it set a date that is too early: a leader marks the key
 * as undated, unless a majority of the clocks is at most `maxClockErrorMs` ahead of its timestamp.
 */

import type { Timestamp } from '../clock/hybrid-clock.js';
import type { ArmedLease } from '../leases/leases.js';
import { monotonicMs, type MonotonicMs } from '../machine/units.js';
import type { Work } from '../operations/command.js';
import type { KeyEntry } from '../operations/entries.js';
import { givesLeases } from '../partition/transactions/write-intents.js';
import { majorityTime } from './clocks.js';
import type { Turn } from './turn.js';

/** Whether the command of this work gets the field `isUndated`. */
export function isUndated(turn: Turn, work: Work, stampedAt: Timestamp): boolean {
  if (!givesTimeToLive(work)) return false;
  return turn.now.monotonic + majorityTime(turn).mostMs > stampedAt.wall + turn.options.maxClockErrorMs;
}

function givesTimeToLive(work: Work): boolean {
  if (work.type === 'Batch')
    return work.operations.some(({ operation }) => operation !== undefined && givesTimeToLive(operation));
  if (work.type === 'Prepare' || work.type === 'CommitAtOnce') return givesLeases(work.writes);
  return (work.type === 'Set' || work.type === 'Extend') && work.expiresMs !== undefined;
}

/** The wall time after which the key ends; undefined if only its lease counts. */
export function dateOf(
  turn: Turn,
  { expires, isUndated }: Pick<KeyEntry, 'expires' | 'isUndated'>,
): number | undefined {
  if (isUndated === true) return undefined;
  return expires.wall + turn.options.maxClockErrorMs;
}

/** The last millisecond of a key: that of its lease, or that of its date as far as the clocks prove it. */
export function endOfKey(turn: Turn, endsAt: MonotonicMs, dateMs: number | undefined): MonotonicMs {
  if (dateMs === undefined) return endsAt;
  return Math.min(endsAt, dateMs - majorityTime(turn).leastMs) as MonotonicMs;
}

/** The lease with the time at which its date is expected, if that is before its end. */
export function withDate(
  turn: Turn,
  { date: _, ...lease }: ArmedLease,
  wallMs: number | undefined,
): ArmedLease {
  if (wallMs === undefined) return lease;
  const dueAt = monotonicMs(Math.max(0, wallMs - Math.max(wallOffsetOf(turn), majorityTime(turn).leastMs)));
  return dueAt < lease.endsAt ? { ...lease, date: { wallMs, dueAt } } : lease;
}

export function wallOffsetOf({ now }: Turn): number {
  return now.wall - now.monotonic;
}

/** Whether the dates in a leader's table are expected too late, because the time has jumped ahead since they were entered. */
export function hasTimeJumped(turn: Turn, wallOffsetMs: number | undefined): boolean {
  if (wallOffsetMs === undefined) return true;
  return wallOffsetOf(turn) - wallOffsetMs > turn.options.maxClockErrorMs / 2;
}
