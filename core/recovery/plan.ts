/** Plans a recovery: from the surviving folders of a cluster to the initial states of a new one, and a report of what may be lost. */

import { withFoundingMap } from '../backup/founding-ranges.js';
import type { Layout } from '../backup/layout.js';
import { awaitingFloors, awaitingStart, type FirstStart } from '../backup/first-start.js';
import { lockWaitFor, withLockWait } from '../backup/lock-wait.js';
import { NOTHING_REMOVED, withRemoved } from '../partition/dead/removed.js';
import { mapGet } from '../collections/ordered-map.js';
import { logIndex, NO_NODE, type GroupId, type LogIndex, type NodeId } from '../machine/units.js';
import { nodeOfMember } from '../placement/member-id.js';
import { META_GROUP } from '../placement/roster.js';
import {
  headOf,
  isRemoved,
  mapIn,
  partitionRecord,
  partitionRecords,
  partitionsOf,
  type PartitionMap,
} from '../placement/partition-map.js';
import { bestLog } from './best-log.js';
import { brokenEntryOf, type BrokenEntry } from './broken-entry.js';
import { leasesIn, loadCounters, skipSequences, withoutOwners, type SkippedSequence } from './counters.js';
import { endTransactions } from './ending.js';
import { findMessagesInDoubt, type EntityDoubts } from './entity-messages.js';
import { withFloorOf, withoutMembers } from './meta-group.js';
import { settleRanges, type DamagedRange } from './ranges.js';
import { replay, type Reading, type Replayed, type ReplayTuning } from './replay.js';
import { survivorsOf, type Folder, type Survivor } from './survivors.js';
import { judgeTransactions, type TransactionFate } from './transactions.js';
import { takeStalePages } from '../partition/paging/paged-maps.js';

export interface RecoveryOptions {
  readonly tuning: ReplayTuning;
  /** Each sequence skips exactly so many values. If absent, it skips `DEFAULT_SKIP`, and more for its age (`partition/sequence-skip.ts`). */
  readonly skip?: number | undefined;
  /**
   * Shortens logs until no transaction is torn (applied in some partitions and lost in others). This drops later writes too,
   * committed writes included.
   */
  readonly isAtomic: boolean;
  /** How long no lock is granted; absent for the longest lease (`backup/lock-wait.ts`). With 0, a complete log keeps the owners of its locks. */
  readonly lockWaitMs?: number | undefined;
}

export interface RecoveryPlan {
  /**
   * The recovered partitions, in ascending order from group 0. No transaction and no move is under way in them. The meta
   * partition has no partition map yet: `statesOf` adds it.
   */
  readonly partitions: readonly Replayed[];
  readonly layout: Layout;
  /** The replication factors that operators have set for single partitions. */
  readonly factors: ReadonlyMap<GroupId, number>;
  readonly start: FirstStart;
  readonly report: RecoveryReport;
}

export interface RecoveryReport extends EntityDoubts {
  /** No acknowledged write is lost. */
  readonly isComplete: boolean;
  /** The name of a replicated service; absent for the store. */
  readonly service?: string;
  readonly folders: readonly {
    readonly name: string;
    readonly node: number;
    readonly isOlderCopy: boolean;
  }[];
  readonly partitions: readonly PartitionReport[];
  readonly ranges: readonly DamagedRange[];
  readonly transactions: readonly TransactionFate[];
  /** How long the new cluster grants no lock; absent for no wait. */
  readonly lockWaitMs?: number;
  /** Why the operator must give that wait. The plan must not be written then. */
  readonly needsLockWait?: string;
  readonly sequences: readonly SkippedSequence[];
  /** Why the operator must give the skip of the sequences. The plan must not be written then. */
  readonly needsSkip?: string;
}

export interface PartitionReport {
  readonly group: GroupId;
  readonly isComplete: boolean;
  /** No replica is left. The partition begins empty. */
  readonly isLost: boolean;
  /**
   * Node ids: `voters` are the group's voters, `present` are the voters whose current folders survive, and `source` is the node
   * whose log is used. The voters of a lost partition come from the partition map.
   */
  readonly voters: readonly number[];
  readonly present: readonly number[];
  readonly source: number;
  /** Entries up to here are known to be committed. */
  readonly committed: LogIndex;
  /** The last entry of the log, and the last one that is kept. They differ only with `isAtomic` or `broken`. */
  readonly last: LogIndex;
  readonly kept: LogIndex;
  /** The entry before which the log is cut, because it cannot be applied. */
  readonly broken?: BrokenEntry;
  /** The wall time of the newest change that is kept, in milliseconds; 0 for none. */
  readonly newestChangeMs: number;
}

/** @throws RecoveryRefused */
export function* planRecovery(folders: readonly Folder[], options: RecoveryOptions): Reading<RecoveryPlan> {
  const survivors = survivorsOf(folders);
  const replayAll = (group: GroupId, founders?: readonly NodeId[]): Reading<Replayed> => {
    const log = bestLog(group, survivors, founders);
    return replay(log, log.raft.log.lastIndex, options.tuning);
  };
  const meta = yield* replayAll(META_GROUP);
  const map = mapIn((folders[0] as Folder).partitions, meta.state);
  const found = [meta];
  for (const group of groupsOf(map, survivors))
    found.push(yield* replayAll(group, partitionRecord(map, group)?.founders));
  const brokenEntries = new Map<GroupId, BrokenEntry | undefined>();
  for (const each of found) brokenEntries.set(each.group, yield* brokenEntryOf(each));
  const partitions = found.filter((partition) => !isUnusedTarget(map, partition, found));
  const transactions = options.isAtomic ? yield* cutBack(partitions) : judgeTransactions(partitions);
  const reports = partitions.map((partition) => reportOf(partition, map, brokenEntries.get(partition.group)));
  const incomplete = partitions.filter((each) => !isComplete(each));
  const isHashed = ({ group }: Replayed): boolean => group !== META_GROUP && group <= map.pool;
  const doubts = yield* findMessagesInDoubt(map, partitions.filter(isHashed), incomplete.filter(isHashed));
  for (const partition of partitions) yield* endTransactions(partition, transactions);
  const hashed = partitions.filter(isHashed);
  for (const partition of hashed) yield* loadCounters(partition);
  const leases = leasesIn(hashed.map(({ state }) => state));
  const wait = lockWaitFor(leases, options.lockWaitMs);
  const lockWaitMs = wait.type === 'Known' ? wait.waitMs : 0;
  const skips = hashed.map((partition) => {
    const keepsOwners = options.lockWaitMs === 0 && isComplete(partition);
    const skipped = skipSequences(
      keepsOwners ? partition.state : withoutOwners(partition.state),
      options.skip,
    );
    partition.state = withLockWait(takeStalePages(skipped.state).contents, lockWaitMs);
    return skipped;
  });
  const needsSkip = skips.find((skipped) => skipped.needsSkip !== undefined)?.needsSkip;
  const { layout, partitions: others, damaged } = yield* settleRanges(map, partitions.slice(1));
  meta.state = withoutMembers(meta.state);
  for (const partition of others) partition.state = withFloorOf(meta.state, partition.state);
  const report: RecoveryReport = {
    isComplete: partitions.every(isComplete) && damaged.length === 0,
    folders: survivors.map(({ folder: { name, node }, member }) => ({
      name,
      node,
      isOlderCopy: member === NO_NODE,
    })),
    partitions: reports,
    ranges: damaged,
    transactions,
    ...doubts,
    ...(lockWaitMs > 0 && { lockWaitMs }),
    ...(wait.type === 'Undecided' && { needsLockWait: wait.reason }),
    sequences: skips.flatMap(({ sequences }) => sequences),
    ...(needsSkip !== undefined && { needsSkip }),
  };
  const overrides = partitionRecords(map).filter(({ replicationFactor }) => replicationFactor > 0);
  const factors = new Map(overrides.map(({ id, replicationFactor }) => [id, replicationFactor]));
  const longestLeaseMs = Math.max(leases.longestMs, options.lockWaitMs ?? 0);
  const start = { lockWaitMs, longestLeaseMs, skipsByTime: options.skip === undefined };
  return { partitions: [meta, ...others], layout, factors, start, report };
}

/** The initial partitions of a new cluster with these voters. Each voter gets a replica of every partition. */
export function statesOf(
  { partitions, layout, factors, start }: RecoveryPlan,
  voters: readonly NodeId[],
): readonly Replayed[] {
  // A lost partition has no floors, and all must derive the same ones at the start.
  const highest = (floor: 'leastRevision' | 'leastToken'): number =>
    partitions.reduce((most, { state }) => Math.max(most, state.removed?.[floor] ?? 0), 0);
  const floors = {
    ...NOTHING_REMOVED,
    leastRevision: highest('leastRevision'),
    leastToken: highest('leastToken'),
  };
  return partitions.map((partition) => ({
    ...partition,
    state:
      partition.group === META_GROUP
        ? awaitingStart(withFoundingMap(partition.state, { layout, voters, factors }))
        : awaitingFloors(withRemoved(partition.state, floors), start),
  }));
}

/**
 * The data partitions to recover: those in the partition map, and those on the disks that were created after the surviving log of
 * the meta partition ends.
 */
function groupsOf(map: PartitionMap, survivors: readonly Survivor[]): readonly GroupId[] {
  const stored = survivors.flatMap(({ groups }) => [...groups.keys()]);
  const groups = new Set([
    ...partitionsOf(map),
    ...stored.filter((id) => id !== META_GROUP && !isRemoved(map, id)),
  ]);
  return [...groups].sort((a, b) => a - b);
}

/**
 * Whether a partition is the target of an unfinished split whose source certainly still has the keys. It then holds only a
 * partial copy, and is dropped.
 */
function isUnusedTarget(map: PartitionMap, { group }: Replayed, all: readonly Replayed[]): boolean {
  const { move } = headOf(map);
  if (move?.kind !== 'split' || move.target !== group) return false;
  const source = all.find((partition) => partition.group === move.source);
  const owned = source?.state.ownership && mapGet(source.state.ownership.ranges, move.span.keySpace);
  return source?.log.isComplete === true && (owned?.move ?? 0) < move.number;
}

/**
 * Shortens each log to end before the entry that applied a torn transaction (applied in some partitions and lost in others). That
 * can tear other transactions, so it repeats. No log is cut below its snapshot.
 */
function* cutBack(partitions: Replayed[]): Reading<readonly TransactionFate[]> {
  for (;;) {
    const fates = judgeTransactions(partitions);
    const ends = new Map<GroupId, number>();
    for (const { fate, parts } of fates) {
      const published = parts.filter(({ state }) => state === 'published');
      if (fate !== 'torn' || published.some(({ publishedAt }) => publishedAt === 0)) continue;
      for (const { group, publishedAt } of published)
        ends.set(group, Math.min(ends.get(group) ?? Number.POSITIVE_INFINITY, publishedAt - 1));
    }
    if (ends.size === 0) return fates;
    for (const [place, { group, log, tuning }] of partitions.entries()) {
      const end = ends.get(group);
      if (end !== undefined) partitions[place] = yield* replay(log, logIndex(end), tuning);
    }
  }
}

function isComplete({ log, through }: Replayed): boolean {
  return log.isComplete && through === log.raft.log.lastIndex;
}

function reportOf(partition: Replayed, map: PartitionMap, broken: BrokenEntry | undefined): PartitionReport {
  const { group, log, through, state } = partition;
  const { replicas = [] } = partitionRecord(map, group) ?? {};
  return {
    group,
    isComplete: isComplete(partition),
    isLost: log.isLost,
    voters: (log.isLost && replicas.length > 0 ? replicas : log.voters).map(nodeOfMember),
    present: (log.isLost ? [] : log.present).map(nodeOfMember),
    source: log.survivor.folder.node,
    committed: log.committed,
    last: log.raft.log.lastIndex,
    kept: through,
    ...(broken && { broken }),
    newestChangeMs: state.lastModified.wall,
  };
}
