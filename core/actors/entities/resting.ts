/**
 * A cache of idle entities that have rows (further keys with a workflow's journal or a long outbox). Their next message then need
 * not read and replay the rows again. When the cache is too large, the entities that have been idle longest are evicted.
 */

import {
  emptyOrderedMap,
  mapDelete,
  mapForEach,
  mapGet,
  mapSet,
  type OrderedMap,
} from '../../collections/ordered-map.js';

export interface Resting<Head> {
  /** The cached records, by partition and entity key (`nameOf`). */
  readonly heads: OrderedMap<{ readonly head: Head; readonly order: string; readonly bytes: number }>;
  /** The keys of `heads`, the longest idle first. */
  readonly order: OrderedMap<string>;
  readonly bytes: number;
  readonly added: number;
}

interface Place {
  readonly group: number;
  readonly key: string;
}

export const NOBODY_RESTS: Resting<never> = {
  heads: emptyOrderedMap(),
  order: emptyOrderedMap(),
  bytes: 0,
  added: 0,
};
const DIGITS = 16;

function nameOf({ group, key }: Place): string {
  return `${group}:${key}`;
}

export function withResting<Head>(
  resting: Resting<Head>,
  place: Place,
  head: Head,
  bytes: number,
): Resting<Head> {
  const order = String(resting.added).padStart(DIGITS, '0');
  return {
    heads: mapSet(resting.heads, nameOf(place), { head, order, bytes }),
    order: mapSet(resting.order, order, nameOf(place)),
    bytes: resting.bytes + bytes,
    added: resting.added + 1,
  };
}

/** Evicts the oldest entries above the size limit. The newest stays, whatever its size. */
export function withinBytes<Head>(resting: Resting<Head>, maxBytes: number): Resting<Head> {
  if (resting.bytes <= maxBytes) return resting;
  let next = resting;
  mapForEach(resting.order, (_, name) => {
    if (next.heads.size > 1) next = without(next, name);
    return next.bytes > maxBytes;
  });
  return next;
}

/** Removes and returns the cached record of an entity that becomes active again. */
export function takeResting<Head>(own: { resting: Resting<Head> }, place: Place): Head | undefined {
  const found = own.resting.heads.size === 0 ? undefined : mapGet(own.resting.heads, nameOf(place));
  if (found !== undefined) own.resting = without(own.resting, nameOf(place));
  return found?.head;
}

/** Drops the entities of a partition, because another leader may change them. */
export function withoutPartition<Head>(resting: Resting<Head>, group: number): Resting<Head> {
  const prefix = nameOf({ group, key: '' });
  let next = resting;
  mapForEach(resting.heads, (name) => name.startsWith(prefix) && void (next = without(next, name)), prefix);
  return next;
}

function without<Head>(resting: Resting<Head>, name: string): Resting<Head> {
  const { heads, order, bytes, added } = resting;
  const found = mapGet(heads, name);
  if (found === undefined) return resting;
  return {
    heads: mapDelete(heads, name),
    order: mapDelete(order, found.order),
    bytes: bytes - found.bytes,
    added,
  };
}
