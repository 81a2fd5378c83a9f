/**
 * Removes dead ephemeral entries: deleted or expired keys, and free locks. They cannot be evicted to the disk, so a leader keeps
 * only a few. As in `partition/dead/reclaim.ts`, it remembers the highest removed revision and fencing token, so neither repeats
 * within its leadership.
 */

import { monotonicMs } from '../machine/units.js';
import { reclaim } from '../partition/dead/reclaim.js';
import { findDead, earliestDeathMs } from '../partition/dead/search.js';
import { bytesInMemory, countDead, measure } from '../partition/paging/paged-maps.js';
import type { PartitionState } from '../partition/partition.js';
import { EPHEMERAL_CHECK_MS, leadingState, type LeaderActor } from './leader-state.js';
import type { Turn } from './turn.js';

/** The minimum time that a dead entry is kept, even above those limits, for scans and transactions in progress. */
const MIN_KEPT_MS = 1_000;

export function reclaimEphemeralIfDue(turn: Turn, own: LeaderActor): void {
  const { now } = turn;
  const known = leadingState(own);
  if (known?.ephemeral.checkAt === undefined || now.monotonic < known.ephemeral.checkAt) return;
  let state = measure(known.ephemeral.state, 0);
  let waitMs: number | undefined;
  const keptMs = keptFor(turn, hasTooManyDead(turn, state));
  if (keptMs !== undefined) {
    const rules = { stripBeforeMs: 0, removeBeforeMs: Math.max(0, now.wall - keptMs) };
    const keys = findDead(state, { space: 'key', from: '', ...rules }, turn.limits);
    const locks = findDead(state, { space: 'lock', from: '', ...rules }, turn.limits);
    const { contents } = reclaim(state, { keys: keys.names, locks: locks.names, ...rules });
    const hasRemoved = keys.names.length + locks.names.length > 0;
    if (hasRemoved) state = measure({ ...state, ...contents }, 0);
    waitMs = hasRemoved && (keys.next ?? locks.next) !== undefined ? 1 : nextCheckMs(turn, state);
  }
  const checkAt = waitMs === undefined ? undefined : monotonicMs(now.monotonic + waitMs);
  own.state = { ...known, ephemeral: { ...known.ephemeral, state, bytes: bytesInMemory(state), checkAt } };
}

/** Whether the dead entries exceed the limit on their number or bytes. `measure` must have been called on the state. */
function hasTooManyDead(turn: Turn, state: PartitionState): boolean {
  const dead = countDead(state);
  return (
    dead > turn.limits.deadEphemeralEntries ||
    dead * bytesInMemory(state) > turn.limits.deadEphemeralBytes * (state.keys.size + state.locks.size)
  );
}

/** How many milliseconds a dead ephemeral entry is kept; undefined for no limit. `isSurplus`: there are too many dead entries. */
function keptFor(turn: Turn, isSurplus: boolean): number | undefined {
  const { removeDeadEntriesAfterMs: afterMs, persistentRevisionCleanupMs: cleanupMs } = turn.options;
  const bySetting = afterMs > 0 ? Math.max(afterMs, cleanupMs) : undefined;
  return isSurplus ? Math.min(MIN_KEPT_MS, bySetting ?? MIN_KEPT_MS) : bySetting;
}

/** The milliseconds until the next dead entry may be removed; undefined if none will be. */
function nextCheckMs(turn: Turn, state: PartitionState): number | undefined {
  const keptMs = keptFor(turn, hasTooManyDead(turn, state));
  if (keptMs === undefined || countDead(state) === 0) return undefined;
  return Math.max(EPHEMERAL_CHECK_MS, Math.min(keptMs, earliestDeathMs(state) + keptMs - turn.now.wall) + 1);
}
