/** Carries out the fates of transactions (`transactions.ts`), so that no write intent and no open record is left. */

import { mapGet, mapSet } from '../collections/ordered-map.js';
import type { GroupId } from '../machine/units.js';
import { ABORT, addDecision, type OpenDecisions } from '../operations/members.js';
import type { Timestamp } from '../clock/hybrid-clock.js';
import type { Decision, SettleOperation, TransactionId } from '../operations/transaction-command.js';
import { EMPTY_PARTITION, type PartitionState } from '../partition/partition.js';
import { decisionOf } from '../partition/transactions/transaction-records.js';
import { preparedIn } from '../partition/transactions/write-intents.js';
import { applyOwn, type Reading, type Replayed } from './replay.js';
import type { TransactionFate } from './transactions.js';

/** Ends those of the transactions that have a part in this partition. */
export function* endTransactions(partition: Replayed, fates: readonly TransactionFate[]): Reading<void> {
  const shared = new Map<TransactionId, OpenDecisions>();
  for (const fate of fates) {
    const { transaction, memberOf, at } = fate;
    const decision = decisionIn(partition.group, fate);
    if (decision === undefined) continue;
    if (memberOf === undefined) {
      partition.state = withDecision(partition.state, transaction, decision);
      yield* end(partition, transaction, decision, at);
    } else {
      const decisions = shared.get(memberOf.commit) ?? [];
      shared.set(memberOf.commit, decisions);
      addDecision(decisions, memberOf.number, decision);
    }
  }
  for (const [commit, decisions] of shared) yield* end(partition, commit, { type: 'ByMember', decisions });
}

/** What becomes of the transaction's part in this partition; undefined if it has none. */
function decisionIn(group: GroupId, { at, parts }: TransactionFate): Decision | undefined {
  const part = parts.find((each) => each.group === group);
  if (part === undefined) return undefined;
  return at !== undefined && part.state !== 'lost' ? { type: 'Commit', at } : ABORT;
}

function* end(
  partition: Replayed,
  transaction: TransactionId,
  decision: SettleOperation['decision'],
  at?: Timestamp,
): Reading<void> {
  const { group } = partition;
  if (preparedIn(partition.state, transaction) !== undefined)
    yield* applyOwn(partition, { type: 'Settle', group, transaction, decision }, at);
  if (mapGet(partition.state.transactions.open, transaction) !== undefined)
    yield* applyOwn(partition, { type: 'Finish', group, transaction }, at);
}

/**
 * Overwrites the decision in the transaction's record, if this partition has the record. It changes the state directly, because
 * no command may change a decision.
 */
function withDecision(state: PartitionState, transaction: TransactionId, decision: Decision): PartitionState {
  const record = decisionOf(state, transaction);
  // The `Settle` that follows replaces a vote.
  if (record === undefined || record.oneRound === true) return state;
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
