/**
 * Calls that have lost a race of a workflow. The run's clean-up waits for their end, so the host aborts their attempts. An abort
 * does not take back a request that is under way. So the call ends only some time after its attempt has failed.
 */

import { emptyOrderedMap, mapGet, mapSet } from '../../collections/ordered-map.js';
import { LOST, type Outgoing } from '../../entities/record.js';
import { optionsOfEffect } from '../../machine/retries.js';
import type { Turn } from '../turn.js';
import type { EffectAttempt, Progress } from './courier-state.js';
import { enter, progressOf, storeProgress } from './progress.js';
import { changeCourier, courierOf, ledPartition, type Entities, type EntityPlace } from './state.js';
import { wakeAt } from './timers.js';

const AFTER_ABORT_MS = 2_000;
const STUCK_AFTER_MS = 10_000;
const GOES_ON =
  'the call has lost a race, but its attempt may still run: it ignores its `signal`, or an earlier leader began it. ' +
  "A clean-up waits for it up to the effect's `timeoutMs`. To wait less, give the effect `stopMs`, or drop this call";

export function isAwaitedLoser({ deadline, next, result }: Outgoing): boolean {
  return deadline === LOST && next !== null && result === undefined;
}

/** Aborts the running attempt. Without `stopMs` it counts as running until the host reports its end. */
export function abortLoser(turn: Turn, own: Entities, place: EntityPlace, progress: Progress): void {
  const { id, to } = progress.item;
  const { stopMs } = optionsOfEffect(turn.options.entities?.effects, to);
  if (stopMs !== undefined) return endLoser(turn, own, place, progress, stopMs);
  storeProgress(own, place, progress);
  const { attempts, aborted = emptyOrderedMap<EffectAttempt>() } = courierOf(own, place.group);
  changeCourier(own, place.group, { aborted: mapSet(aborted, id, mapGet(attempts, id) as EffectAttempt) });
}

/** Gives a running call up after this time, or at the timeout of its attempt. */
export function endLoser(
  { now }: Turn,
  own: Entities,
  place: EntityPlace,
  progress: Progress,
  ms: number = AFTER_ABORT_MS,
): void {
  const { group, key } = place;
  const timeoutAt = mapGet(ledPartition(own, group).wakeUps, progress.wakeUp ?? '')?.at ?? now.monotonic;
  const wakeUp = wakeAt(own, group, Math.min(now.monotonic + ms, timeoutAt), {
    type: 'Outgoing',
    key,
    id: progress.item.id,
  });
  enter(own, place, progress, { phase: 'waiting', wakeUp });
}

export function watchLoser(
  { now, options }: Turn,
  own: Entities,
  { group, key }: EntityPlace,
  item: Outgoing,
): void {
  if (isAwaitedLoser(item) && optionsOfEffect(options.entities?.effects, item.to).stopMs === undefined)
    wakeAt(own, group, now.monotonic + STUCK_AFTER_MS, { type: 'Loser', key, id: item.id });
}

/** Lists a loser as stuck if it has not ended yet. */
export function markLoser(own: Entities, place: EntityPlace, id: string): void {
  const progress = progressOf(own, place, id);
  if (progress !== undefined && isAwaitedLoser(progress.item))
    storeProgress(own, place, { ...progress, error: GOES_ON });
}
