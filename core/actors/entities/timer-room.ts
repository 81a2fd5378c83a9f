/**
 * Keeps a leader's wake-ups within the partition's part of `timerBytes`, so that a node has room to lead all partitions.
 *
 * Beyond it, the leader forgets the timers of an entity if none of them is due soon. The entity's record still has them. The leader
 * notes only the span of keys, as it does for leases (`leases/paged-leases.ts`). Shortly before a span is due, it loads the entities
 * in it again, as a new leader would.
 */

import { mapGet } from '../../collections/ordered-map.js';
import { NO_PAGED_LEASES, withPagedLease } from '../../leases/paged-leases.js';
import { leadOf } from '../../leases/timing.js';
import { monotonicMs } from '../../machine/units.js';
import { partitionCount } from '../lease-room.js';
import type { Turn } from '../turn.js';
import { groupView } from '../views.js';
import { changePartition, ledPartition, type ArmedTimer, type Entities, type EntityPlace } from './state.js';

/** The heap of a wake-up, with its part of `armed`. */
export const WAKE_UP_BYTES = 700;
/** The part of the share that is for the spans. */
const PART_OF_SPANS = 1 / 4;

/** Puts the entity into a span if there is no room for its running timers. The caller must then cancel their wake-ups. */
export function pageTimers(
  turn: Turn,
  own: Entities,
  { group, key }: EntityPlace,
  running: readonly ArmedTimer[],
): boolean {
  const { wakeUps, paged = NO_PAGED_LEASES } = ledPartition(own, group);
  const room = turn.limits.timerBytes / partitionCount(turn);
  if (running.length === 0 || wakeUps.size * WAKE_UP_BYTES <= room * (1 - PART_OF_SPANS)) return false;
  const view = groupView(turn, group);
  const { expirySweepMs } = turn.options;
  // Without a running lease clock, a forgotten timer would begin again.
  if (leadOf(view)?.origin === undefined) return false;
  // A timer that has fired has no wake-up. One that has failed must stay, so that `entity stuck` finds it.
  const firstAt = running.reduce(
    (at, { wakeUp, error }) => Math.min(at, error === undefined ? (mapGet(wakeUps, wakeUp)?.at ?? 0) : 0),
    Infinity,
  );
  if (firstAt <= turn.now.monotonic + 2 * expirySweepMs) return false;
  const timers = { name: key, endsAt: monotonicMs(firstAt) };
  changePartition(own, group, {
    paged: withPagedLease(paged, view.partition.keys.root, timers, room * PART_OF_SPANS),
  });
  return true;
}
