/**
 * Ticks: while a partition has leases or timers, its leader writes the time into the log now and then (`partition/lease-clock.ts`).
 *
 * A restart loses at most the time since the last tick. So ticks are frequent while a lease is about to end and while the leadership is
 * young. Otherwise they are rare, and the group is quiescent in between.
 */

import { leadOf, readingOf, type Lead } from '../../leases/timing.js';
import { logIndex, monotonicMs, type MonotonicMs } from '../../machine/units.js';
import type { Tick, Work } from '../../operations/command.js';
import type { LeaseClock } from '../../partition/lease-clock.js';
import { hasTimers } from '../../wire/records/entity-record.js';
import type { LeaderView, Turn } from '../turn.js';
import type { OpenGroup } from './state.js';

/** The maximum time between ticks, in election timeouts. The minimum is one. */
const LONGEST_PAUSE = 500;
/** Within these limits, the time between ticks is this fraction of the shortest remaining lease, or of the leadership so far. */
const PART_OF_LEASE = 1 / 20;
const PART_OF_LEADERSHIP = 1 / 4;
/**
 * When the last lease has ended and the lease clock has more marks (log positions with their times) than this, the leader
 * proposes a tick that removes them.
 */
const FEW_MARKS = 4;

/**
 * Updates the leader's timing of leases. Must be called after entries were applied; `before` is the partition's lease clock
 * before those entries.
 */
export function noteApplied({ now }: Turn, opened: OpenGroup, before: LeaseClock | undefined): void {
  const { timing, ledIn, partition, raft } = opened;
  const { clock } = partition;
  const isSame = clock === before && timing?.tickedAt !== undefined;
  const tickedAt = clock === undefined ? undefined : isSame ? timing.tickedAt : now.monotonic;
  let lead = timing?.lead?.term === ledIn ? timing?.lead : undefined;
  if (lead === undefined && ledIn !== undefined && partition.applied >= raft.termStart) {
    lead = {
      term: ledIn,
      since: now.monotonic,
      inherited: clock,
      origin: tickedAt,
      hasTicked: false,
      marked: clock?.marks.at(-1)?.index ?? 0,
      tickAt: undefined,
      timerAt: undefined,
    };
  }
  if (tickedAt !== timing?.tickedAt || lead !== timing?.lead) opened.timing = { tickedAt, lead };
}

/** Decides when the next tick is due, from the leases at the end of the turn. */
export function planTick(
  turn: Turn,
  opened: OpenGroup,
  keys: LeaderView | undefined,
  locks: LeaderView | undefined,
): MonotonicMs | undefined {
  const lead = leadOf(opened);
  if (lead === undefined || keys === undefined || locks === undefined) return undefined;
  const pauseMs = pauseOf(turn, opened, lead, keys, locks);
  const tickAt =
    pauseMs === undefined
      ? undefined
      : monotonicMs(Math.min(turn.now.monotonic + pauseMs, lead.tickAt ?? NEVER));
  if (tickAt !== lead.tickAt) changeLead(opened, { ...lead, tickAt });
  return tickAt;
}

const NEVER = Number.POSITIVE_INFINITY;

/** How long the next tick may wait; undefined if none is needed. */
function pauseOf(
  turn: Turn,
  opened: OpenGroup,
  lead: Lead,
  keys: LeaderView,
  locks: LeaderView,
): number | undefined {
  const { electionTimeoutMs, heartbeatIntervalMs } = turn.options;
  // A restored partition gets its start time with a tick (`parameters.ts`).
  if (opened.partition.parameters?.awaitsStart === true)
    return lead.hasTicked || lead.isRefused === true ? heartbeatIntervalMs : 0;
  // The leases of prepared transactions are in no table yet, but their time is passing.
  // Only ticks end the wait for locks after a restore.
  if (hasPreparedLeases(opened) || opened.partition.clock?.locksFromMs !== undefined)
    return lead.hasTicked || lead.isRefused === true ? electionTimeoutMs : 0;
  const firstEnd = Math.min(
    keys.leases.nextEnd ?? NEVER,
    locks.leases.nextEnd ?? NEVER,
    keys.leases.paged?.nextEnd ?? NEVER,
    locks.leases.paged?.nextEnd ?? NEVER,
    lead.timerAt ?? NEVER,
  );
  if (firstEnd === NEVER) return hasUselessMarks(opened, keys, locks) ? electionTimeoutMs : undefined;
  const now = turn.now.monotonic;
  const endsSoon = Math.max(keys.leases.lastEnd, locks.leases.lastEnd) <= now + electionTimeoutMs;
  if (endsSoon && lead.timerAt === undefined) return undefined;
  const newest = Math.max(keys.leases.newest, locks.leases.newest);
  // A lease starts again at each change of leader until a tick has recorded (marked) its start. So leases from earlier terms get
  // a tick at once.
  if (newest > lead.marked)
    return newest < opened.raft.termStart && lead.isRefused !== true ? 0 : electionTimeoutMs;
  const wantedMs = Math.min((firstEnd - now) * PART_OF_LEASE, (now - lead.since) * PART_OF_LEADERSHIP);
  return Math.min(Math.max(Math.floor(wantedMs), electionTimeoutMs), LONGEST_PAUSE * electionTimeoutMs);
}

function hasPreparedLeases({ partition }: Pick<OpenGroup, 'partition'>): boolean {
  return partition.transactions.withLeases !== undefined;
}

function hasUselessMarks(opened: OpenGroup, keys?: LeaderView, locks?: LeaderView): boolean {
  const { partition, before } = opened;
  if (hasPreparedLeases(opened) || hasPreparedLeases(before)) return false;
  return (partition.clock?.marks.length ?? 0) > FEW_MARKS && hasNoLeases(keys) && hasNoLeases(locks);
}

function hasNoLeases(view: LeaderView | undefined): boolean {
  return (
    view !== undefined &&
    view.unseen === undefined &&
    view.leases.armed.size === 0 &&
    view.leases.paged === undefined
  );
}

/** The tick for a command that is proposed now. */
export function tickOf({ now, options }: Turn, opened: OpenGroup, lead: Lead): Tick {
  const { keyValues, locks } = opened.before;
  const isKnown = opened.before.ledIn === lead.term;
  const newest = Math.max(keyValues?.leases.newest ?? 0, locks?.leases.newest ?? 0);
  const forgets = isKnown && hasUselessMarks(opened, keyValues, locks);
  return {
    nowMs: readingOf(lead, now.monotonic, options.maxClockDriftPercent),
    committed:
      !lead.hasTicked || newest > lead.marked || hasPreparedLeases(opened)
        ? opened.partition.applied
        : logIndex(0),
    forgets,
  };
}

/**
 * The tick (a reading of the leader's clock) to attach to the write of an entity with timers. The timers hold readings of the
 * same clock. Without the tick the next leader would count from an older reading, and a faster clock would fire the timers early.
 */
export function tickForTimers(turn: Turn, opened: OpenGroup, operation: Work): Tick | undefined {
  const lead = leadOf(opened);
  if (lead?.origin === undefined || operation.type !== 'Set' || !hasTimers(operation.value?.length ?? 0))
    return undefined;
  const nowMs = readingOf(lead, turn.now.monotonic, turn.options.maxClockDriftPercent);
  return { nowMs, committed: logIndex(0), forgets: false };
}

/** Records that a command with this tick has been appended to the log. */
export function tickProposed({ now }: Turn, opened: OpenGroup, lead: Lead, { committed }: Tick): void {
  const origin = lead.origin ?? now.monotonic;
  const marked = Math.max(lead.marked, committed);
  changeLead(opened, { ...lead, origin, hasTicked: true, marked, tickAt: undefined });
}

export function changeLead(opened: OpenGroup, lead: Lead): void {
  opened.timing = { tickedAt: opened.timing?.tickedAt, lead };
}
