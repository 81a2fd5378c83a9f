/**
 * The transactions that were under way, or of which some partitions have lost their part.
 *
 * Complete logs agree with each other: a commit is decided only when all parts are prepared. Logs of a minority end at different
 * moments, so one partition may have published a transaction of which another knows nothing.
 */

import { compareTimestamps, type Timestamp } from '../clock/hybrid-clock.js';
import { mapForEach, mapGet, mapSet } from '../collections/ordered-map.js';
import { logIndex, type GroupId, type LogIndex } from '../machine/units.js';
import type { Decision, TransactionId } from '../operations/transaction-command.js';
import { EMPTY_PARTITION, type PartitionState } from '../partition/partition.js';
import { decisionOf } from '../partition/transactions/transaction-records.js';
import { preparedIn } from '../partition/transactions/write-intents.js';
import { timestampOf } from '../transactions/names.js';
import { applyOwn, type Reading, type Replayed, type Sighting } from './replay.js';

export interface TransactionFate {
  readonly transaction: TransactionId;
  /**
   * - `committed`: it was decided and all parts are there. Those that are only prepared get published.
   * - `aborted`: no commit is known, or a part is lost and none was published. It leaves nothing.
   * - `torn`: a part is lost and another was published. The surviving parts stay.
   * - `unknown`: no log has its decision, but a partition may have published its part. Prepared parts are dropped, so it may be torn.
   */
  readonly fate: 'committed' | 'aborted' | 'torn' | 'unknown';
  /** The commit time, if it takes effect. */
  readonly at: Timestamp | undefined;
  readonly parts: readonly Part[];
}

export interface Part {
  readonly group: GroupId;
  /** As the logs have it. `ended`: published or dropped, before the snapshot. `empty`: it writes nothing here. */
  readonly state: 'prepared' | 'published' | 'ended' | 'empty' | 'lost';
  /** As far as they are known. */
  readonly keys: readonly string[];
  /** The entry that published it; 0 if the snapshot has it, or it is not published. */
  readonly publishedAt: LogIndex;
}

/** All transactions that are not finished in every partition, in the order of their ids. */
export function judgeTransactions(partitions: readonly Replayed[]): readonly TransactionFate[] {
  const seenIn = new Map<TransactionId, Replayed[]>();
  for (const partition of partitions) {
    for (const transaction of partition.sightings.keys())
      if (seenIn.get(transaction)?.push(partition) === undefined) seenIn.set(transaction, [partition]);
  }
  const recordsFrom = partitions.reduce((latest, each) => Math.max(latest, recordsSince(each)), 0);
  return [...seenIn]
    .flatMap(([transaction, witnesses]) => judge(transaction, witnesses, partitions, recordsFrom) ?? [])
    .sort((a, b) => (a.transaction < b.transaction ? -1 : 1));
}

/** About the wall time from which a partition still has the record of every transaction. */
function recordsSince(partition: Replayed): number {
  const { retries, transactions, lastModified } = snapshotOf(partition);
  if (retries.forgotten === 0) return 0;
  let since: number = lastModified.wall;
  mapForEach(transactions.closed, (_, { state, at }) => {
    if (state === 'Committed') since = Math.min(since, at.wall);
  });
  return since;
}

/** @param recordsFrom a transaction that began after this wall time has a record in its anchor, unless that is lost. */
function judge(
  transaction: TransactionId,
  witnesses: readonly Replayed[],
  partitions: readonly Replayed[],
  recordsFrom: number,
): TransactionFate | undefined {
  const sightings = witnesses.flatMap(({ sightings: all }) => all.get(transaction) ?? []);
  const at = sightings.map(commitTimeOf).find((time) => time !== undefined);
  const groups = new Set([
    ...witnesses.map(({ log }) => log.raft.group),
    ...sightings.flatMap(({ prepared }) => prepared?.anchor ?? []),
    ...sightings
      .flatMap(({ record }) => record?.participants ?? [])
      .flatMap(({ group, ephemeral }) => (ephemeral === true ? [] : group)),
  ]);
  const parts = partitions
    .filter(({ log }) => groups.has(log.raft.group))
    .map((partition) => partOf(partition, transaction, at));
  const has = (state: Part['state']): boolean => parts.some((part) => part.state === state);
  const isOpen =
    has('prepared') ||
    witnesses.some(
      ({ state }) => preparedIn(state, transaction) ?? mapGet(state.transactions.open, transaction),
    );

  if (at !== undefined && has('lost')) {
    return has('published')
      ? { transaction, fate: 'torn', at, parts }
      : { transaction, fate: 'aborted', at: undefined, parts };
  }
  if (!isOpen) {
    // A part is settled only after the decision. Receipts without one mean that the anchor has lost it.
    const isOrphan =
      sightings.every(
        (seen) => seen.record?.state === 'Settled' && seen.prepared === undefined && !isAbort(seen),
      ) &&
      (timestampOf(transaction)?.wall ?? 0) > recordsFrom &&
      partitions.some(({ log }) => !log.isComplete);
    return isOrphan ? { transaction, fate: 'unknown', at, parts } : undefined;
  }
  if (at !== undefined) return { transaction, fate: 'committed', at, parts };
  const isAborted =
    witnesses.some(({ sightings: all }) => isAbort(all.get(transaction))) ||
    partitions.every(({ log }) => log.isComplete || !groups.has(log.raft.group));
  const mayBeTorn = !isAborted && (has('ended') || mayHaveForgotten(sightings, partitions));
  return { transaction, fate: mayBeTorn ? 'unknown' : 'aborted', at, parts };
}

function commitTimeOf({ record, end }: Sighting): Timestamp | undefined {
  if (end?.decision.type === 'Commit') return end.decision.at;
  return record?.state === 'Committed' ? record.at : undefined;
}

function isAbort({ record, end }: Sighting = {}): boolean {
  return record?.state === 'Aborted' || end?.decision.type === 'Abort';
}

/** Whether the anchor's snapshot is so far ahead that the record of a commit may have left it. */
function mayHaveForgotten(sightings: readonly Sighting[], partitions: readonly Replayed[]): boolean {
  if (sightings.some(({ record }) => record?.state === 'Undecided')) return false;
  return sightings.some(({ prepared }) => {
    if (prepared === undefined) return false;
    const { retries, lastModified } = snapshotOf(partitions.find(({ group }) => group === prepared.anchor));
    return retries.forgotten > 0 && compareTimestamps(lastModified, prepared.preparedAt) >= 0;
  });
}

function snapshotOf(partition: Replayed | undefined): PartitionState {
  return partition?.log.raft.snapshot?.state ?? EMPTY_PARTITION;
}

/** @param at the commit time; undefined if no commit is known. */
function partOf(partition: Replayed, transaction: TransactionId, at: Timestamp | undefined): Part {
  const sighting = partition.sightings.get(transaction);
  const state = stateOfPart(partition, transaction, at);
  const publishedAt = (state === 'published' ? sighting?.end?.index : undefined) ?? logIndex(0);
  return { group: partition.log.raft.group, state, keys: sighting?.keys ?? [], publishedAt };
}

function stateOfPart(
  partition: Replayed,
  transaction: TransactionId,
  at: Timestamp | undefined,
): Part['state'] {
  const sighting = partition.sightings.get(transaction);
  if (sighting === undefined) {
    // A part is prepared at the commit time or before. So a snapshot that has reached this time had it, and has forgotten it.
    const isPast = at !== undefined && compareTimestamps(snapshotOf(partition).lastModified, at) >= 0;
    return isPast ? 'published' : 'lost';
  }
  if (sighting.keys?.length === 0) return 'empty';
  const prepared = preparedIn(partition.state, transaction);
  if (at === undefined) return prepared === undefined ? 'ended' : 'prepared';
  // Entries that were never committed can contradict the commit.
  if (isAbort(sighting)) return 'lost';
  if (prepared === undefined) return 'published';
  return compareTimestamps(prepared.preparedAt, at) <= 0 ? 'prepared' : 'lost';
}

/** Ends the transaction in one partition: no write intent and no open record is left of it. */
export function* endTransaction(partition: Replayed, fate: TransactionFate): Reading<void> {
  const { transaction, at } = fate;
  const { group } = partition.log.raft;
  const isKept = fate.parts.some((part) => part.group === group && part.state !== 'lost');
  const decision: Decision = at !== undefined && isKept ? { type: 'Commit', at } : { type: 'Abort' };
  partition.state = withDecision(partition.state, transaction, decision);
  if (preparedIn(partition.state, transaction) !== undefined)
    yield* applyOwn(partition, { type: 'Settle', group, transaction, decision }, at);
  if (mapGet(partition.state.transactions.open, transaction) !== undefined)
    yield* applyOwn(partition, { type: 'Finish', group, transaction }, at);
}

/** Overwrites the record, if this partition has it. No command may do that. */
function withDecision(state: PartitionState, transaction: TransactionId, decision: Decision): PartitionState {
  const record = decisionOf(state, transaction);
  if (record === undefined) return state;
  const decided =
    decision.type === 'Commit'
      ? ({ ...record, state: 'Committed', at: decision.at } as const)
      : ({ ...record, state: 'Aborted', at: EMPTY_PARTITION.lastModified, revisions: [] } as const);
  const { transactions } = state;
  const map = mapGet(transactions.open, transaction) === undefined ? 'closed' : 'open';
  return {
    ...state,
    transactions: { ...transactions, [map]: mapSet(transactions[map], transaction, decided) },
  };
}
