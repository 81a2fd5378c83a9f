/**
 * A model of one transaction that commits in one round. It runs the core's commit, its rule for votes and its partitions.
 *
 * A request that was sent may be executed at any later time, and any number of times. The coordinator may hear a refusal of a
 * `Prepare` that still takes effect, and may stop for ever. A resolver may go on long after its partition has settled, as a deposed
 * leader does. The retry window of a partition may pass at any time.
 */

import { compareTimestamps, type Timestamp } from '../../../../../core/clock/hybrid-clock.js';
import { mapGet } from '../../../../../core/collections/ordered-map.js';
import { groupId, logIndex, monotonicMs, type GroupId } from '../../../../../core/machine/units.js';
import type { Outcome, RequestId, Work } from '../../../../../core/operations/command.js';
import { storedOperation } from '../../../../../core/operations/stored-forms.js';
import {
  TransactionCode,
  type Decision,
  type PrepareOperation,
  type TransactionId,
  type TransactionOperation,
} from '../../../../../core/operations/transaction-command.js';
import {
  applyCommand,
  EMPTY_PARTITION,
  type Applied,
  type PartitionState,
} from '../../../../../core/partition/partition.js';
import {
  decisionOf,
  forgetRecords,
  voteOf,
} from '../../../../../core/partition/transactions/transaction-records.js';
import { requestOf } from '../../../../../core/transactions/commit-requests.js';
import type { Commit } from '../../../../../core/transactions/commit-state.js';
import {
  commitFrom,
  jobAnswered,
  openCommit,
  startCommit,
  type CommitTurn,
} from '../../../../../core/transactions/commit.js';
import { ownVote, withVote, type Votes } from '../../../../../core/transactions/votes.js';
import { putValue } from '../../../../../sim/explore/fingerprint.js';
import { alwaysHolds, sometimesHolds, type StateModel } from '../../../../../sim/explore/model.js';

interface World {
  readonly commit: Commit;
  readonly parts: readonly Part[];
  /** The requests so far, as sorted JSON. */
  readonly sent: readonly string[];
}

interface Part {
  readonly group: GroupId;
  readonly state: PartitionState;
  /** The transaction is older than the retry window. */
  readonly isOld: boolean;
  /** What the resolver knows; undefined until the partition is prepared. */
  readonly votes: Votes | undefined;
}

type Action = readonly [name: string, next: () => World];

const transaction = '1.1.0.run' as TransactionId;
const ABORT: Decision = { type: 'Abort' };
/** All entries get the index after this one, so that repeated requests make no new states. */
const APPLIED = logIndex(10);
const timeIn = (group: number) => ({ node: group, wall: 1_000 * group, counter: 0 }) as Timestamp;

export function oneRoundModel(partitions: number): StateModel<World, Action> {
  const groups = Array.from({ length: partitions }, (_, i) => groupId(i + 1));
  const commit = commitFrom({
    transaction,
    parts: groups.map((group) => ({
      participant: { group },
      writes: [{ type: 'Set', key: 'k', value: null, revisions: 1 }],
      reads: [],
      since: logIndex(0),
      record: group === 1 ? true : undefined,
    })),
    checks: [],
    isShort: false,
    oneRound: true,
    waitsFor: 'nothing',
    shownKey: 'k',
    origin: undefined,
  });
  const state = { ...EMPTY_PARTITION, applied: APPLIED };
  const parts = groups.map((group) => ({ group, state, isOld: false, votes: undefined }));
  const start = coordinate({ commit, parts, sent: [] }, startCommit);
  const prepareOf = ({ group }: Part) => requestOf(start.commit, group - 1) as PrepareOperation;
  const refuses = (part: Part) =>
    part.votes === undefined && apply(part, prepareOf(part)).outcome.code !== TransactionCode.prepared;
  return {
    initial: [start],
    actions: (world) => [...actionsOf(world)],
    next: (_, [, next]) => next(),
    describe: ([name]) => name,
    fingerprint: (world, into) => putValue(into, JSON.stringify(world)),
    properties: [
      alwaysHolds(
        'an abort needs a lasting refusal',
        (world) => !isAborted(world) || world.parts.some(refuses),
      ),
      alwaysHolds('a commit has all votes, and the latest of their times', (world) =>
        commitTimes(world).every(
          (at) => hasAllVotes(world) && compareTimestamps(at, timeIn(partitions)) === 0,
        ),
      ),
      alwaysHolds(
        'the record of a commit is open until all have settled',
        ({ parts: all }) =>
          !all.some(isPrepared) ||
          all.every((part) => !isWritten(part) || part.state.transactions.open.size === 1),
      ),
      alwaysHolds('a late request changes no result', ({ parts: all }) =>
        all
          .filter(isWritten)
          .every((part) => !isPrepared(part) && decisionOf(part.state, transaction)?.state !== 'Aborted'),
      ),
      alwaysHolds('a postponed write changes nothing', ({ parts: all }) =>
        all
          .filter(({ isOld }) => isOld)
          .every((part) => {
            const operation = {
              ...prepareOf(part),
              transaction: 'next' as TransactionId,
              finishes: transaction,
            };
            const after = apply(part, { type: 'Batch', group: part.group, operations: [{ operation }] });
            return after.state.transactions.open.size === part.state.transactions.open.size;
          }),
      ),
      alwaysHolds(
        'the resolvers alone end it',
        (world) => !groups.reduce(resolve, world).parts.some(isPrepared),
      ),
      sometimesHolds(
        'it commits after a refusal',
        ({ commit: { refusal, verdict } }) => refusal !== undefined && verdict?.type === 'Committed',
      ),
      alwaysHolds(
        'no result is given up while a participant is prepared',
        ({ commit: { verdict }, parts: all }) => verdict?.type !== 'Unknown' || !all.some(isPrepared),
      ),
      sometimesHolds('it is forgotten', ({ commit: { verdict } }) => verdict?.type === 'Unknown'),
      sometimesHolds('a late resolver takes a commit for an abort', ({ parts: all }) =>
        all.some((part) => isWritten(part) && part.votes?.decision?.type === 'Abort'),
      ),
    ],
  };
}

function* actionsOf(world: World): Generator<Action> {
  const { commit, parts, sent } = world;
  for (const text of sent) yield [text, () => execute(world, JSON.parse(text) as TransactionOperation).world];
  for (const [job, { state }] of commit.jobs.entries()) {
    if (state !== 'asked') continue;
    const hear = (answer: Executed) =>
      coordinate(answer.world, (turn) =>
        jobAnswered(
          turn,
          { step: commit.step, job },
          answer.outcome,
          '',
          answer.outcome.code === TransactionCode.mustRetry,
        ),
      );
    yield [`${job + 1} answers`, () => hear(execute(world, requestOf(commit, job)))];
    const outcome = { family: 'transaction', code: TransactionCode.aborted } as const;
    if (commit.step === 'Preparing') yield [`${job + 1} refuses one copy`, () => hear({ world, outcome })];
  }
  for (const { group, state, votes } of parts) {
    const transactions = forgetRecords(state.transactions, APPLIED, logIndex(APPLIED + 1));
    yield [
      `${group} forgets`,
      () => changed(world, group, { isOld: true, state: { ...state, transactions } }),
    ];
    if (!parts.some(isPrepared))
      yield [`${group} finishes`, () => execute(world, { type: 'Finish', group, transaction }).world];
    if (votes === undefined) continue;
    yield [`${group} settles`, () => settle(world, group)];
    for (const other of votes.missing) {
      yield [
        `${group} reads ${other}`,
        () => count(world, group, { type: 'GetDecision', group: other, transaction }),
      ];
      yield [`${group} probes ${other}`, () => probe(world, group, other)];
    }
  }
}

function coordinate(world: World, step: (turn: CommitTurn) => void): World {
  const turn = openCommit(world.commit, monotonicMs(0));
  step(turn);
  const sent = new Set(world.sent);
  for (const effect of turn.effects) {
    if (effect.type === 'Ask') sent.add(JSON.stringify(effect.operation));
    if (effect.type === 'Settled')
      sent.add(JSON.stringify({ type: 'Finish', group: effect.anchor, transaction }));
  }
  return { ...world, commit: turn.commit, sent: [...sent].sort() };
}

// Resolvers.

function resolve(world: World, group: GroupId): World {
  const others = partOf(world, group).votes?.missing ?? [];
  return settle(
    others.reduce((before, other) => probe(before, group, other), world),
    group,
  );
}

function probe(world: World, asker: GroupId, group: GroupId): World {
  return count(world, asker, { type: 'Decide', group, transaction, decision: ABORT, oneRound: true });
}

function count(before: World, asker: GroupId, question: TransactionOperation): World {
  const { world, outcome } = execute(before, question);
  return changed(world, asker, {
    votes: withVote(partOf(world, asker).votes as Votes, question.group, outcome),
  });
}

function settle(world: World, group: GroupId): World {
  const decision = partOf(world, group).votes?.decision;
  if (decision === undefined) return world;
  return execute(world, { type: 'Settle', group, transaction, decision, oneRound: true }).world;
}

// Partitions.

interface Executed {
  readonly world: World;
  readonly outcome: Outcome;
}

function execute(world: World, operation: TransactionOperation): Executed {
  const { group } = operation;
  const part = partOf(world, group);
  const { state: after, outcome } = apply(part, operation);
  const state = {
    ...part.state,
    keys: after.keys,
    transactions: after.transactions,
    lastModified: after.lastModified,
  };
  const vote = voteOf(state, transaction);
  const votes = part.votes ?? (vote && ownVote(group, vote));
  return { world: changed(world, group, { state, votes }), outcome };
}

function apply({ group, state, isOld }: Part, work: Work): Applied {
  const operation = storedOperation(work);
  const command = { requestId: 'r' as RequestId, basis: APPLIED, stampedAt: timeIn(group), operation };
  return applyCommand(state, logIndex(APPLIED + 1), command, isOld ? APPLIED : 100);
}

const partOf = ({ parts }: World, group: GroupId) => parts[group - 1] as Part;
const isPrepared = ({ state }: Part) => state.transactions.prepared.size > 0;
const isWritten = ({ state }: Part) => state.keys.size > 0;
const hasAllVotes = ({ parts }: World) => parts.every(({ votes }) => votes !== undefined);

function changed(world: World, group: GroupId, change: Partial<Part>): World {
  return { ...world, parts: world.parts.with(group - 1, { ...partOf(world, group), ...change }) };
}

function isAborted({ commit, parts }: World): boolean {
  const hasDropped = (part: Part) => part.votes !== undefined && !isPrepared(part) && !isWritten(part);
  return commit.verdict?.type === 'Aborted' || parts.some(hasDropped);
}

function commitTimes({ commit: { verdict }, parts }: World): readonly Timestamp[] {
  const written = parts.flatMap(({ state }) => mapGet(state.keys, 'k')?.lastModified ?? []);
  return verdict?.type === 'Committed' ? [...written, verdict.at as Timestamp] : written;
}
