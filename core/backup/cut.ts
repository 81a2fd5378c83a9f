/**
 * The cut of a backup: one timestamp, and two images (pinned states) of this node's replicas from which all partitions can be
 * read at that timestamp.
 *
 * 1. A linearizable read of each partition gives its commit index, and the node applies its log up to there. So it has every
 *    write that was acknowledged before the backup began.
 * 2. The image `before` is pinned, and the timestamp is chosen after everything in it.
 * 3. A read at that timestamp goes through the log of each partition, so that later writes get later timestamps. When every
 *    watermark has reached the timestamp, each transaction that commits at or before it is applied in all its partitions. The image
 *    `after` is pinned.
 *
 * `after` has the history of each key. But extending a time to live, or a set without revision, overwrites a version and leaves
 * no history. So the changes between the two images are noted: they lead from `before` to the timestamp.
 *
 * Key ranges have the same owners in both images: those of this node's partition map. The cut waits while a replica disagrees
 * with the map, and begins again at step 2 when a range gets another owner. A range that is still being copied is read from its
 * source.
 *
 * Like the feed of watches, a cut follows the steps of a node from outside, and is changed in place.
 */

import { isOutvoted } from '../actors/damage.js';
import { compareTimestamps, type Timestamp } from '../clock/hybrid-clock.js';
import { radixGet } from '../collections/radix-array.js';
import { partitionOfKey } from '../keys/partition-of-key.js';
import { present } from '../machine/assert.js';
import type { Clocks, Step } from '../machine/machine.js';
import { groupId, nodeId, wallMs, type GroupId } from '../machine/units.js';
import type { NodeState } from '../node/state.js';
import { timeOfTurn } from '../node/turn.js';
import { KeyValueCode, type ClientAnswer, type ClientCall } from '../operations/command.js';
import type { Removed } from '../operations/entries.js';
import { TransactionCode, type TransactionId } from '../operations/transaction-command.js';
import { hasRemovedAfter, mergeRemoved } from '../partition/dead/removed.js';
import type { PartitionState } from '../partition/partition.js';
import { forEachUnfinished } from '../partition/transactions/transaction-records.js';
import { BACKUP_LEARNER_KEY_PREFIX } from '../placement/backup-learners.js';
import { META_GROUP } from '../placement/roster.js';
import type { ChangeNotice, KeyChange } from '../watches/change.js';
import { watermarkOf } from '../watches/cursor.js';
import { rangeOfKey, type Layout } from './layout.js';
import { BackupError } from './outcome.js';
import { agreesWithMap, hasSameRanges, ownersIn, type Owners } from './owners.js';
import type { ImageName } from './task.js';

export interface CutOptions {
  /** The number of partitions over which keys are spread by their hash. */
  readonly partitions: number;
  /** Whether the meta partition is read too. Only then is it certain that the backup has every registered key space. */
  readonly readsMap: boolean;
}

export interface Cut extends CutOptions {
  /**
   * Asks the host to keep the on-disk records of separated values and pages readable as they are now. This replaces an earlier
   * pin under the same name.
   */
  readonly pin: (image: ImageName) => void;
  state: NodeState;
  now: Clocks;
  /** By group: the index that this node must apply before the timestamp is chosen. */
  readonly readIndexes: Map<GroupId, number>;
  owners: Owners;
  /** The index in `owners.groups` of the first group that does not meet the condition of the current phase. */
  waitsFor: number;
  lastRefusal: string | undefined;
  chosen: Chosen | undefined;
  images: Images | undefined;
}

interface Chosen {
  readonly at: Timestamp;
  readonly before: NodeState;
  /** By key: its changes after `before`, up to the timestamp, oldest first. */
  readonly early: Map<string, KeyChange[]>;
  /** The keys that changed after the timestamp. */
  readonly late: Set<string>;
  /** The groups whose leaders have confirmed the timestamp. */
  readonly confirmed: Set<GroupId>;
}

/** A complete cut: the backup's timestamp, and the states of the node before and after it. */
export interface Images extends Omit<Chosen, 'confirmed'> {
  readonly layout: Layout;
  readonly after: NodeState;
  /** The removal floors (what is remembered of removed dead entries) of all partitions in `after`, merged to their highest values. */
  readonly removed?: Removed;
}

/** The last timestamp of a millisecond. Backups and restores include the whole millisecond. */
export function endOfMillisecond(ms: number): Timestamp {
  return { node: nodeId(0x7fff_ffff), wall: wallMs(ms), counter: 0xffff_ffff };
}

export function startCut(state: NodeState, now: Clocks, options: CutOptions, pin: Cut['pin']): Cut {
  const { partitions, readsMap } = options;
  return {
    partitions,
    readsMap,
    pin,
    state,
    now,
    readIndexes: new Map(),
    owners: ownersIn(state, { partitions, readsMap }),
    waitsFor: 0,
    lastRefusal: undefined,
    chosen: undefined,
    images: undefined,
  };
}

/** A linearizable read of a group. */
export interface CutRequest {
  readonly group: GroupId;
  /** The backup's timestamp, if the read is to put it into the partition's log, so that later writes get later timestamps. */
  readonly at?: Timestamp;
  readonly call: ClientCall;
}

const READ_OF_META: CutRequest = {
  group: META_GROUP,
  call: { operation: { type: 'Exists', key: BACKUP_LEARNER_KEY_PREFIX }, isInternal: true },
};

/**
 * The reads that the host must send to its node, repeatedly, until the cut is complete. A data partition is read with an empty
 * `Validate`, which is linearizable but touches no key.
 */
export function requestsOfCut({ owners, readIndexes, chosen }: Cut): readonly CutRequest[] {
  const requests: CutRequest[] = [];
  for (const group of owners.groups) {
    const read = { type: 'Validate', group, transaction: 'backup' as TransactionId, reads: [] } as const;
    if (!readIndexes.has(group))
      requests.push(group === META_GROUP ? READ_OF_META : { group, call: { operation: read } });
    else if (chosen !== undefined && group !== META_GROUP && !chosen.confirmed.has(group))
      requests.push({ group, at: chosen.at, call: { operation: { ...read, at: chosen.at } } });
  }
  return requests;
}

/**
 * Whether the host should hold the lease of `placement/backup-learners.ts` until the cut is complete. The lease gives this node
 * the replicas that it lacks, and pauses automatic splits and merges. A cut is correct without the lease, but may never complete.
 */
export function needsLease(cut: Cut): boolean {
  return cut.owners.mapVersion > 0 || lacksReplicas(cut);
}

export function lacksReplicas({ owners, state }: Cut): boolean {
  return owners.groups.some((group) => radixGet(state.groups, group) === undefined);
}

/** @throws BackupError if the replicas that the cut fetches would fill the node's disk. */
export function checkCapacity(cut: Cut): void {
  const { isDiskLow, receiving } = cut.state;
  if (isDiskLow !== true || !needsLease(cut) || (receiving.length === 0 && !lacksReplicas(cut))) return;
  throw new BackupError(
    'IoError',
    'a backup needs a replica of every partition on the node that takes it, and the disk of this node is almost full. ' +
      'Nothing was written: ask a node with disk space for all data',
  );
}

export function answerCut(cut: Cut, { group, at }: CutRequest, answer: ClientAnswer): void {
  const done = group === META_GROUP ? KeyValueCode.doesNotExist : TransactionCode.done;
  if (answer.code !== done || answer.servedAt === undefined) cut.lastRefusal = answer.reason;
  else if (at === undefined) cut.readIndexes.set(group, answer.servedAt.index);
  else if (at === cut.chosen?.at) cut.chosen.confirmed.add(group);
  advance(cut);
}

/** Must be called for every step of the node, before the effects of the step are performed. */
export function followCut(cut: Cut, { state, notices = [] }: Step<NodeState, unknown>, now: Clocks): void {
  if (cut.images !== undefined || state.halted) return;
  if (state.identity?.member !== cut.state.identity?.member) chooseAgain(cut);
  cut.state = state;
  cut.now = now;
  const owners = ownersIn(state, cut, cut.owners);
  if (owners.layout !== cut.owners.layout) chooseAgain(cut);
  cut.owners = owners;
  for (const notice of notices as readonly ChangeNotice[]) {
    if (notice.type === 'StateReplaced') chooseAgain(cut);
    else if (notice.type === 'Change' && cut.chosen !== undefined) note(cut.chosen, owners.layout, notice);
  }
  advance(cut);
}

/**
 * Discards the chosen timestamp, so that the cut starts again with a new first image. Used when the noted changes no longer lead
 * from that image to the timestamp.
 */
function chooseAgain(cut: Cut): void {
  cut.chosen = undefined;
  cut.waitsFor = 0;
}

function note({ at, before, early, late }: Chosen, layout: Layout, change: KeyChange): void {
  const { kind, key, commitTimestamp, partition, index } = change;
  // An expiry replaces no version, and the key's entry has its time.
  if (kind === 'expired') return;
  // Ignore a change from a partition that no longer owns the key: this node's replica of it may be far behind. Also ignore a
  // change that is already known: a replica that was dropped applies its log again when it returns.
  const owner = rangeOfKey(layout, key)?.partition ?? partitionOfKey(key, layout.partitions);
  if (partition !== owner || index <= (early.get(key)?.at(-1)?.index ?? partitionOf(before, owner).applied))
    return;
  if (compareTimestamps(commitTimestamp, at) > 0) late.add(key);
  else if (early.get(key)?.push(change) === undefined) early.set(key, [change]);
}

function advance(cut: Cut): void {
  const { state, owners } = cut;
  const { groups, layout } = owners;
  if (cut.images !== undefined) return;
  while (cut.waitsFor < groups.length && hasReached(cut, groups[cut.waitsFor] as GroupId)) cut.waitsFor += 1;
  if (cut.waitsFor < groups.length) return;
  // Check all groups again. A group that was ready in an earlier step may have given up a range since, or have left this node.
  cut.waitsFor = groups.findIndex((group) => !hasReached(cut, group));
  if (cut.waitsFor >= 0) return;
  cut.waitsFor = 0;
  if (cut.chosen === undefined) {
    cut.pin('before');
    const at = endOfMillisecond(latestMs(cut));
    cut.chosen = { at, before: state, early: new Map(), late: new Set(), confirmed: new Set() };
    return advance(cut);
  }
  const { at, before, early, late } = cut.chosen;
  // Check that each partition owns the same ranges in both states. A range may have moved away and back before this node's
  // partition map showed it.
  const isSame = groups.every((group) =>
    hasSameRanges(partitionOf(before, group), partitionOf(state, group)),
  );
  const removed = groups.map((group) => partitionOf(state, group).removed).reduce(mergeRemoved);
  // Start again if retention has removed a key that died after the timestamp: the backup would lack that key.
  if (isSame && !(removed && hasRemovedAfter({ removed }, at))) {
    cut.pin('after');
    cut.images = { at, before, early, late, layout, after: state, ...(removed && { removed }) };
    return;
  }
  chooseAgain(cut);
  advance(cut);
}

function hasReached({ state, owners, readIndexes, chosen }: Cut, group: GroupId): boolean {
  const view = radixGet(state.groups, group);
  if (view === undefined || isOutvoted(view)) return false;
  const { partition } = view;
  if (partition.applied < (readIndexes.get(group) ?? Infinity)) return false;
  if (group === META_GROUP) return true;
  if (!agreesWithMap(owners, group, partition)) return false;
  if (chosen !== undefined) return compareTimestamps(watermarkOf(partition), chosen.at) >= 0;
  // The separated values of a snapshot that has just been received cannot be read until they are durable.
  const readableFrom = state.values && radixGet(state.values.groups, group)?.readableFrom;
  return readableFrom === undefined || readableFrom <= state.durableWrite;
}

/**
 * A time in milliseconds that is not before the cluster's clock, any write, or any commit that is decided but not yet applied
 * everywhere.
 */
function latestMs({ state, now, owners }: Cut): number {
  let latest: number = timeOfTurn(state.time, now).wall;
  for (const group of owners.ranges.keys()) {
    const partition = partitionOf(state, group);
    latest = Math.max(latest, partition.lastModified.wall);
    forEachUnfinished(partition, (_, { at }) => void (latest = Math.max(latest, at.wall)));
  }
  return latest;
}

/**
 * Whether a hashed partition's newest change is older than an earlier backup's time. Every backup advances all partitions to its
 * time, so the cluster's data folders may then have been replaced by older copies.
 */
export function isBehind({ before, layout }: Images, timeMs: number): boolean {
  const groups = Array.from({ length: layout.partitions }, (_, i) => groupId(i + 1));
  return groups.some((group) => partitionOf(before, group).lastModified.wall < timeMs);
}

export function partitionOf({ groups }: NodeState, group: GroupId): PartitionState {
  return present(radixGet(groups, group), () => `this node has no group ${group}`).partition;
}

/** The error for a cut that has timed out. */
export function cutTimedOut(cut: Cut, waitedMs: number): BackupError {
  const { state, owners, chosen, readIndexes } = cut;
  const group = owners.groups[cut.waitsFor] as GroupId;
  const partition = radixGet(state.groups, group)?.partition;
  const within = `within ${waitedMs / 1_000} s`;
  const remedy = 'Nothing was written: try again, or ask another node';
  const failed = (what: string): BackupError =>
    new BackupError('PartitionCaptureFailed', `${what}. ${remedy}`);
  if (!(chosen?.confirmed.has(group) ?? readIndexes.has(group))) {
    const why = cut.lastRefusal === undefined ? '' : ` (${cut.lastRefusal})`;
    return failed(`the leader of partition ${group} did not answer ${within}${why}`);
  }
  if (partition === undefined) return failed(`this node got no replica of partition ${group} ${within}`);
  const isCaughtUp = partition.applied >= (readIndexes.get(group) ?? 0);
  if (isCaughtUp && !agreesWithMap(owners, group, partition))
    return failed(`a split or merge of partition ${group} did not end ${within}`);
  if (chosen === undefined || partition.lastModified.wall < chosen.at.wall)
    return failed(`this node did not catch up with the log of partition ${group} ${within}`);
  const message = `a prepared transaction in partition ${group} was not decided ${within}. ${remedy}`;
  return new BackupError('CutUnverified', message);
}
