/**
 * When the timers of entities fire. The leader counts the delay from when the record is committed, with the same margin for clock
 * drift as for leases. A later leader subtracts the time that has passed on the partition's replicated lease clock, so a timer
 * may be late but is never early.
 */

import { mapDelete, mapForEach, mapGet, mapSet } from '../../collections/ordered-map.js';
import type { EntityRecord } from '../../entities/record.js';
import { lastMomentOf } from '../../leases/leases.js';
import { leadOf, readingOf } from '../../leases/timing.js';
import type { GroupId } from '../../machine/units.js';
import { isEntityKey } from '../../operations/entity-command.js';
import { sizeOf } from '../../partition/value-reference.js';
import { hasTimers } from '../../wire/records/entity-record.js';
import { newNumber, setAlarm } from '../alarms.js';
import { send, type Turn } from '../turn.js';
import { groupView } from '../views.js';
import {
  changePartition,
  ledPartition,
  type ArmedTimer,
  type Entities,
  type EntityPlace,
  type WakeUp,
} from './state.js';
import { pageTimers } from './timer-room.js';
import { forEachLoaded } from '../../collections/paged-map.js';

/** Numbers are padded to this width, so that they sort correctly as text. */
const DIGITS = 16;

/** Schedules a wake-up for a partition. Returns its name, by which it can be cancelled. */
export function wakeAt(own: Entities, group: GroupId, at: number, wakeUp: WakeUp): string {
  const { wakeUps, alarmAt } = ledPartition(own, group);
  const order = String(at).padStart(DIGITS, '0') + String(newNumber(own)).padStart(DIGITS, '0');
  const isFirst = alarmAt === undefined || at < alarmAt;
  if (isFirst) setAlarm(own, group, at);
  changePartition(own, group, {
    wakeUps: mapSet(wakeUps, order, { at, wakeUp }),
    alarmAt: isFirst ? at : alarmAt,
  });
  return order;
}

export function cancelWakeUp(own: Entities, group: GroupId, name: string | undefined): void {
  if (name !== undefined)
    changePartition(own, group, { wakeUps: mapDelete(ledPartition(own, group).wakeUps, name) });
}

/** Removes wake-ups that are due, and sets the alarm for the next one. */
export function takeWakeUps({ now, limits }: Turn, own: Entities, group: GroupId): readonly WakeUp[] {
  let { wakeUps } = ledPartition(own, group);
  let alarmAt: number | undefined;
  const due: WakeUp[] = [];
  mapForEach(wakeUps, (order, { at, wakeUp }) => {
    if (at > now.monotonic || due.length === limits.wakeUpsPerTurn) {
      alarmAt = Math.max(at, now.monotonic + 1);
      return false;
    }
    due.push(wakeUp);
    wakeUps = mapDelete(wakeUps, order);
    return true;
  });
  setAlarm(own, group, alarmAt);
  changePartition(own, group, { wakeUps, alarmAt });
  return due;
}

/** Brings an entity's running timers in line with its committed record: starts the new timers, and stops the removed ones. */
export function armTimers(
  turn: Turn,
  own: Entities,
  { group, key }: EntityPlace,
  { timers }: EntityRecord,
  source: 'written' | 'loaded',
): void {
  const { armed, paged } = ledPartition(own, group);
  const known = new Map(mapGet(armed, key)?.map((timer) => [timer.number, timer]));
  if (known.size === 0 && timers.length === 0) return;
  const { now, options } = turn;
  // A written record may have older timers that this leader has forgotten.
  const clockMs = source === 'loaded' || paged !== undefined ? leaseClockOf(turn, group) : 0;
  const running = timers.map(({ number, delayMs, dueAt, isDate, setAtMs = 0, error }): ArmedTimer => {
    const earlier = known.get(number);
    known.delete(number);
    if (earlier !== undefined) return earlier;
    if (isDate) return { number, wakeUp: awaitDate(turn, own, group, { type: 'Date', key, number, dueAt }) };
    // A `setAtMs` that is ahead of the lease clock comes from the cluster whose backup was restored. Count from the start of this
    // cluster's clock then.
    const leftMs = Math.max(0, delayMs - (setAtMs > clockMs ? clockMs : clockMs - setAtMs));
    const at = lastMomentOf(now.monotonic, leftMs, options.maxClockDriftPercent) + 1;
    return {
      number,
      wakeUp: wakeAt(own, group, at, { type: 'Timer', key, number }),
      ...(error !== undefined && { error }),
    };
  });
  for (const { wakeUp } of known.values()) cancelWakeUp(own, group, wakeUp);
  const isPaged = pageTimers(turn, own, { group, key }, running);
  if (isPaged) {
    for (const { wakeUp } of running) cancelWakeUp(own, group, wakeUp);
    if (ledPartition(own, group).paged?.nextEnd !== paged?.nextEnd) planSpans(turn, own, group, 1);
  }
  changePartition(own, group, {
    armed: timers.length === 0 || isPaged ? mapDelete(armed, key) : mapSet(armed, key, running),
  });
  reportTimers(turn, own, group);
}

/** Sets the wake-up for the first span of forgotten timers, at least `pauseMs` from now. */
export function planSpans({ now, options }: Turn, own: Entities, group: GroupId, pauseMs: number): void {
  const { paged, spansWakeUp } = ledPartition(own, group);
  cancelWakeUp(own, group, spansWakeUp);
  const at =
    paged?.nextEnd === undefined
      ? undefined
      : Math.max(paged.nextEnd - options.expirySweepMs, now.monotonic + pauseMs);
  changePartition(own, group, {
    spansWakeUp: at === undefined ? undefined : wakeAt(own, group, at, { type: 'Spans' }),
  });
}

type DateWakeUp = Extract<WakeUp, { readonly type: 'Date' }>;

/**
 * The wall clock may be corrected, or run faster than the monotonic one. So a leader checks it at this interval, and before the
 * timer fires.
 */
const LOOK_EVERY_MS = 3_600_000;
const LOOK_AFTER_PERCENT = 95;

function awaitDate({ now }: Turn, own: Entities, group: GroupId, wakeUp: DateWakeUp): string {
  const waitMs = Math.min(((wakeUp.dueAt - now.wall) * LOOK_AFTER_PERCENT) / 100, LOOK_EVERY_MS);
  return wakeAt(own, group, now.monotonic + Math.max(1, Math.ceil(waitMs)), wakeUp);
}

/** Whether the wall clock has reached a timer's date. If not, schedules the next check. */
export function hasDateCome(turn: Turn, own: Entities, group: GroupId, date: DateWakeUp): boolean {
  const { key, number, dueAt } = date;
  if (turn.now.wall >= dueAt) return true;
  const { armed } = ledPartition(own, group);
  const timers = mapGet(armed, key)?.map((timer) =>
    timer.number === number ? { number, wakeUp: awaitDate(turn, own, group, date) } : timer,
  );
  if (timers !== undefined) changePartition(own, group, { armed: mapSet(armed, key, timers) });
  return false;
}

/** The lease clock of a partition that this node leads; 0 while it has none. */
export function leaseClockOf(turn: Turn, group: GroupId): number {
  const lead = leadOf(groupView(turn, group));
  return lead === undefined ? 0 : readingOf(lead, turn.now.monotonic, turn.options.maxClockDriftPercent);
}

/**
 * Reports the partition's next wake-up to consensus. The leader writes the time into the log while there are timers, and more
 * often when a timer is nearly due (`consensus/ticks.ts`).
 */
export function reportTimers(turn: Turn, own: Entities, group: GroupId): void {
  const { armed, paged, alarmAt } = ledPartition(own, group);
  const firstAt = armed.size === 0 && paged?.nextEnd === undefined ? undefined : alarmAt;
  if (firstAt !== leadOf(groupView(turn, group))?.timerAt)
    send(turn, { to: 'consensus', type: 'TimersChanged', group, firstAt });
}

/** A search slows down while the entities that it has found are still being loaded. It never stops, because some may lack their code. */
export function searchPauseMs({ limits, options }: Turn, unloaded: number): number {
  return unloaded > limits.unloadedEntities ? options.heartbeatIntervalMs : 1;
}

/**
 * Scans the keys of entities after this node has become the leader, some in each turn. Each entity with timers or an outbox is
 * loaded, which starts them.
 */
export function searchTimers(turn: Turn, own: Entities, group: GroupId, from: string): void {
  const now = turn.now.monotonic;
  const { raft, partition } = groupView(turn, group);
  if (partition.applied < raft.termStart) {
    return void wakeAt(own, group, now + turn.options.heartbeatIntervalMs, { type: 'Search', from });
  }
  let seen = 0;
  let found = 0;
  let isSearched = true;
  let { unloaded } = ledPartition(own, group);
  forEachLoaded(
    partition.keys,
    from,
    (key, { value }) => {
      if (!isEntityKey(key)) return false;
      if (seen === turn.limits.timerSearchKeys || found === turn.limits.wakeUpsPerTurn) {
        wakeAt(own, group, now + searchPauseMs(turn, unloaded.size), { type: 'Search', from: key });
        isSearched = false;
        return false;
      }
      seen += 1;
      if (!hasTimers(sizeOf(value))) return true;
      found += 1;
      unloaded = mapSet(unloaded, key, true);
      wakeAt(own, group, now, { type: 'Timer', key, number: 0 });
      return true;
    },
    ({ first, timed }) => {
      const next = first > from ? first : from;
      if (!isEntityKey(next)) return false;
      if (seen === turn.limits.timerSearchKeys) wakeAt(own, group, now + 1, { type: 'Search', from: next });
      else if (timed) {
        const then = { to: 'entities', type: 'FindTimers', group, term: raft.term, from: next } as const;
        send(turn, {
          to: 'consensus',
          type: 'AwaitPages',
          group,
          work: { type: 'Search', search: { type: 'TimedKeys', from: next }, then },
        });
      }
      seen += 1;
      isSearched = !timed && seen <= turn.limits.timerSearchKeys;
      return isSearched;
    },
  );
  changePartition(own, group, { isSearched, unloaded });
}
