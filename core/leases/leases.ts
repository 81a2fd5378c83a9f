/**
 * Leases: when keys, locks and holds expire, by the monotonic clock of a leader.
 *
 * The replicated state has the length of a lease and the entry that armed it. A leader adds the time at which the lease ends, as
 * far as it can know (`timing.ts`). It keeps the leases sorted by their ends, so the cost of finding the expired ones is
 * proportional to their number.
 */

import {
  emptyOrderedMap,
  mapDelete,
  mapForEach,
  mapGet,
  mapSet,
  type OrderedMap,
} from '../collections/ordered-map.js';
import { monotonicMs, type LogIndex, type MonotonicMs } from '../machine/units.js';
import type { Expiry } from '../operations/command.js';
import type { Contents } from '../partition/contents.js';
import { liveHolds } from '../partition/mvcc/holds.js';
import type { PagedLeases } from './paged-leases.js';

export interface Leases {
  /** All running leases. The map key is the kind (`key`, `lock` or `hold`) followed by the name. */
  readonly armed: OrderedMap<ArmedLease>;
  /** The leases in the order in which they are to be swept, without those whose expiry is proposed. */
  readonly byEnd: OrderedMap<ArmedLease>;
  /** The first lease in `byEnd` is due after this time; undefined for none. */
  readonly nextEnd: MonotonicMs | undefined;
  /** The number of leases that have a `retryAt`. */
  readonly postponed: number;
  /** Upper bounds over all leases: `newest` of the log index that started them, `lastEnd` of their end time. Both are 0 without leases. */
  readonly newest: number;
  readonly lastEnd: number;
  /** What long names add to the memory of `armed` and `byEnd`. */
  readonly longNameBytes: number;
  /** The memory of the leases with `isSoon`. */
  readonly soonBytes: number;
  /** The leases for which the table has no room. */
  readonly paged: PagedLeases | undefined;
}

export interface ArmedLease extends Omit<Expiry, 'agoMs'> {
  /** The last millisecond of the lease. */
  readonly endsAt: MonotonicMs;
  /** For a key whose date is expected before `endsAt`: that wall time, and when it is expected (`actors/key-dates.ts`). @internal */
  readonly date?: { readonly wallMs: number; readonly dueAt: MonotonicMs };
  /** Set if the lease has ended, but its expiry could not be applied. It is swept again after this time. */
  readonly retryAt?: MonotonicMs;
  /** Set if the table has room for it only because it ends soon. */
  readonly isSoon?: true;
}

export const NO_LEASES: Leases = {
  armed: emptyOrderedMap(),
  byEnd: emptyOrderedMap(),
  nextEnd: undefined,
  postponed: 0,
  newest: 0,
  lastEnd: 0,
  longNameBytes: 0,
  soonBytes: 0,
  paged: undefined,
};

/** The memory of a lease whose name has up to `SHORT_NAME` characters. */
const LEASE_BYTES = 400;
const SHORT_NAME = 32;

/** The name is in the lease, and in the keys of both maps. */
export function bytesOfLease({ name }: ArmedLease): number {
  return LEASE_BYTES + 3 * Math.max(0, name.length - SHORT_NAME);
}

/** The estimated memory of `armed` and `byEnd`. */
export function bytesOfLeases({ armed, longNameBytes }: Leases): number {
  return armed.size * LEASE_BYTES + longNameBytes;
}

export type Space = Expiry['space'];

/**
 * The last millisecond, by a leader's clock, of a lease that began at `start`. The clocks of the leader and of the holder run between 1 - d
 * and 1 + d times as fast as time does: when the slower of two such clocks has counted to `expiresMs`, the quicker one has counted to no
 * more than `expiresMs` (1 + d) / (1 - d).
 */
export function lastMomentOf(start: MonotonicMs, expiresMs: number, driftPercent: number): MonotonicMs {
  return monotonicMs(start + Math.ceil((expiresMs * (100 + driftPercent)) / (100 - driftPercent)));
}

/** The running lease of the key, lock or hold with this name; undefined if it has no lease, or its expiry is applied. */
export function leaseIn(
  contents: Contents,
  space: Space,
  name: string,
): { readonly armedAt: LogIndex; readonly expiresMs: number } | undefined {
  if (space === 'lock') {
    const lock = mapGet(contents.locks, name);
    return lock === undefined || lock.owner === null || lock.lapsed ? undefined : lock;
  }
  if (space === 'hold') return mapGet(liveHolds(contents), name);
  const key = mapGet(contents.keys, name);
  if (key === undefined || key.expiresMs === 0 || key.deleted) return undefined;
  return key.lapsedAt.node === 0 ? key : undefined;
}

export function armedLease(leases: Leases, space: Space, name: string): ArmedLease | undefined {
  return leases.armed.size === 0 ? undefined : mapGet(leases.armed, space + name);
}

export function withLease(leases: Leases, lease: ArmedLease): Leases {
  const others = withoutLease(leases, lease.space, lease.name);
  const { armed, byEnd, nextEnd, postponed, newest, lastEnd } = others;
  const bytes = bytesOfLease(lease);
  return {
    armed: mapSet(armed, lease.space + lease.name, lease),
    byEnd: mapSet(byEnd, endKey(lease), lease),
    nextEnd: nextEnd !== undefined && nextEnd < dueAt(lease) ? nextEnd : dueAt(lease),
    postponed: lease.retryAt === undefined ? postponed : postponed + 1,
    newest: Math.max(newest, lease.armedAt),
    lastEnd: Math.max(lastEnd, lease.endsAt),
    longNameBytes: others.longNameBytes + bytes - LEASE_BYTES,
    soonBytes: others.soonBytes + (lease.isSoon ? bytes : 0),
    paged: others.paged,
  };
}

export function withoutLease(leases: Leases, space: Space, name: string): Leases {
  const known = armedLease(leases, space, name);
  if (known === undefined) return leases;
  if (leases.armed.size === 1 && leases.paged === undefined) return NO_LEASES;
  const { nextEnd, postponed, newest, lastEnd } = leases;
  const byEnd = mapDelete(leases.byEnd, endKey(known));
  const bytes = bytesOfLease(known);
  return {
    armed: mapDelete(leases.armed, space + name),
    byEnd,
    nextEnd: nextEnd === dueAt(known) ? earliestIn(byEnd) : nextEnd,
    postponed: known.retryAt === undefined ? postponed : postponed - 1,
    newest,
    lastEnd,
    longNameBytes: leases.longNameBytes - (bytes - LEASE_BYTES),
    soonBytes: leases.soonBytes - (known.isSoon ? bytes : 0),
    paged: leases.paged,
  };
}

/**
 * Schedules another attempt at `retryAt` for a lease whose expiry could not be proposed or applied. Does nothing if the lease was
 * renewed since.
 */
export function withRetry(leases: Leases, { space, name, armedAt }: Expiry, retryAt: MonotonicMs): Leases {
  const known = armedLease(leases, space, name);
  return known?.armedAt === armedAt ? withLease(leases, { ...known, retryAt }) : leases;
}

/** The first leases that are due: as many as one command ends. */
export function endedLeases(
  { byEnd }: Leases,
  now: MonotonicMs,
  limits: { readonly leasesEndedAtOnce: number; readonly endedNameBytes: number },
): readonly ArmedLease[] {
  const ended: ArmedLease[] = [];
  let length = 0;
  mapForEach(byEnd, (_key, lease) => {
    if (dueAt(lease) >= now || ended.length === limits.leasesEndedAtOnce || length >= limits.endedNameBytes)
      return false;
    ended.push(lease);
    length += lease.name.length;
    return true;
  });
  return ended;
}

/**
 * Takes leases whose expiry was just proposed out of `byEnd`, so that it is not proposed twice. They stay in `armed` until the
 * expiry is applied.
 */
export function withEnding(leases: Leases, ending: readonly ArmedLease[]): Leases {
  const byEnd = ending.reduce((left, lease) => mapDelete(left, endKey(lease)), leases.byEnd);
  return { ...leases, byEnd, nextEnd: earliestIn(byEnd) };
}

/** Whether a lease is due to be swept. */
export function isAnyDue({ nextEnd }: Pick<Leases, 'nextEnd'>, now: MonotonicMs): boolean {
  return nextEnd !== undefined && now > nextEnd;
}

/** Whether an expiry is proposed and not yet applied. */
export function isAnyEnding({ armed, byEnd }: Leases): boolean {
  return armed.size > byEnd.size;
}

/** Whether any lease may have ended. */
export function isAnyOver(leases: Leases, now: MonotonicMs): boolean {
  return (
    isAnyDue(leases, now) ||
    isAnyEnding(leases) ||
    leases.postponed > 0 ||
    (leases.paged !== undefined && isAnyDue(leases.paged, now))
  );
}

export function dueAt(lease: ArmedLease): MonotonicMs {
  return lease.retryAt ?? lease.date?.dueAt ?? lease.endsAt;
}

function earliestIn(byEnd: OrderedMap<ArmedLease>): MonotonicMs | undefined {
  let earliest: MonotonicMs | undefined;
  if (byEnd.size === 0) return earliest;
  mapForEach(byEnd, (_key, lease) => {
    earliest = dueAt(lease);
    return false;
  });
  return earliest;
}

/** Numbers are padded to this width, so that they sort correctly as text. */
const DIGITS = 16;

function endKey(lease: ArmedLease): string {
  return `${String(dueAt(lease)).padStart(DIGITS, '0')}${lease.space}${lease.name}`;
}
