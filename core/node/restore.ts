/** The state of a node that starts, from what its storage has. */

import { NO_COMPARISON } from '../actors/consensus/comparison-state.js';
import { isStateLost } from '../actors/damage.js';
import { startClusterTime } from '../clock/cluster-time.js';
import { ZERO_TIMESTAMP } from '../clock/hybrid-clock.js';
import { addDeadline } from '../collections/deadlines.js';
import { mixNumber } from '../data/digest.js';
import { emptyFifo, fifoFrom } from '../collections/fifo.js';
import { EMPTY_LIST } from '../collections/list.js';
import { emptyOrderedMap } from '../collections/ordered-map.js';
import { emptyRadixArray, radixForEach, radixGet, radixSet } from '../collections/radix-array.js';
import type { Boot } from '../machine/machine.js';
import {
  groupId,
  logIndex,
  monotonicMs,
  NO_NODE,
  term,
  writeNumber,
  type GroupId,
  type MonotonicMs,
} from '../machine/units.js';
import { emptyJournal, recoverGroups, type RecoveredGroup } from '../actors/background-writer/journal.js';
import {
  EMPTY_VALUE_STORE,
  emptyGroupValues,
  type GroupValues,
  type Superseded,
} from '../actors/background-writer/values.js';
import { isReluctant } from '../actors/membership/groups-to-reconcile.js';
import { rosterIn, rosterInLog } from '../actors/membership/roster-in-log.js';
import { emptyMembership, type Membership } from '../actors/membership/state.js';
import { FIRST_BLOCK } from '../partition/mvcc/archived-revisions.js';
import { policiesIn } from '../partition/mvcc/policies.js';
import { recoverUpgrade } from '../actors/membership/upgrade.js';
import type { Slots } from '../partition/mvcc/version-blocks.js';
import type { NodeOptions } from '../settings/options.js';
import type { Stored } from '../messages/disk.js';
import { META_GROUP, type Roster } from '../placement/roster.js';
import { EMPTY_PARTITION } from '../partition/partition.js';
import type { Entry } from '../raft/messages.js';
import { nextDeadline, restoreRaft } from '../raft/state.js';
import { drawElectionTimeout } from '../raft/turn.js';
import type { GroupState, NodeState } from './state.js';
import { bytesInMemory, measure } from '../partition/paging/paged-maps.js';
import { NO_HOSTING, type Hosting } from '../actors/hosting/state.js';
import { progressOf } from '../actors/identity/state.js';
import { mapIn, mapVersion, partitionRecord } from '../placement/partition-map.js';

export function drawnTimeoutOf(
  { electionTimeoutMs, node }: NodeOptions,
  entropy: number,
  group: GroupId,
): number {
  return drawElectionTimeout(electionTimeoutMs, mixNumber(mixNumber(entropy, group), node));
}

/** The state of a node before it has done anything. */
export function restoreNode(options: NodeOptions, boot: Boot<Stored>): NodeState {
  const recovered = recoverGroups(boot.stored);
  let groups = emptyRadixArray<GroupState>();
  let values = emptyRadixArray<GroupValues>();
  let groupAlarms: NodeState['groupAlarms'];
  let allKeyBytes = 0;
  for (const id of groupsToRestore(options, recovered)) {
    const known = recovered.get(id);
    const voters = known?.replica?.founders ?? (id <= options.partitions ? options.voters : EMPTY_LIST);
    const image = known?.image ?? { term: term(0), vote: NO_NODE, snapshot: undefined, entries: [] };
    const raft = restoreRaft(
      { group: id, self: options.node, voters },
      image,
      boot.now.monotonic,
      drawnTimeoutOf(options, boot.entropy, id),
    );
    const alarmAt = nextDeadline(raft);
    if (alarmAt !== undefined) groupAlarms = addDeadline(groupAlarms, alarmAt, id);
    const kept = known === undefined ? undefined : recoveredValues(known);
    if (kept !== undefined) values = radixSet(values, id, kept);
    const group = startingGroup(options, boot.now.monotonic, raft, known?.journal ?? emptyJournal(id));
    allKeyBytes += group.keyBytes;
    const comparison = known?.isCopy && { ...NO_COMPARISON, isCopy: true };
    groups = radixSet(groups, id, comparison === undefined ? group : { ...group, comparison });
  }
  const hosting = restoreHosting(recovered, boot.now.monotonic);
  // The same fields in the same order as at the end of a turn (`close.ts`), so that all states have one hidden class.
  return {
    incarnation: boot.incarnation,
    halted: false,
    lastWrite: writeNumber(0),
    durableWrite: writeNumber(0),
    held: emptyFifo(),
    diskWork: undefined,
    timerAt: undefined,
    clock: ZERO_TIMESTAMP,
    time: startClusterTime(boot.now),
    groups,
    requests: emptyRadixArray(),
    requestCount: 0,
    tokensOf: emptyOrderedMap(),
    requestAlarms: undefined,
    internal: undefined,
    joining: undefined,
    reads: emptyRadixArray(),
    nextRead: 0,
    openReads: 0,
    groupAlarms,
    links: EMPTY_LIST,
    heard: EMPTY_LIST,
    beatAt: undefined,
    isDiskLow: undefined,
    refusedCopies: undefined,
    keyBytes: allKeyBytes,
    writing: EMPTY_LIST,
    sending: EMPTY_LIST,
    receiving: EMPTY_LIST,
    values: values.root === undefined ? undefined : { ...EMPTY_VALUE_STORE, groups: values },
    floors: undefined,
    acquiredHolds: undefined,
    coordination: undefined,
    scripts: undefined,
    membership: restoreMembership(options, boot, groups, recovered.get(META_GROUP)?.image.entries ?? []),
    identity: undefined,
    ...(hosting && { hosting }),
  };
}

type Recovered = ReadonlyMap<GroupId, RecoveredGroup>;

/**
 * The groups that a starting node restores. Its storage decides that, not the partition map: the meta partition has not replayed
 * its log yet, so the map may be out of date.
 */
function groupsToRestore({ meta, partitions }: NodeOptions, recovered: Recovered): readonly GroupId[] {
  const first = meta ? 0 : 1;
  const pool = Array.from({ length: partitions + 1 - first }, (_, i) => groupId(first + i));
  const map = mapIn(partitions, recovered.get(META_GROUP)?.image.snapshot?.state);
  const made = [...recovered]
    .filter(
      ([id, { replica }]) =>
        id > partitions && (replica !== undefined || partitionRecord(map, id) !== undefined),
    )
    .map(([id]) => id);
  return [...pool, ...made].filter((id) => recovered.get(id)?.replica?.isPurged !== true);
}

/** A group that has applied only its snapshot. */
export function startingGroup(
  { electionTimeoutMs }: NodeOptions,
  now: MonotonicMs,
  raft: GroupState['raft'],
  journal: GroupState['journal'],
): GroupState {
  const partition = isStateLost(raft) ? EMPTY_PARTITION : (raft.snapshot?.state ?? EMPTY_PARTITION);
  return {
    raft,
    partition,
    waiting: emptyRadixArray(),
    proposed: emptyOrderedMap(),
    ledIn: undefined,
    alarmAt: nextDeadline(raft),
    silenceCountsFrom: monotonicMs(now + 2 * electionTimeoutMs),
    comparison: undefined,
    timing: undefined,
    keyBytes: raft.group === META_GROUP ? 0 : bytesInMemory(measure(partition, 0)),
    paging: undefined,
    journal,
    keyValues: undefined,
    locks: undefined,
    sequences: undefined,
    resolver: undefined,
  };
}

function restoreHosting(recovered: Recovered, now: MonotonicMs): Hosting | undefined {
  let { replicas } = NO_HOSTING;
  for (const [id, { replica: record, image, journal }] of recovered) {
    if (record === undefined) continue;
    const purge = {
      term: image.term,
      vote: image.vote,
      nextSnapshot: journal.nextSnapshot,
      write: writeNumber(0),
    };
    replicas = radixSet(replicas, id, record.isPurged ? { record, purge } : { record });
  }
  const meta = recovered.get(META_GROUP)?.image.snapshot?.state ?? EMPTY_PARTITION;
  return replicas.root === undefined && mapVersion(meta) === 0
    ? undefined
    : { ...NO_HOSTING, replicas, wakeAt: now };
}

/** Computes `Identity.progress`, the amount that a node has written to its data folder, from the state that was restored at its start. */
export function restoredProgress({ groups, hosting = NO_HOSTING }: NodeState): number {
  let progress = 0;
  radixForEach(groups, ({ raft, journal }) => (progress += progressOf(raft, journal)));
  radixForEach(hosting.replicas, ({ record, purge }) => {
    progress += record.progress;
    if (purge !== undefined) progress += progressOf({ ...purge, snapshot: undefined }, { nextSegment: 0 });
  });
  return progress;
}

/** The initial state of a group's separated values: all of them are on the disk. */
function recoveredValues({ generation, superseded, image }: RecoveredGroup): GroupValues | undefined {
  if (generation === undefined) return undefined;
  const at = image.snapshot?.index ?? logIndex(0);
  const live = image.snapshot?.state.blocks?.live;
  const dead: Superseded[] = [];
  let due = emptyRadixArray<Slots>();
  for (const index of superseded) {
    const slots = live && radixGet(live, index - FIRST_BLOCK);
    if (slots === undefined) dead.push({ at, index });
    else due = radixSet(due, index - FIRST_BLOCK, slots);
  }
  return {
    ...emptyGroupValues(generation),
    superseded: fifoFrom(dead),
    ...(due.root && { cleaning: { due, from: at, write: writeNumber(0) } }),
  };
}

/** Whether the records are those of a restore or a recovery, and their cluster has written nothing to them yet. */
export function awaitsFirstStart(stored: Boot<Stored>['stored']): boolean {
  const { entries = [], snapshot } = recoverGroups(stored).get(META_GROUP)?.image ?? {};
  return snapshot?.state.parameters?.awaitsStart === true && entries.length === 0;
}

/** The newest roster in a node's records, committed or not. */
export function storedRoster(stored: Boot<Stored>['stored']): Roster | undefined {
  const { entries = [], snapshot } = recoverGroups(stored).get(META_GROUP)?.image ?? {};
  return rosterInLog(entries) ?? rosterIn(snapshot?.state ?? EMPTY_PARTITION);
}

function restoreMembership(
  options: NodeOptions,
  { now, stored }: Boot<Stored>,
  groups: NodeState['groups'],
  entries: readonly Entry[],
): Membership {
  const { meta, node, electionTimeoutMs } = options;
  const partition = radixGet(groups, META_GROUP)?.partition ?? EMPTY_PARTITION;
  const roster = meta ? rosterIn(partition) : undefined;
  const book = meta ? (rosterInLog(entries) ?? roster) : undefined;
  // If no leader of the meta partition has sent anything by then, the node asks its peers for a newer roster: it may have been
  // removed while it was away.
  const maintenanceAt = meta ? monotonicMs(now.monotonic + electionTimeoutMs) : undefined;
  const restored = { ...emptyMembership(book, isReluctant(false, book, node)), roster, maintenanceAt };
  const upgrade = recoverUpgrade(options, stored);
  const retention = policiesIn(partition);
  const startedMs = partition.parameters?.startedMs;
  return {
    ...restored,
    ...(upgrade && { upgrade }),
    ...(retention && { retention }),
    ...(startedMs !== undefined && { startedMs }),
  };
}
