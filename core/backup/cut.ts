/**
 * The cut of a backup: one timestamp, and two images of this node's replicas from which all partitions can be read at that timestamp.
 *
 * 1. A linearizable read of each partition gives its commit index, and the node applies its log up to there. So it has every write that
 *    was acknowledged before the backup began.
 * 2. The image `before` is pinned, and the timestamp is chosen after everything in it.
 * 3. A read at that timestamp goes through the log of each partition, so that later writes get later timestamps. When every watermark has
 *    reached it, each transaction that commits at or before it is settled everywhere. The image `after` is pinned.
 *
 * `after` has the history of each key. But an extension, or a set without revision, destroys what the key was. So the changes between the
 * two images are noted: they lead from `before` to the timestamp.
 *
 * Like the feed of watches, a cut follows the steps of a node from outside, and is changed in place.
 */

import { compareTimestamps, type Timestamp } from '../clock/hybrid-clock.js';
import { radixGet } from '../collections/radix-array.js';
import { present } from '../machine/assert.js';
import type { Clocks, Step } from '../machine/machine.js';
import { groupId, nodeId, wallMs, type GroupId } from '../machine/units.js';
import type { NodeState } from '../node/state.js';
import { timeOfTurn } from '../node/turn.js';
import type { ClientAnswer } from '../operations/command.js';
import {
  TransactionCode,
  type TransactionId,
  type ValidateOperation,
} from '../operations/transaction-command.js';
import type { PartitionState } from '../partition/partition.js';
import { forEachUnfinished } from '../partition/transactions/transaction-records.js';
import type { ChangeNotice, KeyChange } from '../watches/change.js';
import { watermarkOf } from '../watches/cursor.js';
import { BackupError } from './outcome.js';
import type { ImageName } from './task.js';

export interface Cut {
  readonly partitions: number;
  /** Has the host keep the cold records that are durable now, in place of those that it kept under this name before. */
  readonly pin: (image: ImageName) => void;
  state: NodeState;
  now: Clocks;
  /** By group: the index that this node must apply before the timestamp is chosen. */
  readonly readIndexes: Map<GroupId, number>;
  /** The first group that does not meet the condition of the present phase. */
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

/** A complete cut. */
export interface Images extends Omit<Chosen, 'confirmed'> {
  readonly partitions: number;
  readonly after: NodeState;
}

/** The last timestamp of a millisecond. Backups and restores include the whole millisecond. */
export function endOfMillisecond(ms: number): Timestamp {
  return { node: nodeId(0x7fff_ffff), wall: wallMs(ms), counter: 0xffff_ffff };
}

export function startCut(state: NodeState, now: Clocks, partitions: number, pin: Cut['pin']): Cut {
  return {
    partitions,
    pin,
    state,
    now,
    readIndexes: new Map(),
    waitsFor: 1,
    lastRefusal: undefined,
    chosen: undefined,
    images: undefined,
  };
}

/** What the host must ask of its node, again and again until the cut has its images. A validation of nothing reads no key. */
export function requestsOfCut({ partitions, readIndexes, chosen }: Cut): readonly ValidateOperation[] {
  const requests: ValidateOperation[] = [];
  for (let number = 1; number <= partitions; number += 1) {
    const group = groupId(number);
    const read = { type: 'Validate', group, transaction: 'backup' as TransactionId, reads: [] } as const;
    if (!readIndexes.has(group)) requests.push(read);
    else if (chosen !== undefined && !chosen.confirmed.has(group)) requests.push({ ...read, at: chosen.at });
  }
  return requests;
}

export function answerCut(cut: Cut, { group, at }: ValidateOperation, answer: ClientAnswer): void {
  if (answer.code !== TransactionCode.done || answer.servedAt === undefined) cut.lastRefusal = answer.reason;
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
  for (const notice of notices as readonly ChangeNotice[]) {
    if (notice.type === 'StateReplaced') chooseAgain(cut);
    else if (notice.type === 'Change' && cut.chosen !== undefined) note(cut.chosen, notice);
  }
  advance(cut);
}

/** The node has skipped changes, so they are unknown. */
function chooseAgain(cut: Cut): void {
  cut.chosen = undefined;
  cut.waitsFor = 1;
}

function note({ at, early, late }: Chosen, change: KeyChange): void {
  const { key, commitTimestamp } = change;
  if (compareTimestamps(commitTimestamp, at) > 0) late.add(key);
  else if (early.get(key)?.push(change) === undefined) early.set(key, [change]);
}

function advance(cut: Cut): void {
  const { state, partitions } = cut;
  if (cut.images !== undefined) return;
  while (cut.waitsFor <= partitions && hasReached(cut, groupId(cut.waitsFor))) cut.waitsFor += 1;
  if (cut.waitsFor <= partitions) return;
  if (cut.chosen === undefined) {
    cut.pin('before');
    const at = endOfMillisecond(latestMs(cut));
    cut.chosen = { at, before: state, early: new Map(), late: new Set(), confirmed: new Set() };
    cut.waitsFor = 1;
    return advance(cut);
  }
  cut.pin('after');
  const { at, before, early, late } = cut.chosen;
  cut.images = { at, before, early, late, partitions, after: state };
}

function hasReached({ state, readIndexes, chosen }: Cut, group: GroupId): boolean {
  const partition = partitionOf(state, group);
  if (chosen !== undefined) return compareTimestamps(watermarkOf(partition), chosen.at) >= 0;
  // The values of a snapshot that has just come are neither in memory nor durable.
  const readableFrom = state.values && radixGet(state.values.groups, group)?.readableFrom;
  if (readableFrom !== undefined && readableFrom > state.durableWrite) return false;
  return partition.applied >= (readIndexes.get(group) ?? Infinity);
}

/** Not before the cluster's clock, nor before any write, nor before any commit that is decided but not settled. */
function latestMs({ state, now, partitions }: Cut): number {
  let latest: number = timeOfTurn(state.time, now).wall;
  for (let group = 1; group <= partitions; group += 1) {
    const partition = partitionOf(state, groupId(group));
    latest = Math.max(latest, partition.lastModified.wall);
    forEachUnfinished(partition, (_, { at }) => void (latest = Math.max(latest, at.wall)));
  }
  return latest;
}

/** Whether the cluster lacks what an earlier backup saw: every cut moves all partitions to its time. Its folders may be older copies. */
export function isBehind({ before, partitions }: Images, timeMs: number): boolean {
  const groups = Array.from({ length: partitions }, (_, i) => groupId(i + 1));
  return groups.some((group) => partitionOf(before, group).lastModified.wall < timeMs);
}

export function partitionOf({ groups }: NodeState, group: GroupId): PartitionState {
  return present(radixGet(groups, group), () => `this node has no group ${group}`).partition;
}

/** The error of a cut for which the host waits no longer. */
export function cutTimedOut(cut: Cut, waitedMs: number): BackupError {
  const group = groupId(cut.waitsFor);
  const within = `within ${waitedMs / 1_000} s`;
  const remedy = 'Nothing was written: try again, or ask another node';
  const isAnswered = cut.chosen?.confirmed.has(group) ?? cut.readIndexes.has(group);
  if (!isAnswered) {
    const why = cut.lastRefusal === undefined ? '' : ` (${cut.lastRefusal})`;
    const message = `the leader of partition ${group} did not answer ${within}${why}. ${remedy}`;
    return new BackupError('PartitionCaptureFailed', message);
  }
  if (cut.chosen === undefined || partitionOf(cut.state, group).lastModified.wall < cut.chosen.at.wall) {
    const message = `this node did not catch up with the log of partition ${group} ${within}. ${remedy}`;
    return new BackupError('PartitionCaptureFailed', message);
  }
  const message = `a prepared transaction in partition ${group} was not decided ${within}. ${remedy}`;
  return new BackupError('CutUnverified', message);
}
