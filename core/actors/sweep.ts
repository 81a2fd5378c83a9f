/**
 * Sweeping: a leader removes expired keys and locks that no request touches, so that they do not fill memory.
 *
 * It does so periodically, in batches, with commands that do nothing else. The alarm of a group is set to the earliest expiry. An
 * idle group is quiescent until then, and a group without leases stays quiescent. An incomplete sweep continues in the next turn.
 * Keys are also swept before every operation, so that the partition's time does not pass their expiries.
 *
 * A new leader first searches for the leases that earlier leaders started, some entries in each turn. Leases for which
 * its table has no room are found again shortly before they end (`lease-spans.ts`).
 */

import { mapForEach } from '../collections/ordered-map.js';
import {
  armedLease,
  dueAt,
  endedLeases,
  isAnyDue,
  leaseIn,
  withEnding,
  withLease,
  withRetry,
  type ArmedLease,
  type Leases,
} from '../leases/leases.js';
import { leadOf } from '../leases/timing.js';
import { present } from '../machine/assert.js';
import { monotonicMs, type LogIndex, type MonotonicMs } from '../machine/units.js';
import type { LeaseOwner } from '../messages/to-consensus.js';
import { OWN_REQUEST_ID_PREFIX, type Expiry, type RequestId } from '../operations/command.js';
import type { Upkeep } from '../operations/log-entry.js';
import { storedUpkeep } from '../operations/stored-forms.js';
import { mayExpire } from '../partition/expired.js';
import { liveHolds } from '../partition/mvcc/holds.js';
import { send, type Turn } from './turn.js';
import { changeEphemeral } from './ephemeral.js';
import { expiryOfLease } from './expiry.js';
import {
  isSweepDue,
  leadingState,
  nextSweep,
  presentState,
  withSweepTime,
  type LeaderActor,
  type LeaderState,
  type Unseen,
} from './leader-state.js';
import { endOfKey, hasTimeJumped, wallOffsetOf, withDate } from './key-dates.js';
import { endOfUnlisted, withKeptLease } from './lease-room.js';
import { readDueSpans } from './lease-spans.js';
import { forEachLoaded } from '../collections/paged-map.js';
import type { Page } from '../collections/tree-node.js';

/** Sweeps if a sweep is due, and sets the time of the next one. */
export function sweepIfDue(turn: Turn, own: LeaderActor, actor: LeaseOwner): void {
  const { expirySweepMs } = turn.options;
  const { raft } = own.group;
  const known = leadingState(own);
  // A new leader waits until it has applied all entries of earlier terms, because they may start or extend leases.
  if (known === undefined || leadOf(own.group) === undefined) return;
  const now = turn.now.monotonic;
  if (isSweepDue(known, now)) {
    if (raft.rest.asleep) {
      const then = { to: actor, type: 'Sweep', group: raft.group } as const;
      return send(turn, { to: 'consensus', type: 'Wake', then });
    }
    if (known.unseen !== undefined && now >= known.unseen.at) lookForUnseen(turn, own);
    if (now >= (known.spansFrom ?? 0)) lookInSpans(turn, own, actor);
    if (now >= known.sweepFrom)
      own.state = { ...presentState(own), sweepFrom: monotonicMs(now + expirySweepMs) };
    catchUp(turn, own, actor);
  }
  const state = presentState(own);
  const sweepAt = nextSweep(turn, state);
  if (sweepAt !== state.sweepAt) own.state = { ...state, sweepAt };
}

/** Searches all keys again if the time has jumped ahead, because their dates then come sooner than the table expects. */
export function followTime(turn: Turn, own: LeaderActor): void {
  const state = leadingState(own);
  if (state === undefined) return;
  const { leases, unseen, wallOffsetMs: known } = state;
  const wallOffsetMs = wallOffsetOf(turn);
  if (hasTimeJumped(turn, known)) {
    const at = turn.now.monotonic;
    const mayHaveDates = leases.armed.size > 0 || leases.paged !== undefined;
    const sweepAt = unseen === undefined ? at : state.sweepAt;
    const search = { unseen: { space: 'key', from: '', at }, sweepAt } as const;
    own.state = { ...state, wallOffsetMs, ...(mayHaveDates && search) };
  } else if (known !== undefined && known - wallOffsetMs > turn.options.maxClockErrorMs / 8)
    own.state = { ...state, wallOffsetMs };
}

/** Proposes to expire one batch of due leases now, without waiting for the interval between sweeps. */
export function catchUp(turn: Turn, own: LeaderActor, actor: LeaseOwner): void {
  const known = leadingState(own);
  const now = turn.now.monotonic;
  if (known === undefined || !hasDue(known, now) || known.behindAt === now) return;
  const { expirySweepMs, heartbeatIntervalMs } = turn.options;
  if (own.group.raft.rest.asleep) return;
  const isLogBehind = known.leases.armed.size - known.leases.byEnd.size >= turn.limits.unappliedExpiries;
  if (isAnyDue(known.ephemeral.leases, now)) sweepEphemeral(turn, own);
  if (isAnyDue(known.leases, now) && !isLogBehind) sweepPersistent(turn, own, actor);
  const state = presentState(own);
  const pauseMs = isLogBehind && !isAnyDue(state.ephemeral.leases, now) ? heartbeatIntervalMs : 1;
  own.state = withSweepTime(
    turn,
    hasDue(state, now)
      ? { ...state, behindAt: now, sweepFrom: monotonicMs(now + pauseMs) }
      : { ...state, sweepFrom: monotonicMs(now + expirySweepMs) },
  );
}

function hasDue({ leases, ephemeral }: LeaderState, now: MonotonicMs): boolean {
  return isAnyDue(leases, now) || isAnyDue(ephemeral.leases, now);
}

/** Handles the result of proposing a sweep. If `index` is undefined the proposal was refused, and its expiries are tried again later. */
export function sweepProposed(
  turn: Turn,
  own: LeaderActor,
  { lapsed }: Extract<Upkeep, { readonly type: 'Sweep' }>,
  index: LogIndex | undefined,
): void {
  const state = leadingState(own);
  if (state === undefined || index !== undefined) return;
  const retryAt = monotonicMs(turn.now.monotonic + turn.options.heartbeatIntervalMs);
  const leases = lapsed.reduce((all, expiry) => withRetry(all, expiry, retryAt), state.leases);
  own.state = withSweepTime(turn, { ...state, leases });
}

function sweepPersistent(turn: Turn, own: LeaderActor, actor: LeaseOwner): void {
  const { raft, partition } = own.group;
  const state = presentState(own);
  const now = turn.now.monotonic;
  const ended = endedLeases(state.leases, now, turn.limits);
  let leases = withEnding(state.leases, ended);
  const lapsed: Expiry[] = [];
  for (const lease of ended) {
    const endsAt = endOfKey(turn, lease.endsAt, lease.date?.wallMs);
    if (now <= endsAt) leases = withLease(leases, awaitingDate(turn, lease, endsAt));
    else if (lease.space !== 'key' || mayExpire(partition, lease.name))
      lapsed.push(expiryOfLease(turn, { ...lease, endsAt }));
    else leases = withRetry(leases, lease, monotonicMs(now + turn.options.expirySweepMs));
  }
  own.state = { ...state, leases };
  if (lapsed.length === 0) return;
  const upkeep = { type: 'Sweep', lapsed } as const;
  send(turn, { to: 'consensus', type: 'ProposeOwn', from: actor, group: raft.group, upkeep });
}

/** The lease of a key whose date was expected by now, but which the clocks of a majority have not passed. */
function awaitingDate(turn: Turn, { retryAt: _, ...lease }: ArmedLease, endsAt: MonotonicMs): ArmedLease {
  const now = turn.now.monotonic;
  const next = withDate(turn, lease, lease.date?.wallMs);
  const retryAt = monotonicMs(Math.min(endsAt, now + turn.options.expirySweepMs));
  return dueAt(next) >= now ? next : { ...next, retryAt };
}

/** Expires ephemeral keys and locks directly. Only this leader has them, so no log entry is needed. */
function sweepEphemeral(turn: Turn, own: LeaderActor): void {
  const { state, leases } = presentState(own).ephemeral;
  const lapsed = endedLeases(leases, turn.now.monotonic, turn.limits).map((lease) =>
    expiryOfLease(turn, lease),
  );
  if (lapsed.length === 0) return;
  const requestId = `${OWN_REQUEST_ID_PREFIX}sweep-${state.applied}` as RequestId;
  changeEphemeral(turn, own, requestId, storedUpkeep({ type: 'Sweep', lapsed }));
}

/** Continues the search for leases, because the keys that were missing are in memory now. */
export function findLeases(turn: Turn, own: LeaderActor, actor: LeaseOwner): void {
  if (leadingState(own) === undefined || leadOf(own.group) === undefined) return;
  lookForUnseen(turn, own);
  lookInSpans(turn, own, actor);
  own.state = withSweepTime(turn, presentState(own));
}

function lookInSpans(turn: Turn, own: LeaderActor, actor: LeaseOwner): void {
  const lead = leadOf(own.group);
  if (lead !== undefined && presentState(own).unseen === undefined) readDueSpans(turn, own, actor, lead);
}

/** Continues the search through the entries that existed when this leadership began, some at a time. */
function lookForUnseen(turn: Turn, own: LeaderActor): void {
  let budget = turn.limits.leaseSearchEntries;
  for (let state = presentState(own); state.unseen !== undefined && budget > 0;) {
    const { leases, lookedAt, next } = lookFrom(turn, own, state, state.unseen, budget);
    budget -= lookedAt;
    state = { ...state, leases, unseen: next };
    own.state = state;
  }
}

function lookFrom(
  turn: Turn,
  own: LeaderActor,
  state: LeaderState,
  { space, from }: Unseen,
  budget: number,
): { readonly leases: Leases; readonly lookedAt: number; readonly next: Unseen | undefined } {
  const { expirySweepMs } = turn.options;
  const { partition, raft } = own.group;
  const { group } = raft;
  const lead = present(
    leadOf(own.group),
    () => `group ${group} has not applied the entries of earlier terms`,
  );
  let pauseMs = 1;
  let { leases } = state;
  let lookedAt = 0;
  let stoppedAt: string | undefined;
  const holds = liveHolds(partition);
  const visit = (name: string): boolean => {
    if (lookedAt === budget) {
      stoppedAt = name;
      return false;
    }
    lookedAt += 1;
    const lease = leaseIn(partition, space, name);
    // Leases that were started during this leadership are known already, but the dates of keys may have moved.
    const hasDates = space === 'key' && state.wallOffsetMs !== undefined;
    if (lease === undefined || (lease.armedAt >= raft.termStart && !hasDates)) return true;
    const known = hasDates ? armedLease(leases, space, name) : undefined;
    const endsAt =
      known?.armedAt === lease.armedAt ? known.endsAt : endOfUnlisted(turn, own.group, lead, leases, lease);
    if (endsAt === undefined) return true;
    leases = withKeptLease(turn, leases, partition, { space, name, armedAt: lease.armedAt, endsAt }, false);
    return true;
  };
  const visitPage = ({ first, timed }: Page): boolean => {
    if (!timed && lookedAt < budget) {
      lookedAt += 1;
      return true;
    }
    stoppedAt = first > from ? first : from;
    if (lookedAt < budget) {
      // Pause the search and load the pages. `FindLeases` resumes it when they are in memory.
      pauseMs = expirySweepMs;
      const search = { type: space === 'lock' ? 'TimedLocks' : 'TimedKeys', from: stoppedAt } as const;
      const then = { to: space === 'lock' ? 'locks' : 'key-values', type: 'FindLeases', group } as const;
      send(turn, { to: 'consensus', type: 'AwaitPages', group, work: { type: 'Search', search, then } });
    }
    lookedAt = budget;
    return false;
  };
  if (space === 'key') forEachLoaded(partition.keys, from, visit, visitPage);
  else if (space === 'lock') forEachLoaded(partition.locks, from, visit, visitPage);
  else mapForEach(holds, visit, from);
  const at = monotonicMs(turn.now.monotonic + pauseMs);
  if (stoppedAt !== undefined) return { leases, lookedAt, next: { space, from: stoppedAt, at } };
  return {
    leases,
    lookedAt,
    next: space === 'key' && holds.size > 0 ? { space: 'hold', from: '', at } : undefined,
  };
}
