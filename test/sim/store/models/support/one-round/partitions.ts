/** The partitions of the model of a one-round commit. They run the core's replicated state, without Raft. */

import { logIndex, type GroupId } from '../../../../../../core/machine/units.js';
import type { Outcome, RequestId, Work } from '../../../../../../core/operations/command.js';
import { storedOperation } from '../../../../../../core/operations/stored-forms.js';
import type { TransactionOperation } from '../../../../../../core/operations/transaction-command.js';
import { applyCommand, EMPTY_PARTITION, type Applied } from '../../../../../../core/partition/partition.js';
import { forgetRecords } from '../../../../../../core/partition/transactions/transaction-records.js';
import { readTransaction } from '../../../../../../core/partition/transactions/two-phase-commit.js';
import { intentOn, preparedIn } from '../../../../../../core/partition/transactions/write-intents.js';
import { decisionAbout } from '../../../../../../core/operations/members.js';
import { mapForEach, mapGet, type OrderedMap } from '../../../../../../core/collections/ordered-map.js';
import { decisionIn, voteIn, type Vote } from '../../../../../../core/transactions/votes.js';
import {
  cached,
  COMMIT,
  interning,
  keyOf,
  partOf,
  shared,
  timeIn,
  union,
  type Part,
  type World,
} from './world.js';

/** All entries get the index after this one, so that repeated requests make no new states. */
const APPLIED = logIndex(10);

/** The numbers that members may have. */
const NUMBERS = [1, 2, 3];

const intern = interning<Omit<Part, 'id'>>(({ group, state, isOld, votes, placed }) => {
  const { keys, transactions, lastModified } = state;
  const { prepared, open, closed } = transactions;
  // A resolver reads from a vote only what it says about one member.
  const opinions = NUMBERS.map((number) =>
    union(
      [],
      votes.map(
        (vote) => decisionAbout(vote.decisions, number)?.decision ?? decisionIn(vote) ?? { at: vote.at },
      ),
    ),
  );
  return [group, isOld, placed, opinions, lastModified, [keys, prepared, open, closed].map(entriesOf)];
});

function entriesOf(map: OrderedMap<unknown>): readonly unknown[] {
  const entries: unknown[] = [];
  mapForEach(map, (key, value) => void entries.push(key, value));
  return entries;
}

export function newPart(group: GroupId): Part {
  const state = { ...EMPTY_PARTITION, applied: APPLIED };
  return intern({ group, state, isOld: false, votes: [], placed: undefined });
}

export interface Executed {
  readonly world: World;
  readonly outcome: Outcome;
}

/** @param operation must be `shared`. */
export function execute(world: World, operation: TransactionOperation): Executed {
  const { part, outcome } = executeIn(partOf(world, operation.group), operation);
  return { world: withPart(world, part), outcome };
}

export const executeIn = cached((before: Part, operation: TransactionOperation) => {
  const { group } = before;
  const { state: after, outcome } =
    operation.type === 'GetDecision'
      ? { state: before.state, ...readTransaction(before.state, operation) }
      : apply(before, operation);
  const { keys, transactions, lastModified } = after;
  const state = { ...before.state, keys, transactions, lastModified };
  const vote = voteIn(readTransaction(state, { type: 'GetDecision', group, transaction: COMMIT }).outcome);
  const probed = operation.type === 'Decide' ? voteIn(outcome) : undefined;
  const votes = union(
    before.votes,
    [vote, probed].filter((one) => one !== undefined),
  );
  const prepared = preparedIn(state, COMMIT);
  const numbers = prepared?.members?.map(({ number }) => number) ?? [1];
  const placed = before.placed ?? (prepared && { vote: vote as Vote, numbers });
  return { part: intern({ ...before, state, votes, placed }), outcome: shared(outcome) };
});

export function apply({ group, state, isOld }: Part, work: Work): Applied {
  const operation = storedOperation(work);
  const command = { requestId: 'r' as RequestId, basis: APPLIED, stampedAt: timeIn(group), operation };
  return applyCommand(state, logIndex(APPLIED + 1), command, isOld ? APPLIED : 100);
}

/** The retry window passes: the partition forgets its closed records, and refuses requests for their age. */
export function forget(world: World, group: GroupId): World {
  return withPart(world, forgetful(partOf(world, group), undefined));
}

const forgetful = cached((part: Part) => {
  const transactions = forgetRecords(part.state.transactions, APPLIED, logIndex(APPLIED + 1));
  return intern({ ...part, isOld: true, state: { ...part.state, transactions } });
});

function withPart(world: World, part: Part): World {
  return partOf(world, part.group) === part
    ? world
    : { ...world, parts: world.parts.with(part.group - 1, part) };
}

export const hasIntent = ({ group, state }: Part, number: number) =>
  intentOn(state, keyOf(number, group)) !== undefined;
export const hasVotedFor = ({ placed }: Part, number: number) => placed?.numbers.includes(number) === true;
/** The member's key, once it is published. */
export const versionOf = ({ group, state }: Part, number: number) => mapGet(state.keys, keyOf(number, group));
