/** Two partitions with a correct replica and a reference model each, for the tests of shared commits. */

import {
  applyCommand,
  EMPTY_PARTITION,
  logIndex,
  nodeId,
  type Command,
  type PartitionState,
  type RequestId,
} from '../../../../../core/index.js';
import type { Timestamp } from '../../../../../core/clock/hybrid-clock.js';
import { wallMs, type GroupId } from '../../../../../core/machine/units.js';
import { entryOf } from '../../../../../core/operations/stored-forms.js';
import type {
  CommitMember,
  Decision,
  Observation,
  PrepareOperation,
  SettleOperation,
  TransactionId,
  TransactionOutcome,
  TransactionWrite,
} from '../../../../../core/operations/transaction-command.js';
import { createReference, execute, type Reference } from '../../../../../sim/store/check/reference.js';
import {
  createTransactionRules,
  type TransactionRules,
} from '../../../../../sim/store/check/transaction-rules.js';

export const COMMIT = '1.50.0.run.c1' as TransactionId;
export const SESSION = '1.40.0.run' as TransactionId;
export const [A, B] = [1 as GroupId, 2 as GroupId];
export const TERM = 3;
export const ABORT: Decision = { type: 'Abort' };
const WINDOW = 100;

export interface Partition {
  readonly reference: Reference;
  state: PartitionState;
}

export interface Partitions {
  readonly rules: TransactionRules;
  readonly reached: ReadonlySet<string>;
  readonly of: (group: GroupId) => Partition;
  /** Executes an entry in the model and in the replica, and shows it to the rules. Each entry is 1 ms later, from 101 ms on. */
  readonly commit: (operation: TransactionWrite) => TransactionOutcome;
}

export function createPartitions(): Partitions {
  const reached = new Set<string>();
  const rules = createTransactionRules((feature) => void reached.add(feature));
  const partitions = [A, B].map((group): Partition => ({
    reference: createReference(group),
    state: EMPTY_PARTITION,
  }));
  const of = (group: GroupId): Partition => partitions[group - 1] as Partition;
  let wall = 100;
  const commit = (operation: TransactionWrite): TransactionOutcome => {
    wall += 1;
    const partition = of(operation.group);
    const index = logIndex(partition.state.applied + 1);
    const command: Command = {
      requestId: `${wall}` as RequestId,
      basis: logIndex(0),
      stampedAt: timeAt(wall),
      operation,
    };
    execute(partition.reference, entryOf(command), WINDOW);
    rules.executed(partition.reference, index, TERM, operation);
    const { state, outcome } = applyCommand(partition.state, index, command, WINDOW);
    partition.state = state;
    return outcome as TransactionOutcome;
  };
  return { rules, reached, of, commit };
}

export function timeAt(wall: number): Timestamp {
  return { node: nodeId(1), wall: wallMs(wall), counter: 0 };
}

export function commitAt(wall: number): Decision {
  return { type: 'Commit', at: timeAt(wall) };
}

/** A member that sets one key in each partition. */
export interface Planned extends Partial<Omit<CommitMember, 'writes' | 'reads'>> {
  readonly key: string;
  readonly read?: Observation;
}

export function prepare(
  group: GroupId,
  planned: readonly Planned[],
  transaction: TransactionId = COMMIT,
): PrepareOperation {
  return {
    type: 'Prepare',
    group,
    transaction,
    anchor: group,
    oneRound: true,
    writes: planned.map(({ key }) => ({ type: 'Set', key, value: Uint8Array.of(1), revisions: 1 })),
    reads: planned.flatMap(({ read }) => read ?? []),
    members: planned.map(({ key: _, read, ...member }, place) => ({
      number: place + 1,
      groups: [A, B],
      writes: 1,
      reads: read === undefined ? 0 : 1,
      ...member,
    })),
  };
}

/** @param byNumber the decision about each member that is settled. */
export function settle(group: GroupId, byNumber: Readonly<Record<number, Decision>>): SettleOperation {
  const decisions = Object.entries(byNumber).map(([number, decision]) => ({
    members: [Number(number)],
    decision,
  }));
  return { type: 'Settle', group, transaction: COMMIT, decision: { type: 'ByMember', decisions } };
}
