/**
 * The waiters for distributed locks, in one line for each lock (`../waiters.ts`).
 *
 * The line only decides when a request is proposed. The log still decides who gets the lock, and has each refusal too, so a late
 * copy of a request finds its record. The first waiter's request is proposed right behind the release, and they share a round.
 *
 * A client that polls has no request here. From its second attempt on it has a place all the same, and the waiters behind it let the
 * lock lie free until it comes again. A request that does not wait is never refused for the sake of the line.
 */

import { mapGet } from '../../collections/ordered-map.js';
import { mixBytes } from '../../data/digest.js';
import { armedLease } from '../../leases/leases.js';
import { monotonicMs, type MonotonicMs } from '../../machine/units.js';
import type { Execution } from '../../messages/execution.js';
import type { AcquireLockOperation, LockWrite } from '../../operations/lock-command.js';
import { LINE_MS, type TransactionId } from '../../operations/transaction-command.js';
import type { Contents } from '../../partition/contents.js';
import { lockStateFor } from '../../partition/locks.js';
import { missingForOperation } from '../../partition/paging/footprint.js';
import { presentState, type LeaderActor } from '../leader-state.js';
import { hasRoomInTable } from '../lock-room.js';
import {
  forEachMeeting,
  hold,
  intervalOfKey,
  lineUp,
  NO_LOCKS,
  withoutOver,
  withoutPlace,
  withoutRequests,
  withPlace,
  withRenewedPlace,
  type KeptRequest,
  type LockTable,
  type Place,
} from '../lock-table.js';
import type { Turn } from '../turn.js';
import { keepRequest, lockSpaceOf, saveTable, type LockSpace } from '../waiters.js';

/** A lock whose line is meant. */
export type Target = Pick<LockWrite, 'resource' | 'ephemeral'>;

/** No transaction has a place in these tables. */
const NOBODY = '' as TransactionId;

/** A client that asks less often than this is not taken to poll. A lock lies free for a poller for at most 1.5 times as long. */
const LONGEST_POLL_MS = 5_000;
const POLL_JITTER_MS = 200;

export function hasLine({ state }: LeaderActor, target: Target): boolean {
  const table = state?.locks?.[lockSpaceOf(target)];
  return table?.line !== undefined && firstPlace(table, target, () => true) !== undefined;
}

/**
 * Passes an acquisition through the line of its lock. Returns it as it is to be executed now, or undefined if the line keeps it.
 *
 * @param execution undefined for a write in a batch, which cannot be kept.
 */
export function admit(
  turn: Turn,
  own: LeaderActor,
  operation: AcquireLockOperation,
  execution: Execution | undefined,
): AcquireLockOperation | undefined {
  const { waitMs, ...plain } = operation;
  if (waitMs === undefined && !hasLine(own, operation)) return operation;
  const space = lockSpaceOf(operation);
  const name = placeName(operation);
  let table = liveTable(turn, own, space);
  const known = mapGet(table.places, name);
  if (waitMs === undefined) {
    const isPoll = operation.claim === undefined && operation.givesUp !== true;
    if (isPoll) saveTable(own, space, withPoll(turn, table, operation, known));
    else saveTable(own, space, known === undefined ? table : withoutPlace(table, known));
    return operation;
  }
  if (operation.givesUp === true) return plain;
  const lock = stateOfLock(turn, own, operation);
  if (lock === 'own') return plain;
  table =
    known === undefined
      ? withNewPlace(turn, table, operation)
      : withRenewedPlace(table, known, turn.now.monotonic);
  let place = mapGet(table.places, name);
  if (place !== undefined && (place.presence ?? 'away') === 'away') {
    table = withPlace(table, place, { presence: known === undefined ? 'here' : 'back', poll: undefined });
    place = mapGet(table.places, name);
  }
  const isNext = lock === 'free' && (firstInLine(table, operation) ?? place) === place;
  const kept =
    !isNext && place && execution && waitMs > 0
      ? keepRequest(turn, table, place, execution, waitMs)
      : undefined;
  saveTable(own, space, kept ?? table);
  if (kept !== undefined) return undefined;
  return isNext ? plain : { ...plain, givesUp: true };
}

/**
 * Takes the request of the first waiter, if the lock is free for it. The waiter keeps its place until it has the lock.
 *
 * @param isReleased a release of the lock has just been proposed.
 */
export function takeFirst(
  turn: Turn,
  own: LeaderActor,
  target: Target,
  isReleased: boolean,
): Execution<AcquireLockOperation> | undefined {
  const space = lockSpaceOf(target);
  const table = liveTable(turn, own, space);
  const place = firstInLine(table, target);
  const request = place?.requests?.[0];
  if (place === undefined || request === undefined) return undefined;
  const { waitMs: _, ...operation } = request.execution.operation as AcquireLockOperation;
  if (!isReleased && stateOfLock(turn, own, operation) === 'busy') {
    saveTable(own, space, withEndOfLease(turn, own, table, target));
    return undefined;
  }
  const rest = withoutRequests(table, place, turn.now.monotonic);
  saveTable(own, space, { ...rest, due: rest.due?.filter((one) => one !== request) });
  const waitedMs = (operation.waitedMs ?? 0) + leastWaitOf(turn, request);
  return { ...request.execution, operation: waitedMs > 0 ? { ...operation, waitedMs } : operation };
}

/** Ends the place of a waiter that has got the lock, or that releases it. */
export function leave(own: LeaderActor, waiter: LockWrite): void {
  const space = lockSpaceOf(waiter);
  const table = own.state?.locks?.[space];
  const place = table?.line && mapGet(table.places, placeName(waiter));
  if (table !== undefined && place !== undefined) saveTable(own, space, withoutPlace(table, place));
}

/** Takes the requests whose wait is over, and the locks whose first waiter may be able to go on. */
export function takeNews(
  turn: Turn,
  own: LeaderActor,
  space: LockSpace,
): { readonly due: readonly KeptRequest[]; readonly freed: readonly Target[] } | undefined {
  const table = liveTable(turn, own, space);
  const { due, freed } = table;
  if (table === (presentState(own).locks?.[space] ?? NO_LOCKS) && (due ?? freed) === undefined)
    return undefined;
  saveTable(own, space, { ...table, due: undefined, freed: undefined });
  const ofSpace = space === 'ephemeral' ? { ephemeral: true as const } : {};
  return { due: due ?? [], freed: (freed ?? []).map(({ from }) => ({ resource: from, ...ofSpace })) };
}

function liveTable(turn: Turn, own: LeaderActor, space: LockSpace): LockTable {
  return withoutOver(presentState(own).locks?.[space] ?? NO_LOCKS, turn.now.monotonic);
}

/** An owner may be long. Two with one digest only share a place. */
export function placeName({
  resource,
  owner,
  claim = 0,
}: Pick<LockWrite, 'resource' | 'owner' | 'claim'>): string {
  return `${claim} ${mixBytes(0, owner)} ${resource}`;
}

function firstInLine(table: LockTable, target: Target): Place | undefined {
  return firstPlace(table, target, ({ poll, presence }) => poll?.isRepeated !== false && presence !== 'away');
}

function firstPlace(
  table: LockTable,
  { resource }: Target,
  counts: (place: Place) => boolean,
): Place | undefined {
  let first: Place | undefined;
  forEachMeeting(table.line, intervalOfKey(resource), (claim) => {
    const place = mapGet(table.places, claim.place) as Place;
    if (counts(place)) first = place;
    return first === undefined;
  });
  return first;
}

/** The table as it was if it is full. */
function withNewPlace(turn: Turn, table: LockTable, operation: AcquireLockOperation): LockTable {
  if (table.size >= turn.limits.transactionLocks || !hasRoomInTable(turn, table)) return table;
  const key = operation.resource;
  const need = { need: { type: 'KeyLock', key }, interval: intervalOfKey(key), shared: false } as const;
  return lineUp(table, placeName(operation), NOBODY, [need], turn.now.monotonic);
}

/** Notes an attempt of a client that does not wait. Its place lasts until its next attempt is overdue. */
function withPoll(
  turn: Turn,
  before: LockTable,
  operation: AcquireLockOperation,
  known: Place | undefined,
): LockTable {
  if (known !== undefined && known.poll === undefined) return withoutPlace(before, known);
  const at = turn.now.monotonic;
  const table = known === undefined ? withNewPlace(turn, before, operation) : before;
  const place = mapGet(table.places, placeName(operation));
  if (place === undefined) return table;
  const intervalMs = known?.poll && Math.min(at - known.poll.at, LONGEST_POLL_MS);
  const lastsMs = intervalMs === undefined ? LONGEST_POLL_MS : Math.ceil(1.5 * intervalMs);
  const endsAt = monotonicMs(at + lastsMs + POLL_JITTER_MS);
  return withPlace(table, place, { endsAt, poll: { at, isRepeated: known !== undefined } });
}

/** A lock whose lease is over counts as free, because the next request brings the expiry. So does one that is not in memory. */
function stateOfLock(
  turn: Turn,
  own: LeaderActor,
  operation: AcquireLockOperation,
): ReturnType<typeof lockStateFor> {
  if (own.group.partition.clock?.locksFromMs !== undefined) return 'busy';
  if (isOnDisk(own, operation) || turn.now.monotonic > endOfLease(own, operation)) return 'free';
  return lockStateFor(contentsOf(own, operation), operation);
}

export function isOnDisk({ group }: LeaderActor, operation: LockWrite): boolean {
  return operation.ephemeral !== true && missingForOperation(group.partition, operation).length > 0;
}

export function contentsOf(own: LeaderActor, { ephemeral }: Target): Contents {
  return ephemeral === true ? presentState(own).ephemeral.state : own.group.partition;
}

/** Infinity if the leader knows of no lease. */
function endOfLease(own: LeaderActor, { resource, ephemeral }: Target): number {
  const state = presentState(own);
  return (
    armedLease(ephemeral === true ? state.ephemeral.leases : state.leases, 'lock', resource)?.endsAt ??
    Infinity
  );
}

/** Enters a lease that ends soon as a held lock, so that the line is served at its end. A later one is seen by a later request. */
function withEndOfLease(turn: Turn, own: LeaderActor, table: LockTable, target: Target): LockTable {
  const endsAt = (endOfLease(own, target) + 1) as MonotonicMs;
  if (endsAt > turn.now.monotonic + LINE_MS) return table;
  // During the wait after a restore, a lock is busy beyond its lease. A hold that is over would wake the line again at once.
  if (endsAt <= turn.now.monotonic) return table;
  const key = target.resource;
  return hold(table, NOBODY, { type: 'KeyLock', key }, intervalOfKey(key), false, endsAt);
}

/** How long a request has waited by the slowest clock. The last millisecond may only have begun. */
function leastWaitOf(
  { now, options: { maxClockDriftPercent: drift } }: Turn,
  { since }: KeptRequest,
): number {
  return Math.max(0, Math.floor(((now.monotonic - since - 1) * (100 - drift)) / (100 + drift)));
}
