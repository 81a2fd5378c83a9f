/**
 * Lets the scripts of this node take turns on a key. A script _claims_ the keys that it may write, from its commit until its result.
 * Another script with one of those keys waits here, and then runs on what the first has written (`guessing.ts`).
 *
 * Only speed depends on this, because every commit is validated. A waiting script claims nothing, so it holds up no script on its
 * other keys. The oldest waiter of a key goes first.
 */

import { addDeadline, dropEarliest, type DeadlineHeap } from '../../collections/deadlines.js';
import { mapDelete, mapGet, mapSet } from '../../collections/ordered-map.js';
import { radixGet } from '../../collections/radix-array.js';
import type { MonotonicMs } from '../../machine/units.js';
import { send, type Turn } from '../turn.js';
import { saveRun, withStage, type Claim, type ScriptRun, type Scripts } from './state.js';

const UNCONTENDED: Claim = { waiters: undefined };

/** The first of these keys that a script has claimed; undefined if all are free. */
export function claimedKey({ claims }: Scripts, keys: readonly string[]): string | undefined {
  if (claims.size === 0) return undefined;
  for (const key of keys) if (mapGet(claims, key) !== undefined) return key;
  return undefined;
}

/** Claims keys that are free. */
export function claim(own: Scripts, keys: readonly string[]): void {
  for (const key of keys) own.claims = mapSet(own.claims, key, UNCONTENDED);
}

/** Lets a script wait for a claimed key. The heap is ordered by the numbers of the scripts, which is the order of their arrival. */
export function enqueue(own: Scripts, key: string, number: number): void {
  const { waiters } = mapGet(own.claims, key) as Claim;
  own.claims = mapSet(own.claims, key, { waiters: addDeadline(waiters, number as MonotonicMs, number) });
}

/** Removes the scripts that have timed out from the queues of these keys. They are the oldest. */
export function dropGone(own: Scripts, keys: readonly string[]): void {
  for (const key of keys) {
    const known = mapGet(own.claims, key);
    let waiters = known?.waiters;
    while (waiters !== undefined && queuedRun(own, waiters.id) === undefined) waiters = dropEarliest(waiters);
    if (waiters !== known?.waiters) own.claims = mapSet(own.claims, key, { waiters });
  }
}

function queuedRun(own: Scripts, number: number): ScriptRun | undefined {
  const run = radixGet(own.runs, number);
  return run?.sessionless?.type === 'Queued' ? run : undefined;
}

/**
 * Releases the keys of a script, and passes each on to the oldest waiter whose other keys are free too.
 *
 * @param toAll true if the script has written nothing. Then the waiters probably write nothing either, and all run at once.
 */
export function release(
  turn: Turn,
  own: Scripts,
  { claimed: keys = [], isContended = false }: ScriptRun,
  toAll: boolean = false,
): void {
  const queues = keys.map((key) => mapGet(own.claims, key)?.waiters);
  for (const key of keys) own.claims = mapDelete(own.claims, key);
  for (let place = 0; place < keys.length; place += 1)
    if (queues[place] !== undefined)
      passOn(turn, own, keys[place] as string, queues[place], { toAll, isContended });
}

function passOn(
  turn: Turn,
  own: Scripts,
  key: string,
  queue: DeadlineHeap | undefined,
  { toAll, isContended }: { readonly toAll: boolean; readonly isContended: boolean },
): void {
  let waiters = queue;
  for (; waiters !== undefined && mapGet(own.claims, key) === undefined; waiters = dropEarliest(waiters)) {
    const { id: number } = waiters;
    const run = queuedRun(own, number);
    if (run?.sessionless?.type !== 'Queued') continue;
    const { keys } = run.sessionless;
    const taken = claimedKey(own, keys);
    if (taken !== undefined) {
      enqueue(own, taken, number);
      continue;
    }
    if (!toAll) claim(own, keys);
    saveRun(own, number, withStage(run, { type: 'Woken', isContended }, toAll ? undefined : keys));
    send(turn, { to: 'scripts', type: 'KeysFree', run: number });
  }
  if (waiters !== undefined) own.claims = mapSet(own.claims, key, { waiters: merged(own, key, waiters) });
}

function merged(own: Scripts, key: string, waiters: DeadlineHeap): DeadlineHeap {
  let all = waiters;
  for (let other = mapGet(own.claims, key)?.waiters; other !== undefined; other = dropEarliest(other))
    all = addDeadline(all, other.at, other.id);
  return all;
}
