/**
 * The locks of transactions, which a group's leader keeps in memory: the holders, and the queue of waiters.
 *
 * They only reduce contention. Reads are validated when a transaction commits, so a lost lock costs only an abort. Overlapping
 * locks of different transactions exclude each other unless both are shared. A transaction that finds a lock taken keeps a place
 * in the queue for as long as its request waits or is repeated, and later transactions do not overtake it. The exception is a transaction
 * that holds a lock for which the queued transaction waits: otherwise the two would deadlock.
 *
 * The table is pure. A request costs O(log n) for each lock that it asks for, and for each overlapping entry. Expired entries are
 * dropped along the way.
 */

import { mapForEach, mapGet } from '../../collections/ordered-map.js';
import { monotonicMs, type MonotonicMs } from '../../machine/units.js';
import { type LockNeed, type TransactionId } from '../../operations/transaction-command.js';
import {
  forEachMeeting,
  hold,
  intervalOf,
  intervalOfKey,
  isShared,
  lineUp,
  lockName,
  nameOf,
  withRenewedPlace,
  withoutRequests,
  type Claim,
  withoutLock,
  withoutOver,
  withoutPlace,
  type HeldLock,
  type KeyInterval,
  type LockTable,
  type Need,
  type Place,
} from '../lock-table.js';

export type Acquired =
  | { readonly type: 'Locked'; readonly table: LockTable }
  /** Another transaction holds one of the locks, or is ahead in the queue. */
  | { readonly type: 'Taken'; readonly table: LockTable; readonly by: TransactionId; readonly need: LockNeed }
  | { readonly type: 'Full'; readonly table: LockTable };

export interface Wanted {
  readonly transaction: TransactionId;
  readonly needs: readonly LockNeed[];
  readonly leaseMs: number;
  readonly once?: true;
  readonly yields?: true;
}

/** Grants a transaction all the locks that it needs. Otherwise queues it, unless it asks only once. */
export function acquireLocks(
  before: LockTable,
  { transaction, needs, leaseMs, once, yields }: Wanted,
  now: MonotonicMs,
  maxLocks: number,
): Acquired {
  const table = withoutOver(before, now);
  const wanted = wantedOf(needs);
  const name = placeName(transaction, wanted);
  const place = mapGet(table.places, name);
  const obstacle = obstacleTo(table, transaction, wanted, place?.number ?? table.next, now);
  if (obstacle !== undefined) {
    const inTheWay = { by: obstacle.by, need: obstacle.of.need };
    if (place !== undefined)
      return { type: 'Taken', table: withRenewedPlace(table, place, now), ...inTheWay };
    if (once === true) return { type: 'Taken', table, ...inTheWay };
    if (table.size + needs.length > maxLocks) return { type: 'Full', table };
    return { type: 'Taken', table: lineUp(table, name, transaction, wanted, now), ...inTheWay };
  }
  const isNew = needs.filter((need) => mapGet(table.locks, lockName(transaction, need)) === undefined);
  if (table.size + isNew.length > maxLocks) return { type: 'Full', table };
  let next = place === undefined ? table : withoutPlace(table, place);
  const endsAt = monotonicMs(now + leaseMs);
  for (const { need, interval, shared } of wanted) {
    next = hold(next, transaction, need, interval, shared, endsAt, yields);
  }
  return { type: 'Locked', table: next };
}

function wantedOf(needs: readonly LockNeed[]): readonly Need[] {
  return needs.map((need) => ({ need, interval: intervalOf(need), shared: isShared(need) }));
}

/**
 * The mode is part of the queue entry's name. An entry for a shared lock lets other shared requests pass, so it must not be reused
 * for an exclusive request.
 */
function placeName(transaction: TransactionId, wanted: readonly Need[]): string {
  const names = wanted.map(({ need, shared }) => (shared ? `shared ${nameOf(need)}` : nameOf(need)));
  return `${transaction}\0${names.join('\0\0')}`;
}

export function placeFor(table: LockTable, { transaction, needs }: Wanted): Place | undefined {
  return mapGet(table.places, placeName(transaction, wantedOf(needs)));
}

/** The transaction that keeps a waiter from one of its locks; undefined if its turn has come, or if it has no place. */
export function obstacleOf(
  table: LockTable,
  asked: Wanted,
  now: MonotonicMs,
): { readonly by: TransactionId; readonly need: LockNeed } | undefined {
  const place = placeFor(table, asked);
  const found = place && obstacleTo(table, asked.transaction, wantedOf(asked.needs), place.number, now);
  return found && { by: found.by, need: found.of.need };
}

/** A holder of one of the locks, or else a transaction that has arrived earlier and waits for one. */
function obstacleTo<Wish extends Omit<Need, 'need'>>(
  table: LockTable,
  transaction: TransactionId,
  wanted: readonly Wish[],
  arrival: number,
  now: MonotonicMs,
): InTheWay<Wish> | undefined {
  return (
    firstOf(wanted, (one) => holderOf(table, transaction, one, now)) ??
    firstOf(wanted, (one) => aheadOf(table, transaction, arrival, one, now))
  );
}

/** Makes the requests due whose turn has come, now that a lock or a place in this interval has gone. */
export function withTurnsIn(before: LockTable, freed: KeyInterval, now: MonotonicMs): LockTable {
  const coversAll = (one: HeldLock | Claim): boolean => !one.shared && contains(one.interval, freed);
  if (firstHeld(before, freed, coversAll) !== undefined) return before;
  let table = before;
  forEachMeeting(before.line, freed, (claim) => {
    const place = mapGet(table.places, claim.place) as Place;
    if (obstacleTo(before, place.transaction, place.claims, place.number, now) !== undefined) return true;
    table = withoutRequests(table, place, now);
    return !coversAll(claim);
  });
  return table;
}

function contains(outer: KeyInterval, inner: KeyInterval): boolean {
  const endsLater = outer.to === undefined || (inner.to !== undefined && inner.to <= outer.to);
  return outer.from <= inner.from && endsLater && (outer.keySpace ?? inner.keySpace) === inner.keySpace;
}

/** Releases these locks of a transaction. If `needs` is undefined, releases all its locks and queue entries. */
export function releaseLocks(
  before: LockTable,
  transaction: TransactionId,
  needs: readonly LockNeed[] | undefined,
  now: MonotonicMs,
): LockTable {
  let table = withoutOver(before, now);
  if (needs !== undefined) {
    for (const need of needs) {
      const lock = mapGet(table.locks, lockName(transaction, need));
      if (lock !== undefined) table = withoutLock(table, lock);
    }
    return table;
  }
  const start = `${transaction}\0`;
  const locks: HeldLock[] = [];
  const places: Place[] = [];
  mapForEach(table.locks, (name, lock) => name.startsWith(start) && locks.push(lock) > 0, start);
  mapForEach(table.places, (name, place) => name.startsWith(start) && places.push(place) > 0, start);
  for (const lock of locks) table = withoutLock(table, lock);
  for (const place of places) table = withoutPlace(table, place);
  return table;
}

/** The other transaction whose lock forbids a write of that key; undefined for none. */
export function lockAgainstWrite(
  table: LockTable,
  key: string,
  by: TransactionId | undefined,
  now: MonotonicMs,
): HeldLock | undefined {
  return firstHeld(table, intervalOfKey(key), (lock) => lock.transaction !== by && lock.endsAt > now);
}

/** The other transaction that has locked a prefix with keys that are to be read; undefined for none. */
export function lockAgainstRead(
  table: LockTable,
  interval: KeyInterval,
  by: TransactionId | undefined,
  now: MonotonicMs,
): HeldLock | undefined {
  if (table.prefixes === 0) return undefined;
  return firstHeld(
    table,
    interval,
    (lock) => lock.type === 'PrefixLock' && lock.transaction !== by && lock.endsAt > now,
  );
}

interface InTheWay<Wish> {
  readonly by: TransactionId;
  readonly of: Wish;
}

function firstOf<Wish>(
  wanted: readonly Wish[],
  find: (one: Wish) => TransactionId | undefined,
): InTheWay<Wish> | undefined {
  for (const one of wanted) {
    const by = find(one);
    if (by !== undefined) return { by, of: one };
  }
  return undefined;
}

function firstHeld(
  table: LockTable,
  interval: KeyInterval,
  matches: (lock: HeldLock) => boolean,
): HeldLock | undefined {
  let found: HeldLock | undefined;
  forEachMeeting(table.held, interval, (lock) => {
    if (matches(lock)) found = lock;
    return found === undefined;
  });
  return found;
}

function holderOf(
  table: LockTable,
  transaction: TransactionId,
  { interval, shared }: Omit<Need, 'need'>,
  now: MonotonicMs,
): TransactionId | undefined {
  return firstHeld(
    table,
    interval,
    (lock) => lock.transaction !== transaction && lock.endsAt > now && !(shared && lock.shared),
  )?.transaction;
}

/** An earlier transaction that waits for one of these locks, unless it is waiting for this transaction. */
function aheadOf(
  table: LockTable,
  transaction: TransactionId,
  arrival: number,
  { interval, shared }: Omit<Need, 'need'>,
  now: MonotonicMs,
): TransactionId | undefined {
  let found: TransactionId | undefined;
  forEachMeeting(table.line, interval, (claim) => {
    if (claim.transaction === transaction || claim.arrival >= arrival) return true;
    if (shared && claim.shared) return true;
    const place = mapGet(table.places, claim.place);
    if (place === undefined || place.endsAt <= now || waitsFor(table, place, transaction, now)) return true;
    found = claim.transaction;
    return false;
  });
  return found;
}

function waitsFor(
  table: LockTable,
  { claims }: Place,
  transaction: TransactionId,
  now: MonotonicMs,
): boolean {
  return claims.some(
    ({ interval, shared }) =>
      firstHeld(
        table,
        interval,
        (lock) => lock.transaction === transaction && lock.endsAt > now && !(shared && lock.shared),
      ) !== undefined,
  );
}
