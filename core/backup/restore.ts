/**
 * Merges the backups of a chain into the partitions of a new cluster, at one time. All backups are sorted alike, so they are read side by
 * side, once.
 *
 * All versions of a transaction have its commit timestamp, so it is restored whole or not at all.
 */

import { compareTimestamps, type Timestamp } from '../clock/hybrid-clock.js';
import { groupId, type NodeId, type Revision } from '../machine/units.js';
import type { KeyVersion, Removed } from '../operations/entries.js';
import { tableOf } from '../partition/dead/removal-times.js';
import { hasRemovedAfter, mergeRemoved, NOTHING_REMOVED } from '../partition/dead/removed.js';
import { withExpiryAt } from '../partition/earlier-expiries.js';
import { NEVER_WRITTEN } from '../partition/key-entry.js';
import { isLive, revisionBefore } from '../partition/mvcc/key-history.js';
import { roomIn } from '../partition/sequence-block.js';
import type { SequenceEntry } from '../partition/sequence-entry.js';
import { withoutLaterExpiry } from './capture.js';
import { leafOf, type Chain } from './catalog.js';
import { endOfMillisecond } from './cut.js';
import { builderOf, endHashed, startHashed, startLayout, writeMeta } from './layout-builder.js';
import { newLayout } from './layout.js';
import { lockWaitFor, type KnownLeases } from './lock-wait.js';
import { furthest, type LaterSequences } from './newest-sequences.js';
import { BackupError } from './outcome.js';
import { addLock, addSequence, addVersion, endKey, type PartitionBuilder } from './partition-builder.js';
import { placeOf, readRecord, startReading, type PartReader } from './parts.js';
import { policiesAt, type RestoredPolicies } from './policy-history.js';
import type { KeyRecord, PolicyVersion } from './records.js';
import { sequenceAt } from './sequence-at.js';
import { skipValues, whyNeedsSkip } from '../partition/sequence-skip.js';
import type { Task } from './task.js';

export interface RestorePlan {
  readonly chain: Chain;
  /** The time to restore to. Commits up to the end of this millisecond are included. */
  readonly timeMs: number;
  readonly voters: readonly NodeId[];
  /** Added to the fencing token of every lock, besides the jump at the first start (`partition/start-floors.ts`). */
  readonly fencingGap?: number | undefined;
  /** How many values each sequence skips at once; absent for none. */
  readonly skip?: number;
  /** Sequences also skip values for their age, at the first start (`partition/sequence-skip.ts`). */
  readonly skipsByTime?: boolean;
  /** How long no lock is granted; absent for the longest lease in the backups (`lock-wait.ts`). */
  readonly lockWaitMs?: number | undefined;
  /**
   * The version to use for a key whose version at the time is unknown: the last known one before, or the first after. If absent,
   * the restore is refused.
   */
  readonly unknownKeys?: UnknownKeys | undefined;
  readonly laterSequences?: LaterSequences | undefined;
  /** The longest lease that later backups know. */
  readonly laterLeaseMs?: number | undefined;
}

export type UnknownKeys = 'older' | 'newer';

export const MAX_LISTED_KEYS = 100_000;

export interface RestoreCounts {
  /** The number of existing keys, and the number of versions of all keys. */
  keys: number;
  versions: number;
  locks: number;
  sequences: number;
  /** The locks that stay held, and how long no lock is granted. */
  heldLocks: number;
  lockWaitMs: number;
  /** The first `MAX_LISTED_KEYS` sequences that the skip has taken to their maximum. */
  exhaustedSequences: string[];
  /**
   * The number of ranges in all registered key spaces, and the number of partitions that they need in addition to the hashed
   * partitions.
   */
  ranges: number;
  splits: number;
  /** The keys whose version at the time is unknown, and the first `MAX_LISTED_KEYS` of them. */
  unknownKeyCount: number;
  unknownKeys: string[];
  /** Keys that were created after one backup and removed before the next may be missing, and cannot be listed. */
  mayLackKeys: boolean;
  /** The prefixes under which such keys may be missing (see `mayLackKeys`). */
  lackingPrefixes: readonly string[];
}

interface Merge {
  readonly plan: RestorePlan;
  readonly at: Timestamp;
  readonly readers: readonly PartReader[];
  /** The index in the chain of the first backup whose time is at or after the restore time. Later backups only add fencing tokens. */
  readonly covering: number;
  readonly counts: RestoreCounts;
  /** For each backup in the chain: its removal floors (what the cluster remembered of the dead entries that it had removed). */
  readonly removed: (Removed | undefined)[];
  /** The longest leases that the backups of the chain know. */
  readonly leases: { longestMs: number; heldMs: number };
}

/** @throws BackupError if the time is outside the period that the chain covers. */
export function checkCoverage(chain: Chain, timeMs: number, describe: (ms: number) => string = String): void {
  const [first, last] = [chain[0].timeMs, leafOf(chain).timeMs];
  if (timeMs >= first && timeMs <= last) return;
  const remedy = timeMs < first ? 'use an older chain' : 'use a newer backup, or take an incremental one now';
  const covered = first === last ? `only ${describe(first)}` : `${describe(first)} to ${describe(last)}`;
  throw new BackupError(
    'TargetOutsideCoverage',
    `the chain covers ${covered}, not ${describe(timeMs)}: ${remedy}`,
  );
}

/** Yields the writes for the storage of every new node, except for its identity. */
export function* restoreChain(plan: RestorePlan): Task<RestoreCounts & RestoredPolicies> {
  const { chain, timeMs, voters } = plan;
  checkCoverage(chain, timeMs);
  const merge: Merge = {
    plan,
    at: endOfMillisecond(timeMs),
    readers: chain.map(startReading),
    covering: chain.findIndex((link) => link.timeMs >= timeMs),
    counts: {
      keys: 0,
      versions: 0,
      locks: 0,
      sequences: 0,
      heldLocks: 0,
      lockWaitMs: 0,
      exhaustedSequences: [],
      ranges: 0,
      splits: 0,
      unknownKeyCount: 0,
      unknownKeys: [],
      mayLackKeys: false,
      lackingPrefixes: [],
    },
    removed: [],
    leases: { longestMs: plan.laterLeaseMs ?? 0, heldMs: 0 },
  };
  const policyVersions: PolicyVersion[] = [];
  for (const [link, reader] of merge.readers.entries()) {
    yield* readRecord(reader);
    const first = reader.record?.type === 'Partition' ? reader.record : undefined;
    merge.removed.push(first?.removed);
    merge.leases.longestMs = Math.max(merge.leases.longestMs, first?.longestLeaseMs ?? 0);
    merge.leases.heldMs = Math.max(merge.leases.heldMs, first?.heldLeaseMs ?? 0);
    if (link <= merge.covering) policyVersions.push(...(first?.policyVersions ?? []));
  }
  const layout = newLayout(chain[0].partitions, chain[merge.covering]?.keySpaces ?? []);
  merge.counts.ranges = [...layout.spaces.values()].flat().length;
  merge.counts.splits = merge.counts.ranges - layout.spaces.size;
  const hasLocks = merge.removed.some((floors) => (floors?.firstToken ?? 0) > 0);
  merge.counts.lockWaitMs = lockWaitOf(plan, { ...merge.leases, hasLocks });
  const cluster = startLayout(layout, merge.at, voters, floorsOf(merge), {
    lockWaitMs: merge.counts.lockWaitMs,
    longestLeaseMs: Math.max(merge.leases.longestMs, plan.lockWaitMs ?? 0),
    skipsByTime: plan.skipsByTime === true,
  });
  for (let group = 1; group <= chain[0].partitions; group += 1) {
    const hashed = startHashed(cluster, groupId(group));
    // Each reader is at this partition's `Partition` record; skip it.
    for (const reader of merge.readers) yield* readRecord(reader);
    for (let links = nextLinks(merge); links.length > 0; links = nextLinks(merge)) {
      const { record } = merge.readers[links[0] as number] as PartReader;
      if (record?.type === 'Key')
        yield* mergeKey(merge, yield* builderOf(hashed, record.name), record.name, links);
      else yield* mergeOther(merge, hashed.home, links);
    }
    yield* endHashed(hashed);
  }
  const retention = policiesAt(policyVersions, timeMs);
  yield* writeMeta(cluster, retention.policies);
  return { ...merge.counts, ...retention };
}

/** @throws BackupError if the operator must give the wait. */
function lockWaitOf(plan: RestorePlan, leases: KnownLeases): number {
  const wait = lockWaitFor(leases, plan.lockWaitMs);
  if (wait.type === 'Undecided') throw new BackupError('NeedsLockWait', wait.reason);
  return wait.waitMs;
}

/**
 * The removal floors of the new cluster, which keep it from reusing revisions and fencing tokens of removed entries.
 *
 * @throws BackupError if a key that lived at the restore time may be in no backup.
 */
function floorsOf(merge: Merge): Removed {
  const { plan, at, covering, removed: all, counts } = merge;
  const { byPrefix: _, ...highest } = all.reduce(mergeRemoved) ?? NOTHING_REMOVED;
  const covered = all.slice(0, covering + 1).reduce(mergeRemoved) ?? NOTHING_REMOVED;
  const { until } = covered;
  const later = tableOf(covered).filter((row) => compareTimestamps(row.until, at) > 0);
  counts.lackingPrefixes = later.map(({ prefix }) => prefix);
  counts.mayLackKeys = compareTimestamps(until, at) > 0;
  if (counts.mayLackKeys && plan.unknownKeys === undefined)
    throw notKnown(
      merge,
      `which keys there were${underPrefixes(counts.lackingPrefixes)} at that time is not known: keys that died until ${until.wall} ms were removed (removeDeadEntriesAfterMs)`,
    );
  const firstToken = highest.firstToken + (plan.fencingGap ?? 0);
  const byPrefix = covered.byPrefix?.map((row) => (later.includes(row) ? { ...row, until: at } : row));
  return {
    ...highest,
    firstToken,
    until: counts.mayLackKeys ? at : until,
    ...(byPrefix && { byPrefix }),
  };
}

/** Text for a message: ` under "a/", "b/"`; empty if the prefixes cover all keys. */
export function underPrefixes(prefixes: readonly string[]): string {
  return prefixes.includes('') ? '' : ` under ${prefixes.map((prefix) => JSON.stringify(prefix)).join(', ')}`;
}

/**
 * The index in the chain of the first backup whose record of a key is to be used. Earlier backups have an older key of the same
 * name, which was removed since.
 */
function firstLinkOf(
  { plan, readers, removed }: Merge,
  records: ReadonlyMap<number, KeyRecord>,
  lastLink: number,
): number {
  for (let link = lastLink; link > 0; link -= 1) {
    const until = removed[link]?.until;
    if (until === undefined) continue;
    const record = records.get(link);
    const namesAll = until.wall > (plan.chain[link - 1]?.timeMs ?? 0);
    if (record === undefined && namesAll) return link;
    const next = readers[link]?.record;
    const isNew = next?.type === 'Version' && revisionBefore(next.version) === NEVER_WRITTEN;
    if (record !== undefined && record.previous === undefined && isNew) return link;
  }
  return 0;
}

/** The backups that have the next key, lock or sequence of the partition, oldest first. */
function nextLinks({ readers }: Merge): readonly number[] {
  let least: string | undefined;
  let links: number[] = [];
  readers.forEach(({ record }, link) => {
    const place = placeOf(record);
    if (place === undefined || (least !== undefined && place > least)) return;
    if (place !== least) links = [];
    least = place;
    links.push(link);
  });
  return links;
}

function* mergeKey(
  merge: Merge,
  builder: PartitionBuilder,
  key: string,
  links: readonly number[],
): Task<void> {
  const { at, counts } = merge;
  /** The newest version so far. It is added to the partition only once it is clear that the cluster kept it in the key's history. */
  let head: KeyVersion | undefined;
  let forgotten: Revision | undefined;
  const records = new Map<number, KeyRecord>();
  for (const link of links) {
    const reader = merge.readers[link] as PartReader;
    records.set(link, reader.record as KeyRecord);
    yield* readRecord(reader);
  }
  const { covering, plan } = merge;
  // The key was removed before the first backup that covers the restore time, but may still have existed at that time.
  const mayHaveLived =
    hasRemovedAfter({ removed: merge.removed[covering] ?? NOTHING_REMOVED }, at, key) &&
    firstLinkOf(merge, records, covering) === covering &&
    (links[0] as number) < covering &&
    !hasVersionBy(merge.readers[covering], records.has(covering), at);
  const lastLink = mayHaveLived && plan.unknownKeys === 'older' ? covering - 1 : covering;
  const firstLink = firstLinkOf(merge, records, lastLink);
  let isUnknown = mayHaveLived;
  for (const [link, record] of records) {
    const reader = merge.readers[link] as PartReader;
    let isOver = link > lastLink || link < firstLink;
    let isKept = head !== undefined && record.previous?.revision === head.revision;
    if (!isOver) forgotten = record.forgotten;
    if (!isOver && isKept && head && record.previous) head = withValueOf(head, record.previous);
    for (; reader.record?.type === 'Version'; yield* readRecord(reader)) {
      const { version } = reader.record;
      if (isOver) continue;
      isOver = compareTimestamps(version.lastModified, at) > 0;
      if (isOver) {
        if (revisionBefore(version) === (head?.revision ?? NEVER_WRITTEN)) continue;
        isUnknown = true;
        if (plan.unknownKeys !== 'newer') continue;
        if (head !== undefined && isKept && compareTimestamps(head.lastModified, at) < 0) yield* add(head);
        head = { ...version, lastModified: at };
        continue;
      }
      if (head !== undefined && !follows(version, head)) throw forked(reader, key);
      if (head !== undefined && isKept) yield* add(head);
      [head, isKept] = [version, true];
    }
  }
  head &&= withoutLaterExpiry(head, at);
  // A backup has each key's expiry as of the backup's time. For an earlier restore time, use the expiry that applied then.
  if (head !== undefined && plan.chain[covering]?.timeMs !== plan.timeMs)
    head = withExpiryAt(head, plan.timeMs);
  const hasLostValue = head?.isStripped === true && isLive(head);
  if (isUnknown || hasLostValue) noteUnknown(merge, key);
  if (head === undefined) return;
  if (hasLostValue) head = { ...head, lapsedAt: at };
  yield* add(head);
  if (!head.deleted && head.lapsedAt.node === 0) counts.keys += 1;
  yield* endKey(builder, key, forgotten);

  function add({ earlierExpiries: _, ...version }: KeyVersion): Task<void> {
    counts.versions += 1;
    return addVersion(builder, key, version);
  }
}

/** Whether the reader is at a version of the present key that is not after the time. */
function hasVersionBy(reader: PartReader | undefined, hasKey: boolean, at: Timestamp): boolean {
  const record = hasKey ? reader?.record : undefined;
  return record?.type === 'Version' && compareTimestamps(record.version.lastModified, at) <= 0;
}

/**
 * Combines two records of the same version: the value from an earlier backup, and the other fields from a later backup, which
 * omits the value.
 */
function withValueOf({ value, isStripped }: KeyVersion, { isStripped: _, ...later }: KeyVersion): KeyVersion {
  return { ...later, value, ...(isStripped && { isStripped }) };
}

function follows(version: KeyVersion, older: KeyVersion): boolean {
  return (
    revisionBefore(version) >= older.revision &&
    compareTimestamps(version.lastModified, older.lastModified) > 0
  );
}

function forked({ manifest: { id } }: PartReader, key: string): BackupError {
  const message = `the key ${JSON.stringify(key)} in ${id} does not continue its earlier versions: the cluster was set back. Use an older backup`;
  return new BackupError('CorruptChain', message);
}

function notKnown({ plan: { chain }, covering }: Merge, what: string): BackupError {
  return new BackupError(
    'ExactCheckpointUnavailable',
    `${what}. Restore the backup before that time, ${chain[covering - 1]?.id}, or the one after it, ${chain[covering]?.id}; ` +
      'or accept such keys with `wavetank restore --unknown-keys older` or `newer`, which lists them',
  );
}

/**
 * Records a key whose version at the restore time is unknown.
 *
 * @throws BackupError unless the operator accepts such keys.
 */
function noteUnknown(merge: Merge, key: string): void {
  const { plan, counts } = merge;
  if (plan.unknownKeys === undefined)
    throw notKnown(
      merge,
      `what the key ${JSON.stringify(key)} was at that time is not known: it was written without revisions, or retention had removed its history`,
    );
  counts.unknownKeyCount += 1;
  if (counts.unknownKeys.length < MAX_LISTED_KEYS) counts.unknownKeys.push(key);
}

/** Restores the next lock or sequence from the backups that have it. */
function* mergeOther(merge: Merge, builder: PartitionBuilder, links: readonly number[]): Task<void> {
  const { plan, at, covering, counts } = merge;
  const sequences = new Map<number, SequenceEntry>();
  for (const link of links) {
    const reader = merge.readers[link] as PartReader;
    const { record } = reader;
    if (record?.type === 'Sequence') sequences.set(link, record.entry);
    if (record?.type === 'Lock' && link === links.at(-1)) {
      // A later backup may no longer have the lock, because it was granted again and then removed. Its token is then below that
      // backup's `firstToken`.
      const floor = merge.removed.slice(link + 1).reduce(mergeRemoved, undefined)?.firstToken ?? 0;
      const fencingToken = Math.max(record.fencingToken, floor - 1) + (plan.fencingGap ?? 0);
      const isHeld = record.expiresMs !== undefined && link === plan.chain.length - 1;
      yield* addLock(builder, { ...(isHeld ? record : { type: 'Lock', name: record.name }), fencingToken });
      counts.heldLocks += isHeld ? 1 : 0;
      counts.locks += 1;
      // Only this record shows that a backup without a longest lease has locks.
      if (counts.locks === 1) lockWaitOf(plan, { ...merge.leases, hasLocks: true });
    }
    yield* readRecord(reader);
  }
  const isBetween = plan.chain[covering]?.timeMs !== plan.timeMs;
  const entry = isBetween
    ? sequenceAt(at, sequences.get(covering - 1), sequences.get(covering))
    : sequences.get(covering);
  if (entry === undefined) return;
  const known = furthest(entry, plan.laterSequences);
  const needsSkip = plan.skipsByTime === true ? whyNeedsSkip(known) : undefined;
  if (needsSkip !== undefined) throw new BackupError('NeedsSkip', needsSkip);
  const skipped = skipValues(known, plan.skip ?? 0);
  const isExhausted = roomIn(known.record) > 0 && roomIn(skipped.record) === 0;
  if (isExhausted && counts.exhaustedSequences.length < MAX_LISTED_KEYS)
    counts.exhaustedSequences.push(known.record.name);
  yield* addSequence(builder, skipped);
  counts.sequences += 1;
}
