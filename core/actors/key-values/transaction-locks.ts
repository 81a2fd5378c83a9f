/**
 * The locks of transactions, which a group's leader keeps in memory: the holders, and the queue of waiters.
 *
 * They only reduce contention. Reads are validated when a transaction commits, so a lost lock costs only an abort. Overlapping
 * locks of different transactions exclude each other unless both are shared. A transaction that finds a lock taken keeps a place
 * in the queue for as long as it repeats its request, and later transactions do not overtake it. The exception is a transaction
 * that holds a lock for which the queued transaction waits: otherwise the two would deadlock.
 *
 * The table is pure. A request costs O(log n) for each lock that it asks for, and for each overlapping entry. Expired entries are
 * dropped along the way.
 */

import { mapForEach, mapGet, mapSet } from '../../collections/ordered-map.js';
import { monotonicMs, type MonotonicMs } from '../../machine/units.js';
import { LINE_MS, type LockNeed, type TransactionId } from '../../operations/transaction-command.js';
import {
  forEachMeeting,
  hold,
  intervalOf,
  intervalOfKey,
  isShared,
  lineUp,
  lockName,
  nameOf,
  withEnd,
  withoutLock,
  withoutOver,
  withoutPlace,
  type HeldLock,
  type KeyInterval,
  type LockTable,
  type Need,
  type Place,
} from './lock-table.js';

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
  const wanted = needs.map((need) => ({ need, interval: intervalOf(need), shared: isShared(need) }));
  // The mode is part of the queue entry's name. An entry for a shared lock lets other shared requests pass, so it must not be
  // reused for an exclusive request.
  const names = wanted.map(({ need, shared }) => (shared ? `shared ${nameOf(need)}` : nameOf(need)));
  const name = `${transaction}\0${names.join('\0\0')}`;
  const place = mapGet(table.places, name);
  const inTheWay =
    firstOf(wanted, (one) => holderOf(table, transaction, one, now)) ??
    firstOf(wanted, (one) => aheadOf(table, transaction, place?.number ?? table.next, one, now));
  if (inTheWay !== undefined) {
    if (place !== undefined) {
      const kept = { ...place, endsAt: monotonicMs(now + LINE_MS) };
      const byEnd = withEnd(table.byEnd, place, kept);
      return {
        type: 'Taken',
        table: { ...table, places: mapSet(table.places, name, kept), byEnd },
        ...inTheWay,
      };
    }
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

interface InTheWay {
  readonly by: TransactionId;
  /** The target of the lock. */
  readonly need: LockNeed;
}

function firstOf(
  needs: readonly Need[],
  find: (need: Need) => TransactionId | undefined,
): InTheWay | undefined {
  for (const each of needs) {
    const by = find(each);
    if (by !== undefined) return { by, need: each.need };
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
  { interval, shared }: Need,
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
  { interval, shared }: Need,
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
