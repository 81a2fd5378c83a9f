/**
 * Expiry of keys, locks and holds, as decided by the leader.
 *
 * A key, a lock or a hold ends only by a command that says so (`Command.lapsed`). The leader adds the expiry to the next command
 * that touches it. A read that finds something expired becomes a command for that purpose, and the rest is swept (`sweep.ts`). An
 * expiry names the log entry that started the lease. If the lease was extended before the command is applied, that entry no
 * longer matches, and the expiry has no effect.
 *
 * Nothing expires before its lease has run its whole length on the clocks of its leaders, plus the allowed clock drift
 * (`leases/`), except a key whose date has passed (`key-dates.ts`). While no lease can have ended, all this costs an operation one comparison.
 */

import {
  armedLease,
  isAnyOver,
  lastMomentOf,
  leaseIn,
  withoutLease,
  withRetry,
  type ArmedLease,
  type Leases,
  type Space,
} from '../leases/leases.js';
import { present } from '../machine/assert.js';
import { leadOf } from '../leases/timing.js';
import { monotonicMs, type LogIndex, type MonotonicMs } from '../machine/units.js';
import type { Expiry, Operation, Work } from '../operations/command.js';
import type { Contents } from '../partition/contents.js';
import { holdIdOf } from '../partition/mvcc/holds.js';
import { dependsOnExpiry, expiriesIn, type HasEnded } from '../partition/expired.js';
import { answer, tryAgain } from './answer.js';
import { dateOf, endOfKey } from './key-dates.js';
import { send, type GroupView, type Turn } from './turn.js';
import { leadingState, type LeaderActor, type LeaderState } from './leader-state.js';
import { endOfUnlisted, withKeptLease } from './lease-room.js';
import type { Execution } from '../messages/execution.js';
import { purgedBy } from '../partition/ranges/purge.js';
import { isKeyWrite } from '../operations/operation-table.js';
import { namedIn, type LogEntry } from '../operations/log-entry.js';
import { writtenBy } from '../partition/written-keys.js';

/** Has consensus propose a write, together with the expiries of everything that it touches. */
export function proposeWithExpiries(turn: Turn, own: LeaderActor, execution: Execution<Work>): void {
  const state = leadingState(own);
  if (state !== undefined && mustAwaitEarlierTerms(own.group, execution))
    return answer(
      turn,
      execution,
      tryAgain(own.group, 'the new leader does not know yet which keys have expired'),
    );
  const lapsed = state && expiriesFor(turn, state, own.group, execution.operation);
  send(turn, { to: 'consensus', type: 'Propose', execution, lapsed });
}

/** A new leader finds expired keys only after it has applied the entries of earlier terms. Until then a write would take them as live. */
function mustAwaitEarlierTerms(group: GroupView, { operation, replyTo }: Execution<Work>): boolean {
  if (leadOf(group) !== undefined || replyTo.type === 'Admin' || replyTo.type === 'Entity') return false;
  return dependsOnExpiry(operation);
}

/** The expiries of everything that a persistent operation touches; undefined for none. */
export function expiriesFor(
  turn: Turn,
  { leases, unseen }: LeaderState,
  group: GroupView,
  operation: Work,
): readonly Expiry[] | undefined {
  const now = turn.now.monotonic;
  if (unseen === undefined && !isAnyOver(leases, now)) return undefined;
  const lead = leadOf(group);
  // Expire nothing until all entries of earlier terms are applied, because one of them may still extend a lease.
  if (lead === undefined) return undefined;
  return endedIn(turn, group.partition, operation, (space, name, lease) => {
    const { armedAt } = lease;
    const known = armedLease(leases, space, name);
    const endsAt = present(
      known?.armedAt === armedAt ? known.endsAt : endOfUnlisted(turn, group, lead, leases, lease),
      () => `the ${space} ${name} was armed at ${armedAt} under this leader, which does not know when`,
    );
    return space === 'key' ? endOfKey(turn, endsAt, dateOf(turn, lease)) : endsAt;
  });
}

/** The expiries among the ephemeral keys and locks. */
export function ephemeralExpiriesFor(
  turn: Turn,
  { ephemeral: { state, leases } }: LeaderState,
  operation: Operation,
): readonly Expiry[] | undefined {
  if (!isAnyOver(leases, turn.now.monotonic)) return undefined;
  return endedIn(turn, state, operation, (space, name) => armedLease(leases, space, name)?.endsAt);
}

function endedIn(
  turn: Turn,
  contents: Contents,
  operation: Work,
  endOf: (...lease: Parameters<HasEnded>) => MonotonicMs | undefined,
): readonly Expiry[] | undefined {
  const ended: ArmedLease[] = [];
  expiriesIn(contents, operation, (space, name, lease) => {
    const endsAt = endOf(space, name, lease);
    const isOver = endsAt !== undefined && turn.now.monotonic > endsAt;
    if (isOver) ended.push({ space, name, armedAt: lease.armedAt, endsAt });
    return isOver;
  });
  return ended.length === 0
    ? undefined
    : ended.sort((a, b) => a.endsAt - b.endsAt).map((one) => expiryOfLease(turn, one));
}

/**
 * The `Expiry` for a lease that has ended. For a key it also says how long ago the lease ended, so that a historical read of a
 * time after that does not show the key.
 */
export function expiryOfLease(turn: Turn, { space, name, armedAt, endsAt }: ArmedLease): Expiry {
  const agoMs = turn.now.monotonic - endsAt - 1;
  return space === 'key' && agoMs > 0 ? { space, name, armedAt, agoMs } : { space, name, armedAt };
}

type KeepLease = (leases: Leases, lease: ArmedLease, turn: Turn, contents: Contents) => Leases;

const keepWithinShare: KeepLease = (leases, lease, turn, contents) =>
  withKeptLease(turn, leases, contents, lease, true);

/**
 * Updates the leader's table of leases after the entry at `index` was applied. `before` and `contents` are the states before and
 * after the entry.
 */
export function leasesAfter(
  turn: Turn,
  leases: Leases,
  before: Contents,
  contents: Contents,
  index: LogIndex,
  entry: LogEntry,
  keep: KeepLease = keepWithinShare,
): Leases {
  const { lapsed } = entry;
  let next = leases;
  if (lapsed !== undefined) {
    const retryAt = monotonicMs(turn.now.monotonic + turn.options.expirySweepMs);
    for (const expiry of lapsed) {
      const { space, name, armedAt } = expiry;
      next =
        leaseIn(contents, space, name)?.armedAt === armedAt
          ? withRetry(next, expiry, retryAt)
          : noted(turn, next, contents, space, name, index, keep);
    }
  }
  for (const { operation } of namedIn(entry))
    if (operation !== undefined)
      next = leasesAfterWrite(turn, next, before, contents, index, operation, keep);
  return next;
}

function leasesAfterWrite(
  turn: Turn,
  leases: Leases,
  before: Contents,
  contents: Contents,
  index: LogIndex,
  operation: Operation,
  keep: KeepLease,
): Leases {
  let next = leases;
  if (isKeyWrite(operation)) {
    const arms = operation.type !== 'Delete' && operation.expiresMs !== undefined;
    if (!arms && next.armed.size === 0) return next;
    return noted(turn, next, contents, 'key', operation.key, index, keep);
  }
  switch (operation.type) {
    case 'AcquireLock':
    case 'ExtendLock':
    case 'ReleaseLock':
      return noted(turn, next, contents, 'lock', operation.resource, index, keep);
    case 'CommitAtOnce':
    case 'Settle':
      for (const write of writtenBy(before, operation)) {
        const arms = write.type !== 'Delete' && write.expiresMs !== undefined;
        if (arms || next.armed.size > 0) next = noted(turn, next, contents, 'key', write.key, index, keep);
      }
      return next;
    case 'ImportRange':
      for (const { stored } of operation.keys)
        next = noted(turn, next, contents, 'key', stored.key, index, keep);
      return next;
    case 'PurgeRange':
      if (contents.keys === before.keys) return next;
      for (const [key] of purgedBy(before, operation).entries) next = withoutLease(next, 'key', key);
      return next;
    case 'AcquireHold':
      return noted(
        turn,
        next,
        contents,
        'hold',
        holdIdOf(operation.holder, operation.timestamp),
        index,
        keep,
      );
    case 'RenewHold':
    case 'ReleaseHold':
      return noted(turn, next, contents, 'hold', operation.hold, index, keep);
    default:
      return next;
  }
}

/**
 * Updates the lease of one key, lock or hold after the entry at `index`: starts it if that entry has set it, and removes it if it
 * no longer exists.
 */
function noted(
  turn: Turn,
  leases: Leases,
  contents: Contents,
  space: Space,
  name: string,
  index: LogIndex,
  keep: KeepLease,
): Leases {
  const lease = leaseIn(contents, space, name);
  if (lease?.armedAt === index) {
    const { maxClockDriftPercent } = turn.options;
    const endsAt = lastMomentOf(turn.now.monotonic, lease.expiresMs, maxClockDriftPercent);
    return keep(leases, { space, name, armedAt: index, endsAt }, turn, contents);
  }
  return lease === undefined ? withoutLease(leases, space, name) : leases;
}
