/**
 * A model of two transactions over two partitions. It runs the core's session machine, its coordinator of one-round commits and the
 * replicated state of partitions, without Raft.
 *
 * A partition executes a session's request once, at any later time. The session may be told that the answer was lost, and then
 * the request may still be executed, or never. A coordinator may crash between any two steps, which ends its session and leaves
 * its requests in flight. Any node may clean up: abort an undecided transaction, settle a decided one, or finish its record.
 * Every lock is granted, because correctness must not depend on locks.
 */

import type { Timestamp } from '../../../../core/clock/hybrid-clock.js';
import { mapGet } from '../../../../core/collections/ordered-map.js';
import {
  logIndex,
  monotonicMs,
  nodeId,
  revision,
  wallMs,
  type GroupId,
} from '../../../../core/machine/units.js';
import type { Operation, Outcome, ReadOperation, RequestId } from '../../../../core/operations/command.js';
import { SetFlag } from '../../../../core/operations/key-value-command.js';
import { groupOfOperation } from '../../../../core/operations/operation.js';
import {
  TransactionCode,
  transactionIdOf,
  type Decision,
  type TransactionId,
} from '../../../../core/operations/transaction-command.js';
import { answerRead } from '../../../../core/partition/execute.js';
import { applyCommand, EMPTY_PARTITION, type PartitionState } from '../../../../core/partition/partition.js';
import { intentsIn, isAhead } from '../../../../core/partition/transactions/blocking.js';
import {
  decisionOf,
  decisionOutcome,
  forEachUnfinished,
  voteOf,
} from '../../../../core/partition/transactions/transaction-records.js';
import { forEachPrepared, preparedIn } from '../../../../core/partition/transactions/write-intents.js';
import {
  SessionCode,
  type SessionAnswer,
  type SessionOperation,
  type SessionOptions,
} from '../../../../core/transactions/calls.js';
import {
  oneRoundDue,
  startOneRound,
  voterAnswered,
  wakeAtOf,
} from '../../../../core/transactions/one-round/commit.js';
import type { OneRoundCommit } from '../../../../core/transactions/one-round/state.js';
import type { SessionState, Told } from '../../../../core/transactions/session-state.js';
import { newSession, stepSession } from '../../../../core/transactions/session.js';
import { decisionByVotes, voteIn } from '../../../../core/transactions/votes.js';
import { putValue, type Fingerprint } from '../../../explore/fingerprint.js';
import { sometimesHolds, type Breach, type Property, type StateModel } from '../../../explore/model.js';
import { misunderstood, type Mistake } from './mistakes.js';
import { commitOf, stepVoting, type VotingStep } from './voting.js';
import { isRead } from '../../../../core/operations/operation-table.js';

/** The maximum numbers of faults and retries on one path. */
export interface TransactionBound {
  /** Crashes of a coordinator. */
  readonly crashes: number;
  /** Answers of partitions that are lost. */
  readonly losses: number;
  /** How often a transaction is aborted although its coordinator is only slow. */
  readonly impatience: number;
  /** How often a session retries after a conflict. */
  readonly retries: number;
  /** How the transactions commit; `two-phase` if absent. */
  readonly protocol?: Protocol;
}

type Protocol = 'two-phase' | 'short' | 'one-round';

export const DEFAULT_TRANSACTION_BOUND: TransactionBound = {
  crashes: 1,
  losses: 0,
  impatience: 0,
  retries: 0,
};

export interface TransactionWorld {
  /** The state of each partition. Partition n is at index n - 1. */
  readonly partitions: readonly PartitionState[];
  readonly clients: readonly Client[];
  /** The requests that are in flight. */
  readonly asks: readonly Asked[];
  readonly crashes: number;
  readonly losses: number;
  readonly impatience: number;
  /** The text of an assertion that failed on the path to this state, if any. */
  readonly broken?: string;
}

interface Client {
  /** Undefined after a crash of its coordinator. */
  readonly session: SessionState | undefined;
  /** Its one-round commit, while that is under way. It settles the writes after the session has ended. */
  readonly voting: OneRoundCommit | undefined;
  /** The number of calls that the client has made. */
  readonly calls: number;
  /** Whether the client has an unanswered call. */
  readonly waits: boolean;
  readonly saw: string | null | undefined;
  readonly told: 'committed' | 'aborted' | undefined;
  readonly retries: number;
}

interface Asked {
  readonly client: number;
  /** A session numbers its requests, and a one-round commit names them. */
  readonly ask: number | string;
  /** For a request of a one-round commit: the place of the participant. */
  readonly voter?: number;
  readonly operation: Operation;
  /** Whether the sender will never get the answer. */
  readonly forsaken: boolean;
}

export type TransactionAction =
  | { readonly type: 'Execute'; readonly client: number; readonly ask: Asked['ask'] }
  | { readonly type: 'Lose'; readonly client: number; readonly ask: Asked['ask'] }
  | { readonly type: 'TryAgain'; readonly client: number }
  | { readonly type: 'Crash'; readonly client: number }
  | { readonly type: 'DecideAgainst'; readonly client: number; readonly anchor: number }
  | { readonly type: 'SettleFor'; readonly client: number; readonly group: number }
  | { readonly type: 'FinishFor'; readonly client: number; readonly anchor: number };

/** Each transaction first reads one of the keys and then writes both, so the second to commit must have seen the first. */
const KEYS = ['x', 'y'] as const;
const UNWRITTEN_KEY = 'z';
const WINDOW = 1_000;
const OPTIONS: SessionOptions = {
  locking: 'optimistic',
  timeoutMs: 5_000,
  admissionWaitMs: 0,
  readValidation: 'none',
  decisionDurability: 'bestEffort',
  asyncRelease: false,
  priority: 'normal',
};
const NOW = { wall: wallMs(1_000), monotonic: monotonicMs(1_000) };

/** @param mistake planted on purpose, to see that the exploration finds it. */
export function transactionModel(
  bound: TransactionBound = DEFAULT_TRANSACTION_BOUND,
  mistake?: Mistake,
): StateModel<TransactionWorld, TransactionAction> {
  const keys = keysApart();
  const ids = [0, 1].map((client) => transactionIdOf(stampOf(client), 'i'));
  const idOf = (client: number): TransactionId => ids[client] as TransactionId;
  const setup: Setup = { bound, mistake, keys, ids, idOf };
  const START: TransactionWorld = {
    partitions: [EMPTY_PARTITION, EMPTY_PARTITION],
    clients: [0, 1].map((client) => ({
      session: newSession({ id: idOf(client), stamp: stampOf(client), options: OPTIONS, now: NOW.monotonic }),
      voting: undefined,
      calls: 0,
      waits: false,
      saw: undefined,
      told: undefined,
      retries: 0,
    })),
    asks: [],
    crashes: 0,
    losses: 0,
    impatience: 0,
  };
  return {
    initial: [[0, 1].reduce((world, client) => callNext(setup, world, client), START)],
    actions: (world) => actions(setup, world),
    next: (world, action) => next(setup, world, action),
    fingerprint: fold,
    properties: propertiesOf(keys, bound, (world) =>
      actions(setup, world).filter((one) => next(setup, world, one) !== undefined),
    ),
    describe,
  };
}

/** The constants of one model. */
interface Setup {
  readonly bound: TransactionBound;
  readonly mistake: Mistake | undefined;
  readonly keys: readonly string[];
  readonly ids: readonly TransactionId[];
  readonly idOf: (client: number) => TransactionId;
}

/**
 * The operations of a transaction before its commit. What it reads selects the protocol: a key that it does not write needs two
 * phases, and a key that it writes without a read excludes one round.
 */
function operationsOf({ keys, bound }: Setup, client: number): readonly SessionOperation[] {
  const own = keys[client] as string;
  const other = keys[1 - client] as string;
  const reads = { 'two-phase': [own, UNWRITTEN_KEY], short: [own], 'one-round': [own, other] };
  const gets = reads[bound.protocol ?? 'two-phase'].map((key) => ({ type: 'Get', key }) as const);
  return [...gets, setOf(own, client), setOf(other, client)];
}

/** Takes a step of a client's session machine, and puts its requests in flight. */
function step(
  setup: Setup,
  world: TransactionWorld,
  client: number,
  input: Parameters<typeof stepSession>[1],
  now = NOW,
): TransactionWorld {
  const known = world.clients[client] as Client;
  if (known.session === undefined) return world;
  const context = {
    now,
    partitions: 2,
    appliedOf: (group: GroupId) => (world.partitions[group - 1] as PartitionState).applied,
  };
  const { state, effects } = stepSession(known.session, input, context);
  let after: Client = { ...known, session: state };
  const asks = [...world.asks];
  const locking: { readonly ask: number; readonly code: TransactionCode }[] = [];
  for (const effect of effects) {
    if (effect.type === 'Ask') {
      const { ask, operation } = effect;
      if (operation.type === 'AcquireTransactionLocks') locking.push({ ask, code: TransactionCode.locked });
      else if (operation.type === 'ReleaseTransactionLocks')
        locking.push({ ask, code: TransactionCode.unlocked });
      else asks.push({ client, ask, operation, forsaken: false });
    } else if (effect.type === 'Reply') after = heard(after, effect.answer);
    else if (effect.type === 'Gone') after = { ...after, session: undefined };
  }
  const stepped = { ...world, asks, clients: world.clients.map((one, i) => (i === client ? after : one)) };
  if (effects.some(({ type }) => type === 'Ready'))
    return voted(
      setup,
      stepped,
      client,
      stepVoting(commitOf(state, context.appliedOf), now.monotonic, startOneRound),
    );
  return locking.reduce(
    (one, { ask, code }) => {
      const outcome = { family: 'transaction', code } as const;
      return step(setup, one, client, { type: 'Answered', ask, told: { type: 'Told', outcome } }, now);
    },
    callNext(setup, stepped, client),
  );
}

/** Puts the requests of a one-round commit in flight, and gives the session its result. */
function voted(
  setup: Setup,
  world: TransactionWorld,
  client: number,
  { commit, asks, verdict }: VotingStep,
): TransactionWorld {
  const sent = asks.map((asked) => ({ client, ...asked, forsaken: false }));
  const after = { ...change(world, client, { voting: commit }), asks: [...world.asks, ...sent] };
  return verdict === undefined ? after : step(setup, after, client, { type: 'Voted', verdict });
}

/** Gives the sender of a request its answer. @param outcome undefined if the answer is lost. */
function answer(
  setup: Setup,
  world: TransactionWorld,
  { client, ask, voter }: Asked,
  outcome: Outcome | undefined,
): TransactionWorld {
  if (voter === undefined) {
    const told: Told = outcome === undefined ? { type: 'Lost', reason: 'lost' } : { type: 'Told', outcome };
    return step(setup, world, client, { type: 'Answered', ask: ask as number, told });
  }
  const commit = world.clients[client]?.voting as OneRoundCommit;
  const stepped = stepVoting(commit, NOW.monotonic, (turn) =>
    voterAnswered(turn, voter, { outcome, reason: '', isByPartition: false }),
  );
  return voted(setup, world, client, stepped);
}

/** A client that was answered makes its next call at once. That step is local, so it needs no interleaving. */
function callNext(setup: Setup, world: TransactionWorld, client: number): TransactionWorld {
  const { session, calls, waits, told } = world.clients[client] as Client;
  const operations = operationsOf(setup, client);
  if (session === undefined || waits || told !== undefined || calls > operations.length) return world;
  const handle = { id: stampOf(client), coordinatorKey: 'c' };
  const operation = operations[calls];
  const call =
    operation === undefined
      ? ({ type: 'CommitTransaction', handle } as const)
      : ({ type: 'OperateInTransaction', handle, operationId: `${calls}`, operation } as const);
  const calling = change(world, client, { calls: calls + 1, waits: true });
  return step(setup, calling, client, { type: 'Called', caller: 1, call, until: monotonicMs(4_000) });
}

function apply(
  setup: Setup,
  world: TransactionWorld,
  group: number,
  requestId: string,
  operation: Operation,
): { readonly world: TransactionWorld; readonly outcome: Outcome } {
  const { mistake } = setup;
  const before = world.partitions[group - 1] as PartitionState;
  const index = logIndex(before.applied + 1);
  const stampedAt = { node: nodeId(9), wall: NOW.wall, counter: 0 } as Timestamp;
  const meant = misunderstood(mistake, operation);
  const command = { requestId: requestId as RequestId, basis: before.applied, stampedAt, operation: meant };
  const { state, outcome } = applyCommand(before, index, command, WINDOW);
  const partitions = world.partitions.map((one, i) => (i === group - 1 ? state : one));
  return { world: { ...world, partitions }, outcome };
}

function execute(setup: Setup, world: TransactionWorld, asked: Asked): TransactionWorld | undefined {
  const { mistake } = setup;
  const { client, ask, operation, forsaken } = asked;
  const left = { ...world, asks: world.asks.filter((one) => one !== asked) };
  const reply = (after: TransactionWorld, outcome: Outcome): TransactionWorld =>
    forsaken ? after : answer(setup, after, asked, outcome);
  const group = groupOfOperation(operation, 2);
  const state = world.partitions[group - 1] as PartitionState;
  // A request that meets a write intent waits until the intent is settled.
  if (intentsIn(state, operation).length > 0) return undefined;
  if (isRead(operation) && !isAhead(state, operation)) {
    return reply(left, answerRead(state, misunderstood(mistake, operation) as ReadOperation).outcome);
  }
  const applied = apply(setup, left, group, `${client}.${ask}`, operation);
  return reply(applied.world, applied.outcome);
}

function settleAll(
  setup: Setup,
  world: TransactionWorld,
  client: number,
  decision: Decision,
): TransactionWorld {
  const { idOf } = setup;
  const transaction = idOf(client);
  return world.partitions.reduce((after, one, place) => {
    if (preparedIn(one, transaction) === undefined) return after;
    const group = (place + 1) as GroupId;
    return apply(setup, after, group, `s${client}.${group}`, { type: 'Settle', group, transaction, decision })
      .world;
  }, world);
}

function actions(setup: Setup, world: TransactionWorld): readonly TransactionAction[] {
  const { bound, ids } = setup;
  const found: TransactionAction[] = [];
  world.clients.forEach((known, client) => {
    if (!hasCoordinator(known)) return;
    if (isPaused(known) && known.retries < bound.retries) found.push({ type: 'TryAgain', client });
    if (world.crashes < bound.crashes) found.push({ type: 'Crash', client });
  });
  for (const { client, ask, forsaken, operation } of world.asks) {
    found.push({ type: 'Execute', client, ask });
    const isOfCommit = 'transaction' in operation;
    if (!forsaken && isOfCommit && world.losses < bound.losses) found.push({ type: 'Lose', client, ask });
  }
  world.partitions.forEach((state, place) => {
    forEachPrepared(state, (name) => {
      const anchor = askedBy(world, place + 1, name);
      const client = ids.indexOf(name);
      const end = decisionIn(world, anchor, name);
      if (end !== undefined) found.push({ type: 'SettleFor', client, group: place + 1 });
      else if (isLeft(world, client, bound)) found.push({ type: 'DecideAgainst', client, anchor });
    });
    forEachUnfinished(state, (name, { state: is }) => {
      const client = ids.indexOf(name);
      const isPrepared = world.partitions.some((one) => preparedIn(one, name) !== undefined);
      if (is === 'Committed' && !isPrepared) found.push({ type: 'FinishFor', client, anchor: place + 1 });
      if (is === 'Undecided' && !isPrepared && isLeft(world, client, bound))
        found.push({ type: 'DecideAgainst', client, anchor: place + 1 });
    });
  });
  return found.filter((one, i) => found.findIndex((other) => describe(other) === describe(one)) === i);
}

function next(
  setup: Setup,
  world: TransactionWorld,
  action: TransactionAction,
): TransactionWorld | undefined {
  if (world.broken !== undefined) return undefined;
  try {
    return nextOf(setup, world, action);
  } catch (problem) {
    return { ...world, broken: String(problem) };
  }
}

function nextOf(
  setup: Setup,
  world: TransactionWorld,
  action: TransactionAction,
): TransactionWorld | undefined {
  const { mistake, idOf } = setup;
  const { client } = action;
  const known = world.clients[client] as Client;
  switch (action.type) {
    case 'Execute': {
      const asked = world.asks.find((one) => one.client === client && one.ask === action.ask);
      return asked && execute(setup, world, asked);
    }
    case 'Lose': {
      const asked = world.asks.find((one) => one.client === client && one.ask === action.ask);
      const asks = world.asks.map((one) => (one === asked ? { ...one, forsaken: true } : one));
      return asked && answer(setup, { ...world, asks, losses: world.losses + 1 }, asked, undefined);
    }
    case 'TryAgain': {
      const { session, voting } = known;
      const wakeAt = voting === undefined ? session?.wakeAt : wakeAtOf(voting, NOW.monotonic);
      if (wakeAt === undefined) return undefined;
      const trying = change(world, client, { retries: known.retries + 1 });
      const monotonic = monotonicMs(wakeAt);
      if (voting !== undefined)
        return voted(setup, trying, client, stepVoting(voting, monotonic, oneRoundDue));
      return step(setup, trying, client, { type: 'TimeCame' }, { wall: NOW.wall, monotonic });
    }
    case 'Crash': {
      // The coordinator's requests stay in flight. Losing one is the same as never delivering it.
      const asks = world.asks.map((one) => (one.client === client ? { ...one, forsaken: true } : one));
      return {
        ...change(world, client, { session: undefined, voting: undefined }),
        asks,
        crashes: world.crashes + 1,
      };
    }
    case 'DecideAgainst': {
      const transaction = idOf(client);
      const group = action.anchor as GroupId;
      const isImpatient = hasCoordinator(known);
      const decision = { type: 'Abort' } as const;
      const after =
        mistake === 'settled unasked'
          ? settleAll(setup, world, client, decision)
          : apply(setup, world, group, `d${client}.${world.impatience}`, {
              type: 'Decide',
              group,
              transaction,
              decision,
            }).world;
      return isImpatient ? { ...after, impatience: after.impatience + 1 } : after;
    }
    case 'SettleFor': {
      const transaction = idOf(client);
      const group = action.group as GroupId;
      const part = preparedIn(world.partitions[group - 1] as PartitionState, transaction);
      const decision = part && decisionIn(world, askedBy(world, group, transaction), transaction);
      if (decision === undefined) return undefined;
      return apply(setup, world, group, `s${client}.${group}`, {
        type: 'Settle',
        group,
        transaction,
        decision,
      }).world;
    }
    case 'FinishFor': {
      const group = action.anchor as GroupId;
      return apply(setup, world, group, `f${client}`, { type: 'Finish', group, transaction: idOf(client) })
        .world;
    }
  }
}

function setOf(key: string, client: number): SessionOperation {
  const value = Uint8Array.of(`${client}`.charCodeAt(0));
  return { type: 'Set', key, value, flags: SetFlag.set, compareValue: null, compareRevision: revision(0) };
}

function heard(client: Client, answer: SessionAnswer): Client {
  const { code, outcome } = answer;
  const answered = { ...client, waits: false };
  if (code === SessionCode.committed) return { ...answered, told: 'committed' };
  if (code === SessionCode.aborted) return { ...answered, told: 'aborted' };
  if (outcome !== undefined && outcome.family === undefined && client.saw === undefined) {
    return { ...answered, saw: outcome.value === null ? null : String.fromCharCode(...outcome.value) };
  }
  return answered;
}

function change(world: TransactionWorld, client: number, changed: Partial<Client>): TransactionWorld {
  return { ...world, clients: world.clients.map((one, i) => (i === client ? { ...one, ...changed } : one)) };
}

function hasCoordinator({ session, voting }: Client): boolean {
  return session !== undefined || voting !== undefined;
}

/** Undefined unless the client's commit is under way. */
function protocolOf({ session, voting }: Client): Protocol | undefined {
  if (voting !== undefined) return 'one-round';
  if (session?.phase.type !== 'Finalizing') return undefined;
  return session.phase.isShort ? 'short' : 'two-phase';
}

/** Whether a request of the client's commit waits to be repeated. */
function isPaused({ session, voting }: Client): boolean {
  if (voting !== undefined) return voting.voters.some(({ retryAt }) => retryAt !== undefined);
  return session?.phase.type === 'Finalizing' && session.phase.jobs.some(({ state }) => state === 'paused');
}

/** Whether another node may abort the transaction: its coordinator has crashed, or the bound allows an early timeout. */
function isLeft(world: TransactionWorld, client: number, bound: TransactionBound): boolean {
  return !hasCoordinator(world.clients[client] as Client) || world.impatience < bound.impatience;
}

/** The partition that a prepared one asks for the decision: the anchor, or in a one-round commit the other one. */
function askedBy(world: TransactionWorld, group: number, name: TransactionId): number {
  const state = world.partitions[group - 1] as PartitionState;
  return voteOf(state, name) === undefined ? (preparedIn(state, name)?.anchor ?? group) : 3 - group;
}

function decisionIn(world: TransactionWorld, anchor: number, name: TransactionId): Decision | undefined {
  const record = decisionOf(world.partitions[anchor - 1] as PartitionState, name);
  const other = (3 - anchor) as GroupId;
  const vote = voteOf(world.partitions[other - 1] as PartitionState, name);
  if (vote !== undefined) {
    const member = { number: 1, groups: vote.participants.map(({ group }) => group) };
    return decisionByVotes(member, (group) => voteIn(decisionOutcome(group === other ? vote : record)));
  }
  if (record?.state === 'Committed') return { type: 'Commit', at: record.at } as const;
  return record?.state === 'Aborted' ? ({ type: 'Abort' } as const) : undefined;
}

function stampOf(client: number): Timestamp {
  return { node: nodeId(client + 1), wall: wallMs(10 + client), counter: 0 } as Timestamp;
}

function propertiesOf(
  keys: readonly string[],
  { crashes, protocol = 'two-phase' }: TransactionBound,
  possible: (world: TransactionWorld) => readonly TransactionAction[],
): readonly Property<TransactionWorld>[] {
  const breach = (property: string, detail: string): Breach => ({ property, detail });
  const versions = (world: TransactionWorld, place: number): readonly string[] => {
    const entry = mapGet((world.partitions[place] as PartitionState).keys, keys[place] as string);
    if (entry === undefined) return [];
    return [entry, ...entry.history].map(({ value }) =>
      value instanceof Uint8Array ? String.fromCharCode(...value) : '',
    );
  };
  const hasIntent = (world: TransactionWorld): boolean =>
    world.partitions.some(({ transactions }) => transactions.intents.size > 0);
  const both = (world: TransactionWorld): readonly (readonly string[])[] => [
    versions(world, 0),
    versions(world, 1),
  ];
  return [
    {
      type: 'Always',
      name: 'assertions hold',
      breach: ({ broken }) => (broken === undefined ? undefined : breach('assertions hold', broken)),
    },
    {
      type: 'Always',
      name: 'all or nothing',
      breach(world) {
        if (hasIntent(world)) return undefined;
        const [x = [], y = []] = both(world);
        if (x.join() === y.join()) return undefined;
        return breach(
          'all or nothing',
          `one key was [${x.join(', ')}], the other [${y.join(', ')}], newest first`,
        );
      },
    },
    {
      type: 'Always',
      name: 'serializable',
      breach(world) {
        const [newest, oldest] = versions(world, 0).length === 2 ? versions(world, 0) : [];
        if (newest === undefined || oldest === undefined) return undefined;
        const [first, second] = [world.clients[Number(oldest)], world.clients[Number(newest)]];
        if (first?.saw === null && second?.saw === oldest) return undefined;
        return breach(
          'serializable',
          `${oldest} came before ${newest}, but they saw ${first?.saw} and ${second?.saw}`,
        );
      },
    },
    {
      type: 'Always',
      name: 'what was told is so',
      breach(world) {
        if (hasIntent(world)) return undefined;
        for (const [client, { told }] of world.clients.entries()) {
          const isThere = versions(world, 0).includes(`${client}`);
          const isWrong = told === 'committed' ? !isThere : told === 'aborted' && isThere;
          if (isWrong) return breach('what was told is so', `${client} was told that it is ${told}`);
        }
        return undefined;
      },
    },
    {
      type: 'Always',
      name: 'nothing is left behind',
      breach(world) {
        const isClean =
          !hasIntent(world) && world.partitions.every(({ transactions }) => transactions.open.size === 0);
        if (isClean || possible(world).length > 0) return undefined;
        const isWaiting = world.clients.some(hasCoordinator);
        return isWaiting
          ? undefined
          : breach('nothing is left behind', 'nothing can happen, and an intent or a record is there');
      },
    },
    sometimesHolds(`a commit is ${protocol}`, (world) =>
      world.clients.some((one) => protocolOf(one) === protocol),
    ),
    sometimesHolds('both commit', (world) => world.clients.every(({ told }) => told === 'committed')),
    sometimesHolds<TransactionWorld>('one is aborted', (world) =>
      world.clients.some(({ told }) => told === 'aborted'),
    ),
    ...(crashes === 0
      ? []
      : [
          sometimesHolds<TransactionWorld>(
            'one commits and its coordinator is gone',
            (world) =>
              world.clients.some(({ session, told }) => session === undefined && told === undefined) &&
              versions(world, 0).length > 0,
          ),
        ]),
  ];
}

/** Two keys in different partitions. */
function keysApart(): readonly string[] {
  return KEYS.map((name, place) => {
    for (let i = 0; ; i += 1) {
      const key = `${name}${i}`;
      if (groupOfOperation({ type: 'Get', key }, 2) === place + 1) return key;
    }
  });
}

function fold(world: TransactionWorld, into: Fingerprint): void {
  for (const { keys, transactions, lastModified, applied } of world.partitions) {
    putValue(into, [
      keys,
      transactions.prepared,
      transactions.open,
      transactions.closed,
      lastModified,
      applied,
    ]);
  }
  for (const client of world.clients) putValue(into, client);
  const asks = world.asks.toSorted((a, b) => a.client - b.client || (`${a.ask}` < `${b.ask}` ? -1 : 1));
  putValue(into, asks);
  putValue(into, [world.crashes, world.losses, world.impatience, world.broken]);
}

function describe(action: TransactionAction): string {
  const who = action.client === 0 ? 'a' : 'b';
  switch (action.type) {
    case 'Execute':
      return `${who}'s request ${action.ask} is executed`;
    case 'Lose':
      return `the answer to ${who}'s request ${action.ask} is lost`;
    case 'TryAgain':
      return `${who} tries again`;
    case 'Crash':
      return `the coordinator of ${who} crashes`;
    case 'DecideAgainst':
      return `somebody decides against ${who} in group ${action.anchor}`;
    case 'SettleFor':
      return `somebody settles ${who} in group ${action.group}`;
    case 'FinishFor':
      return `somebody finishes ${who}`;
  }
}
