/**
 * Which leases a leader keeps in its table, and which stay in their pages (`leases/paged-leases.ts`).
 *
 * Each partition has an equal part of `leaseBytes`, whichever node leads it. So a node always has room to lead them all. Half of a
 * table takes any lease. A quarter is for leases that end soon, and half of that only for those that are over already. The last
 * quarter is for the spans of paged leases. Holds are few, and always in the table.
 */

import { mapGet } from '../collections/ordered-map.js';
import {
  bytesOfLease,
  bytesOfLeases,
  dueAt,
  lastMomentOf,
  withLease,
  withoutLease,
  type ArmedLease,
  type Leases,
} from '../leases/leases.js';
import { appliedBy, NO_PAGED_LEASES, withMark, withPagedLease } from '../leases/paged-leases.js';
import { endOfInherited, type Lead } from '../leases/timing.js';
import { monotonicMs, type LogIndex, type MonotonicMs } from '../machine/units.js';
import type { Contents } from '../partition/contents.js';
import { countPartitions } from '../placement/partition-map.js';
import { dateOf, withDate } from './key-dates.js';
import type { GroupView, Turn } from './turn.js';
import { mapOf } from './views.js';

/** The bytes of one table. A partition has two: for keys, and for locks. */
export function tableBytes(turn: Turn): number {
  return turn.limits.leaseBytes / (2 * partitionCount(turn));
}

/** The data partitions of the cluster, with those that splits have made. */
export function partitionCount(turn: Turn): number {
  if (turn.shared !== undefined) return turn.shared.partitions ?? turn.options.partitions;
  return turn.published.hosting.state === undefined ? turn.options.partitions : countPartitions(mapOf(turn));
}

/**
 * Puts a lease into the table if there is room, and otherwise into a span.
 *
 * @param isNew whether this leader applies the entry that begins the lease now.
 */
export function withKeptLease(
  turn: Turn,
  leases: Leases,
  contents: Contents,
  given: ArmedLease,
  isNew: boolean,
): Leases {
  const { expirySweepMs } = turn.options;
  const { space, name, armedAt } = given;
  const entry = space === 'key' ? mapGet(contents.keys, name) : undefined;
  const lease = entry === undefined ? given : withDate(turn, given, dateOf(turn, entry));
  const endsAt = dueAt(lease);
  const now = turn.now.monotonic;
  const room = tableBytes(turn);
  const others = withoutLease(leases, space, name);
  const bytes = bytesOfLeases(others);
  const { soonBytes } = others;
  if (bytes - soonBytes + bytesOfLease(lease) <= room / 2 || space === 'hold')
    return withLease(others, lease);
  if (endsAt <= now + 2 * expirySweepMs && soonBytes < (endsAt < now ? room / 4 : room / 8))
    return withLease(others, { ...lease, isSoon: true });
  const known = others.paged ?? NO_PAGED_LEASES;
  const { root } = space === 'key' ? contents.keys : contents.locks;
  return {
    ...others,
    paged: withPagedLease(isNew ? withMark(known, armedAt, now) : known, root, { name, endsAt }, room / 4),
    newest: Math.max(leases.newest, armedAt),
    lastEnd: Math.max(leases.lastEnd, lease.endsAt),
  };
}

/** When the first span is to be read again; undefined if there is none, or the table has no room for its leases. */
export function nextSpanAt(turn: Turn, { paged, soonBytes }: Leases): MonotonicMs | undefined {
  if (paged?.nextEnd === undefined) return undefined;
  const room = tableBytes(turn);
  if (soonBytes >= room / 4) return undefined;
  return monotonicMs(soonBytes < room / 8 ? paged.nextEnd - turn.options.expirySweepMs : paged.nextEnd + 1);
}

/** Whether paged leases may wait for room in the table. Each lease must then be swept as soon as it ends. */
export function isCrowded(turn: Turn, { paged, soonBytes }: Leases): boolean {
  return paged !== undefined && soonBytes >= tableBytes(turn) / 8;
}

/** The last millisecond of a lease that is not in the table; undefined if this leader has not seen the entry that began it yet. */
export function endOfUnlisted(
  { options }: Turn,
  { raft }: GroupView,
  lead: Lead,
  { paged }: Leases,
  lease: { readonly armedAt: LogIndex; readonly expiresMs: number },
): MonotonicMs | undefined {
  if (lease.armedAt < raft.termStart) return endOfInherited(lead, lease, options.maxClockDriftPercent);
  const start = paged && appliedBy(paged, lease.armedAt);
  return start === undefined ? undefined : lastMomentOf(start, lease.expiresMs, options.maxClockDriftPercent);
}
