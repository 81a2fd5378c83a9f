/**
 * Checks keys with a time to live.
 *
 * Elections and restarts prolong a lease, and clients do not see them. So no rule says how late a key may expire. But they prolong all
 * leases of a partition alike: a key must be gone once a key of the same bucket is gone that was written later, for a longer time.
 * Keys with a time to live must therefore be in buckets that are not divided into ranges.
 */

import { keySpaceOf } from '../../../core/keys/partition-of-key.js';
import { MARK_EVERY_MS } from '../../../core/leases/paged-leases.js';
import { NODE_TUNING } from '../../../core/settings/tuning.js';
import {
  describeOperation,
  isCurrent,
  isPresent,
  precedes,
  type ClientOperation,
  type KeyRead,
  type Violation,
} from './history.js';

export interface LeasePromises {
  /** Whether all clocks stay within the configured drift. Otherwise a lease may end early. */
  readonly keepsToDrift: boolean;
  /**
   * The keys that may have ended by their date, and how early the errors of a majority of the clocks allow that. If absent, the clocks
   * are right, and any key may have ended so that has lived long enough.
   */
  readonly dates?: { readonly ended: ReadonlySet<string>; readonly earlyMs: number };
}

interface Lease {
  readonly key: string;
  readonly timeToLiveMs: number;
  readonly isExtension: boolean;
  readonly writer: ClientOperation;
  readonly reads: { readonly reader: ClientOperation; readonly read: KeyRead }[];
}

/** Nodes count whole milliseconds. */
const ROUNDING_MS = 2;

/** A later lease of at least this length ends after one of `timeToLiveMs`, even if a full table of leases delays that one. */
export function outlasting(timeToLiveMs: number): number {
  return Math.ceil(1.02 * timeToLiveMs) + MARK_EVERY_MS + 2 * ROUNDING_MS;
}

export function* expiryViolations(
  history: readonly ClientOperation[],
  { keepsToDrift, dates }: LeasePromises,
): Iterable<Violation> {
  const leases = leasesIn(history);
  const ended = new Map<Lease, ClientOperation>();
  for (const lease of leases) {
    const reader = firstToMiss(lease);
    if (reader !== undefined) ended.set(lease, reader);
  }
  // A key that has ended by its date proves nothing of an earlier one, which may be undated, or dated by another clock.
  const byLease = new Map(
    [...ended].filter(([{ key, writer, timeToLiveMs }, { answeredAt = 0 }]) =>
      dates === undefined
        ? answeredAt - writer.invokedAt < timeToLiveMs + NODE_TUNING.maxClockErrorMs.default
        : !dates.ended.has(key),
    ),
  );
  for (const lease of leases) {
    const { key, timeToLiveMs, writer, isExtension } = lease;
    const what = `${key}, which ${describeOperation(writer)} gave ${timeToLiveMs} ms to live`;
    const missing = ended.get(lease);
    const earlyMs = dates?.ended.has(key) === true ? dates.earlyMs : 0;
    const livedMs = (missing?.answeredAt ?? Infinity) - writer.invokedAt;
    if (missing !== undefined && keepsToDrift && livedMs < timeToLiveMs - ROUNDING_MS - earlyMs)
      yield { property: 'no key expires early', detail: `${describeOperation(missing)} lacks ${what}` };

    for (const { reader, read } of lease.reads) {
      if (!isPresent(read)) continue;
      const detail = `${describeOperation(reader)} shows ${what}`;
      if (writer.outcome === 'aborted' && !isExtension)
        yield { property: 'clients see only what was written', detail: `${detail}, but was aborted` };
      if (missing !== undefined && isCurrent(reader) && precedes(missing, reader)) {
        const before = `after ${describeOperation(missing)} found it expired`;
        yield { property: 'an expired key stays away', detail: `${detail}, ${before}` };
      }
      const reportedMs = (read.expires?.wall ?? 0) - (read.lastModified?.wall ?? Infinity);
      if (reportedMs > timeToLiveMs && !isExtension)
        yield { property: COUNTS_FROM_COMMIT, detail: `${detail}, with ${reportedMs} ms to live` };
      const later = showsExpiries(reader) ? outlasted(lease, reader, byLease) : undefined;
      if (later !== undefined) {
        const before = `although ${later.key} had expired, which got ${later.timeToLiveMs} ms afterwards`;
        yield { property: COUNTS_FROM_COMMIT, detail: `${detail}, ${before}` };
      }
    }
  }
}

const COUNTS_FROM_COMMIT = 'a time to live counts from its commit';

function leasesIn(history: readonly ClientOperation[]): readonly Lease[] {
  const leases = new Map<string, Lease>();
  for (const writer of history)
    for (const { key, timeToLiveMs, isExtension = false } of writer.writes)
      if (timeToLiveMs !== undefined) leases.set(key, { key, timeToLiveMs, isExtension, writer, reads: [] });
  for (const reader of history)
    for (const read of reader.outcome === 'committed' ? reader.reads : [])
      leases.get(read.key)?.reads.push({ reader, read });
  return [...leases.values()];
}

/** The first operation to be answered that proves the key's expiry. */
function firstToMiss({ writer, reads }: Lease): ClientOperation | undefined {
  return reads
    .filter(({ reader, read }) => !isPresent(read) && isCurrent(reader) && precedes(writer, reader))
    .map(({ reader }) => reader)
    .sort((a, b) => (a.answeredAt ?? 0) - (b.answeredAt ?? 0))[0];
}

/** Whether the operation shows no key whose time is over. Followers and later pages show a key until the leader has removed it. */
function showsExpiries({ guarantee, isFromFollower }: ClientOperation): boolean {
  return (guarantee === 'atomic' || guarantee === 'each key') && isFromFollower !== true;
}

/** A lease that must end after this one, and was known to have ended before the reader was called. */
function outlasted(
  { key, timeToLiveMs, writer }: Lease,
  reader: ClientOperation,
  ended: ReadonlyMap<Lease, ClientOperation>,
): Lease | undefined {
  for (const [later, missing] of ended) {
    const endsLater = precedes(writer, later.writer) && later.timeToLiveMs >= outlasting(timeToLiveMs);
    if (endsLater && precedes(missing, reader) && keySpaceOf(later.key) === keySpaceOf(key)) return later;
  }
  return undefined;
}
