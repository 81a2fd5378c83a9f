/**
 * Notes what the snapshot and the log of one partition show of each transaction, also of those that its state has forgotten since.
 *
 * Each member of a shared commit gets the sighting that it would have as a one-round commit of its own. So one logic judges both
 * (`transactions.ts`).
 */

import { ZERO_TIMESTAMP } from '../clock/hybrid-clock.js';
import { EMPTY_LIST } from '../collections/list.js';
import { mapForEach } from '../collections/ordered-map.js';
import { logIndex, type LogIndex } from '../machine/units.js';
import type { Operation } from '../operations/command.js';
import { decisionAbout, forEachMember } from '../operations/members.js';
import type { CommitMember, Decision, TransactionId } from '../operations/transaction-command.js';
import type { PartitionState } from '../partition/partition.js';
import { recordOf, voteOf } from '../partition/transactions/transaction-records.js';
import {
  forEachPrepared,
  preparedIn,
  type PreparedTransaction,
  type TransactionRecord,
} from '../partition/transactions/write-intents.js';

/** By the id under which the partition stores the transaction or the shared commit. */
export type Sightings = Map<TransactionId, Sighting>;

export interface Sighting {
  record?: Pick<TransactionRecord, 'state' | 'at' | 'participants' | 'oneRound'>;
  /** From when it had write intents here. */
  prepared?: Pick<PreparedTransaction, 'anchor' | 'preparedAt'>;
  /** Whether it still has them. */
  isPrepared?: boolean;
  /** The keys that the transaction writes in this partition; absent if only its record in the snapshot is left. */
  keys?: readonly string[];
  /** The log entry that committed or aborted the transaction's writes in this partition, with the decision. */
  end?: { readonly index: LogIndex; readonly decision: Decision };
  /** The record is only what a resolver's probe has left. It does not show that the partition ever had the writes. */
  isOnlyProbed?: true;
  /** For a shared commit on which this partition has voted: its members here, by their numbers. They replace the other fields. */
  members?: Map<number, MemberSighting>;
}

export interface MemberSighting extends Sighting {
  readonly member: CommitMember;
}

export function sightingsIn(snapshot: PartitionState): Sightings {
  const sightings: Sightings = new Map();
  const see = (name: string): void => void sight(sightings, snapshot, name as TransactionId);
  forEachPrepared(snapshot, see);
  for (const records of [snapshot.transactions.open, snapshot.transactions.closed]) mapForEach(records, see);
  return sightings;
}

/** Notes an operation of the log entry that has led from the state `before` to `state`. */
export function noteOperation(
  sightings: Sightings,
  { before, state }: { readonly before: PartitionState; readonly state: PartitionState },
  operation: Operation,
): void {
  if (!('transaction' in operation) || operation.type === 'GetDecision') return;
  const { transaction } = operation;
  // A resolver's late `Settle` has no effect, and its decision may be wrong.
  if (operation.type === 'Settle' && operation.oneRound === true && voteOf(before, transaction) === undefined)
    return;
  const isNew = !sightings.has(transaction);
  const sighting = sight(sightings, state, transaction);
  if (sighting === undefined || sighting.end !== undefined) return;
  if (isNew && operation.type === 'Decide' && operation.oneRound === true) sighting.isOnlyProbed = true;
  const index = state.applied;
  // The decisions about members are taken from the record, which has only those that have taken effect.
  if (operation.type === 'Settle' && operation.decision.type !== 'ByMember') {
    const wasSettledBefore = preparedIn(before, transaction) === undefined && sighting.keys === undefined;
    // A repeated `Settle` reveals the decision about writes that the snapshot already includes. Index 0 marks that shortening the
    // log cannot undo them.
    if (preparedIn(state, transaction) === undefined)
      sighting.end = { index: wasSettledBefore ? logIndex(0) : index, decision: operation.decision };
  } else if (operation.type === 'CommitAtOnce' && recordOf(before, transaction) === undefined) {
    if (sighting.record?.state !== 'Committed') return;
    sighting.keys = operation.writes.map(({ key }) => key);
    sighting.end = { index, decision: { type: 'Commit', at: sighting.record.at } };
  }
}

/** Records the current state of the transaction in this partition. */
function sight(
  sightings: Sightings,
  state: PartitionState,
  transaction: TransactionId,
): Sighting | undefined {
  const record = recordOf(state, transaction);
  const prepared = preparedIn(state, transaction);
  if (record === undefined && prepared === undefined) return undefined;
  const sighting = sightings.get(transaction) ?? {};
  sightings.set(transaction, sighting);
  if (record?.members !== undefined) {
    sightMembers((sighting.members ??= new Map()), record, prepared, state.applied);
    return sighting;
  }
  if (record !== undefined) sighting.record = record;
  sighting.isPrepared = prepared !== undefined;
  if (prepared !== undefined) {
    sighting.prepared = prepared;
    sighting.keys = prepared.writes.map(({ key }) => key);
  } else if (record?.state === 'Undecided') sighting.keys ??= [];
  return sighting;
}

function sightMembers(
  sightings: Map<number, MemberSighting>,
  { at, members = EMPTY_LIST, decisions }: TransactionRecord,
  prepared: PreparedTransaction | undefined,
  index: LogIndex,
): void {
  for (const member of members) {
    const sighting = sightings.get(member.number) ?? { member };
    sightings.set(member.number, sighting);
    const participants = member.groups.map((group) => ({ group }));
    const decision = decisionAbout(decisions, member.number)?.decision;
    if (decision === undefined) sighting.record = { state: 'Undecided', at, participants, oneRound: true };
    else if (decision.type === 'Commit')
      sighting.record = { state: 'Committed', at: decision.at, participants };
    else sighting.record = { state: 'Aborted', at: ZERO_TIMESTAMP, participants };
    if (decision !== undefined && sighting.isPrepared === true) sighting.end = { index, decision };
    sighting.isPrepared = decision === undefined;
  }
  if (prepared === undefined) return;
  forEachMember(prepared.members ?? EMPTY_LIST, ({ number, writes }, firstWrite) => {
    const sighting = sightings.get(number) as MemberSighting;
    sighting.prepared = prepared;
    sighting.keys = prepared.writes.slice(firstWrite, firstWrite + writes).map(({ key }) => key);
  });
}
