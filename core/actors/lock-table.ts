/**
 * The table in which a leader keeps locks, both held and awaited. It is indexed by key, by owner, and by expiry. The rules are in
 * `key-values/transaction-locks.ts` for the locks of transactions, and in `locks/lines.ts` for distributed locks.
 *
 * A waiter has a place in the queue, and the place keeps its request until the lock is free (`waiters.ts`).
 */

import {
  forEachOverlapping,
  intersection,
  intervalAdded,
  intervalOfPrefix,
  intervalRemoved,
  isEmptyInterval,
  successor,
  type Interval,
  type IntervalTree,
} from '../collections/interval-tree.js';
import {
  emptyOrderedMap,
  mapDelete,
  mapForEach,
  mapGet,
  mapSet,
  type OrderedMap,
} from '../collections/ordered-map.js';
import type { Bounded, KeyBound } from '../keys/key-span.js';
import { bucketNamed, keySpaceOf } from '../keys/partition-of-key.js';
import { monotonicMs, type MonotonicMs } from '../machine/units.js';
import type { Execution } from '../messages/execution.js';
import { LINE_MS, type LockNeed, type TransactionId } from '../operations/transaction-command.js';

/** The keys of nested buckets lie within the interval of a bucket, but do not belong to it. */
export interface KeyInterval extends Interval {
  /** The key space of all its keys; undefined for those of any space. */
  readonly keySpace?: string | undefined;
}

export interface LockTable {
  readonly held: IntervalTree<HeldLock>;
  readonly line: IntervalTree<Claim>;
  /** Locks and queue entries are keyed by their transaction and their target. */
  readonly locks: OrderedMap<HeldLock>;
  readonly places: OrderedMap<Place>;
  /** All locks and queue entries, ordered by expiry. */
  readonly byEnd: OrderedMap<HeldLock | Place>;
  /** The next number for a lock, a queue entry or a claim. Numbers are given in the order of arrival. */
  readonly next: number;
  /** The number of held locks plus the number of locks that queue entries wait for. */
  readonly size: number;
  /** The memory of long names, beyond `LOCK_BYTES`. Absent until there is one. */
  readonly longNameBytes?: number;
  /** How many of the locks are of prefixes. */
  readonly prefixes: number;
  /**
   * Set once a yielding lock (a lock that other writers may take over) has been requested. Until then writers need not look for
   * such locks.
   */
  readonly hasYielding?: true;
  /** The number of requests that the places keep, and their memory. Absent until there is one. */
  readonly kept?: { readonly count: number; readonly bytes: number };
  /** The requests that their places keep no longer. The actor answers them in this turn. */
  readonly due?: readonly KeptRequest[] | undefined;
  /** Where a lock or a place has gone while others wait. The actor serves those waiters in this turn. */
  readonly freed?: readonly KeyInterval[] | undefined;
}

/** Locks of ephemeral keys and ephemeral locks have a separate table. */
export interface LockTables {
  readonly persistent?: LockTable;
  readonly ephemeral?: LockTable;
}

export interface HeldLock {
  readonly kind: 'lock';
  readonly name: string;
  readonly number: number;
  readonly transaction: TransactionId;
  readonly type: LockNeed['type'];
  readonly interval: KeyInterval;
  readonly shared: boolean;
  /** Set if other writers may take this lock over instead of waiting for it (`yielding-locks.ts`). */
  readonly yields?: true;
  /** The lock is held until this time, exclusive. */
  readonly endsAt: MonotonicMs;
}

/** A queue entry: the locks that a transaction waits for. It gets all of them or none. */
export interface Place {
  readonly kind: 'place';
  readonly name: string;
  readonly number: number;
  readonly transaction: TransactionId;
  readonly claims: readonly Claim[];
  /** With `requests`: when they are answered at the latest. The place then lasts for `LINE_MS` more. */
  readonly endsAt: MonotonicMs;
  /** Undefined between two requests of the waiter. Otherwise at least one, the oldest first. */
  readonly requests?: readonly KeptRequest[] | undefined;
  /**
   * Only for a waiter for a distributed lock. One that is late with its next request is `away`: it is passed over, but keeps its
   * position for `AWAY_MS`, and is `back` when it asks again.
   */
  readonly presence?: 'here' | 'away' | 'back';
  /** Only for a client that polls for a distributed lock: when it last asked, and whether it had asked before. */
  readonly poll?: { readonly at: MonotonicMs; readonly isRepeated: boolean } | undefined;
}

export interface KeptRequest {
  readonly execution: Execution;
  readonly since: MonotonicMs;
  readonly bytes: number;
}

export interface Claim {
  /** The name and the number of the queue entry (`Place`) that waits for this lock. */
  readonly place: string;
  readonly arrival: number;
  /** Unique among the claims of the table. */
  readonly number: number;
  readonly transaction: TransactionId;
  readonly interval: KeyInterval;
  readonly shared: boolean;
}

export const NO_LOCKS: LockTable = {
  held: undefined,
  line: undefined,
  locks: emptyOrderedMap(),
  places: emptyOrderedMap(),
  byEnd: emptyOrderedMap(),
  next: 1,
  size: 0,
  prefixes: 0,
};

/** The heap of a lock or a claim with a short name, in all indexes. */
export const LOCK_BYTES = 1_000;
const SHORT_NAME = 128;

export function bytesOfLocks(table: LockTable | undefined): number {
  return table === undefined
    ? 0
    : table.size * LOCK_BYTES + (table.longNameBytes ?? 0) + (table.kept?.bytes ?? 0);
}

/** An entry has the bounds of its keys twice: in its name, and in its interval. */
export function bytesOfName(name: string): number {
  return 2 * Math.max(0, name.length - SHORT_NAME);
}

/** The table after an entry of this name has come (1) or gone (-1). */
function withName(table: LockTable, name: string, sign: 1 | -1): LockTable {
  const bytes = bytesOfName(name);
  return bytes === 0 ? table : { ...table, longNameBytes: (table.longNameBytes ?? 0) + sign * bytes };
}

export function intervalOfKey(key: string): KeyInterval {
  return { from: key, to: successor(key), keySpace: keySpaceOf(key) };
}

/** The keys that begin with the prefix, between the bounds. */
export function intervalWithin({
  prefix,
  from,
  to,
}: {
  readonly prefix: string;
  readonly from?: KeyBound | undefined;
  readonly to?: KeyBound | undefined;
}): KeyInterval {
  return intersection(intervalOfPrefix(prefix), {
    from: from === undefined ? '' : from.inclusive ? from.key : successor(from.key),
    to: to === undefined ? undefined : to.inclusive ? successor(to.key) : to.key,
  });
}

export function intervalOf(need: LockNeed): KeyInterval {
  if (need.type === 'KeyLock') return intervalOfKey(need.key);
  // A session on a node of release 0.7.0 may lock a plain prefix.
  return need.prefix.endsWith('/') ? intervalOfBucket(need) : intervalWithin(need);
}

/** The keys of the bucket that the prefix names, between the bounds. */
export function intervalOfBucket(bounded: Bounded): KeyInterval {
  return { ...intervalWithin(bounded), keySpace: bucketNamed(bounded.prefix) };
}

/** Calls `visit` for the locks or claims that share a key with the interval, until it returns false. */
export function forEachMeeting<Item extends HeldLock | Claim>(
  tree: IntervalTree<Item>,
  interval: KeyInterval,
  visit: (item: Item) => boolean,
): void {
  const { keySpace } = interval;
  forEachOverlapping(tree, interval, (item) => {
    const other = item.interval.keySpace;
    return (keySpace !== undefined && other !== undefined && keySpace !== other) || visit(item);
  });
}

export function isShared(need: LockNeed): boolean {
  return need.type === 'RangeLock' && need.mode === 'shared';
}

/** The name of a lock's target, regardless of its mode. */
export function nameOf(need: LockNeed): string {
  const { from, to } = intervalOf(need);
  return `${need.type} ${from.length} ${from}${to === undefined ? '' : ` ${to}`}`;
}

export function lockName(transaction: TransactionId, need: LockNeed): string {
  return `${transaction}\0${nameOf(need)}`;
}

export interface Need {
  readonly need: LockNeed;
  readonly interval: KeyInterval;
  readonly shared: boolean;
}

export function lineUp(
  table: LockTable,
  name: string,
  transaction: TransactionId,
  needs: readonly Need[],
  now: MonotonicMs,
): LockTable {
  const arrival = table.next;
  const claims = needs.map(({ interval, shared }, i): Claim => {
    return { place: name, arrival, number: arrival + 1 + i, transaction, interval, shared };
  });
  const endsAt = monotonicMs(now + LINE_MS);
  const place: Place = { kind: 'place', name, number: arrival, transaction, claims, endsAt };
  let { line } = table;
  for (const claim of claims) line = intervalAdded(line, claim.interval, claim.number, claim);
  return {
    ...withName(table, name, 1),
    line,
    places: mapSet(table.places, name, place),
    byEnd: withEnd(table.byEnd, undefined, place),
    next: arrival + 1 + claims.length,
    size: table.size + claims.length,
  };
}

/**
 * Grants a new lock, or extends the existing lock. It is exclusive if the old or the new request is. It is yielding (other
 * writers may take it over) only if both requests are.
 */
export function hold(
  table: LockTable,
  transaction: TransactionId,
  need: LockNeed,
  interval: KeyInterval,
  shared: boolean,
  endsAt: MonotonicMs,
  yields?: true,
): LockTable {
  if (isEmptyInterval(interval)) return table;
  const name = lockName(transaction, need);
  const old = mapGet(table.locks, name);
  const number = old?.number ?? table.next;
  const lock: HeldLock = {
    kind: 'lock',
    name,
    number,
    transaction,
    type: need.type,
    interval,
    shared: shared && old?.shared !== false,
    endsAt: old === undefined || old.endsAt < endsAt ? endsAt : old.endsAt,
    ...(yields && (old === undefined || old.yields) && { yields }),
  };
  const others = old === undefined ? table.held : intervalRemoved(table.held, interval.from, number);
  const held = intervalAdded(others, interval, number, lock);
  const locks = mapSet(table.locks, name, lock);
  const byEnd = withEnd(table.byEnd, old, lock);
  if (old !== undefined) return { ...table, held, locks, byEnd };
  return {
    ...withName(table, name, 1),
    held,
    locks,
    byEnd,
    next: number + 1,
    size: table.size + 1,
    prefixes: table.prefixes + (need.type === 'PrefixLock' ? 1 : 0),
  };
}

export function withoutLock(table: LockTable, lock: HeldLock): LockTable {
  const { name, number, interval, type } = lock;
  return {
    ...withFreed(withName(table, name, -1), [lock]),
    held: intervalRemoved(table.held, interval.from, number),
    locks: mapDelete(table.locks, name),
    byEnd: mapDelete(table.byEnd, endOf(lock)),
    size: table.size - 1,
    prefixes: table.prefixes - (type === 'PrefixLock' ? 1 : 0),
  };
}

export function withoutPlace(table: LockTable, place: Place): LockTable {
  const { name, claims } = place;
  let { line } = table;
  for (const claim of claims) line = intervalRemoved(line, claim.interval.from, claim.number);
  const rest = {
    ...withName(withDue(table, place), name, -1),
    line,
    places: mapDelete(table.places, name),
    byEnd: mapDelete(table.byEnd, endOf(place)),
    size: table.size - claims.length,
  };
  return withFreed(rest, claims);
}

function withFreed(table: LockTable, gone: readonly (HeldLock | Claim)[]): LockTable {
  if (table.line === undefined) return table;
  let { freed } = table;
  for (const { interval } of gone)
    forEachMeeting(table.line, interval, () => {
      freed = [...(freed ?? []), interval];
      return false;
    });
  return freed === table.freed ? table : { ...table, freed };
}

/** Changes a place, which keeps its position in the queue. */
export function withPlace(
  table: LockTable,
  place: Place,
  change: Partial<Pick<Place, 'endsAt' | 'requests' | 'presence' | 'poll'>>,
): LockTable {
  const changed = { ...place, ...change };
  return {
    ...table,
    places: mapSet(table.places, place.name, changed),
    byEnd: withEnd(table.byEnd, place, changed),
  };
}

/** Lets a place last for `LINE_MS` from now. One that keeps a request needs no renewal. */
export function withRenewedPlace(table: LockTable, place: Place, now: MonotonicMs): LockTable {
  return place.requests === undefined
    ? withPlace(table, place, { endsAt: monotonicMs(now + LINE_MS) })
    : table;
}

/** Lets a place keep a request until that time at the latest. */
export function withRequest(
  table: LockTable,
  place: Place,
  request: KeptRequest,
  until: MonotonicMs,
): LockTable {
  const { count = 0, bytes = 0 } = table.kept ?? {};
  const endsAt = place.requests === undefined || until < place.endsAt ? until : place.endsAt;
  return {
    ...withPlace(table, place, { endsAt, requests: [...(place.requests ?? []), request] }),
    kept: { count: count + 1, bytes: bytes + request.bytes },
  };
}

/** Makes the requests of a place due. The place stays for the waiter's next request. */
export function withoutRequests(table: LockTable, place: Place, now: MonotonicMs): LockTable {
  if (place.requests === undefined) return table;
  return withPlace(withDue(table, place), place, { endsAt: monotonicMs(now + LINE_MS), requests: undefined });
}

function withDue(table: LockTable, { requests }: Place): LockTable {
  if (requests === undefined || table.kept === undefined) return table;
  const count = table.kept.count - requests.length;
  const bytes = requests.reduce((left, request) => left - request.bytes, table.kept.bytes);
  return { ...table, kept: { count, bytes }, due: [...(table.due ?? []), ...requests] };
}

/** Numbers are padded to this width, so that they sort correctly as text. */
const DIGITS = 16;

function endOf({ endsAt, number }: HeldLock | Place): string {
  return `${String(Math.ceil(endsAt)).padStart(DIGITS, '0')}${number}`;
}

function withEnd<T extends HeldLock | Place>(
  byEnd: LockTable['byEnd'],
  old: T | undefined,
  changed: T,
): LockTable['byEnd'] {
  const others = old === undefined ? byEnd : mapDelete(byEnd, endOf(old));
  return mapSet(others, endOf(changed), changed);
}

/** When the first lock, place or request of the table ends; undefined if it is empty. */
export function firstEnd({ byEnd }: LockTable): MonotonicMs | undefined {
  let first: MonotonicMs | undefined;
  mapForEach(byEnd, (_end, { endsAt }) => {
    first = endsAt;
    return false;
  });
  return first;
}

/** The table without expired locks and queue entries. Requests whose time is over become due. */
export function withoutOver(before: LockTable, now: MonotonicMs): LockTable {
  const over: (HeldLock | Place)[] = [];
  mapForEach(before.byEnd, (_end, one) => one.endsAt <= now && over.push(one) > 0);
  let table = before;
  for (const one of over) {
    if (one.kind === 'lock') table = withoutLock(table, one);
    else if (one.requests !== undefined) table = withoutRequests(table, one, now);
    else if ((one.presence ?? 'away') === 'away') table = withoutPlace(table, one);
    else
      table = withFreed(
        withPlace(table, one, { presence: 'away', endsAt: monotonicMs(now + AWAY_MS) }),
        one.claims,
      );
  }
  return table;
}

/** It outlasts a pause of a client, and the delay of its requests under overload. */
export const AWAY_MS = 10_000;
