/**
 * A bank on two Raft groups. Each group replicates a versioned partition with half of the accounts. A coordinator moves money by
 * two-phase commit over write intents, and an audit reads all accounts at one timestamp. Every node runs all three actors.
 */

import { castDraft, isDraft, original, type Draft } from 'immer';
import { createMachine, dataCodec, defineSystem, type Actor, type ProtocolContext } from 'wavetank';
import * as core from 'wavetank/core';
import { KeyValueCode, TransactionCode } from 'wavetank/core';

/** The bug: a group rolls an old write intent back by itself, although its transaction may be committed. */
const PLANTED_BUG: boolean = true;

const SHARDS = { ada: 'east', bob: 'east', cy: 'west', di: 'west' } as const;
const GROUPS = { east: core.groupId(1), west: core.groupId(2) };
const ACCOUNTS = Object.keys(SHARDS) as readonly Account[];
const OPENING_BALANCE = 100;
const OPTIONS: core.RaftOptions = { ...core.DEFAULT_RAFT_OPTIONS, electionTimeoutMs: 300 };
/** In entries of the log: how long a partition remembers a request, and how often it takes a snapshot. */
const [RETRY_WINDOW, SNAPSHOT_EVERY] = [100, 200];
const [RETRY_MS, STALE_INTENT_MS, GIVE_UP_MS] = [150, 300, 3_000];

type Account = keyof typeof SHARDS;
type Shard = keyof typeof GROUPS;
type Request = { type: 'Transfer'; from: Account; to: Account; amount: number } | { type: 'Audit' };
type Answer =
  { type: 'Done' | 'TooLittle' | 'Conflict' | 'Unknown' } | { type: 'Balances'; balances: number[] };
type Task = Request | { type: 'Recover'; transaction: core.TransactionId };
type Message =
  | { to: Shard; type: 'Raft'; message: core.RaftMessage<core.PartitionState> }
  | { to: Shard; type: 'Submit'; command: core.Command }
  | { to: 'coordinator'; type: 'Result'; requestId: string; outcome: core.Outcome }
  | { to: 'coordinator'; type: 'Applied'; shard: Shard; index: core.LogIndex }
  | { to: 'coordinator'; type: 'Recover'; transaction: core.TransactionId };
type Context = ProtocolContext<Message, Answer>;

function decode<Value>(bytes: Uint8Array): Value {
  const decoded = dataCodec<Value>().decode(bytes);
  if (!decoded.ok) throw new Error(decoded.reason);
  return decoded.value;
}

/** Raft and the partition are immutable values, and would be slow as drafts. */
function plain<Value>(value: Value & Draft<Value>): Value {
  return isDraft(value) ? original<Value>(value) : value;
}

// One replica of a shard: Raft, and the partition to which it applies the log.

interface Replica extends core.DurableImage<core.PartitionState> {
  readonly raft: core.RaftState<core.PartitionState> | undefined;
  readonly partition: core.PartitionState;
  readonly writes: number;
  /** The applied index at the last search for stale intents. */
  readonly sweptAt: number;
}

function replica(shard: Shard): Actor<Replica, Message, never, Answer, string> {
  function raftOf({ raft }: Draft<Replica>): core.RaftState<core.PartitionState> {
    if (raft === undefined) throw new Error('the replica has not started');
    return plain<core.RaftState<core.PartitionState>>(raft);
  }

  function feed(state: Draft<Replica>, context: Context, input: core.RaftInput<core.PartitionState>): void {
    const write = core.writeNumber(state.writes + 1);
    const step = core.stepRaft(
      raftOf(state),
      { options: OPTIONS, now: context.now.monotonic, entropy: context.entropy, write },
      input,
    );
    state.raft = castDraft(step.state);
    for (const effect of step.effects) {
      if (effect.type === 'Send')
        context.sendToNode(effect.to, { to: shard, type: 'Raft', message: effect.message });
      else if (effect.type === 'Persist') store(state, effect);
    }
    // Nothing leaves an actor's node before the changes so far are durable. So Raft may count the write as done.
    if (state.writes === write) feed(state, context, { type: 'WritesCompleted', through: write });
  }

  function store(
    state: Draft<Replica>,
    { hardState, snapshot, replacesLog, append }: core.RaftWrite<core.PartitionState>,
  ): void {
    const [oldBase, base] = [state.snapshot?.index ?? 0, (snapshot ?? state.snapshot)?.index ?? 0];
    let entries = replacesLog ? [] : plain<Replica['entries']>(state.entries).slice(base - oldBase);
    if (append !== undefined)
      entries = [...entries.slice(0, append.firstIndex - base - 1), ...append.entries];
    Object.assign(state, hardState, snapshot && { snapshot }, { entries, writes: state.writes + 1 });
  }

  function apply(state: Draft<Replica>, context: Context): void {
    const { snapshot, log, commit, role } = raftOf(state);
    let partition = plain<core.PartitionState>(state.partition);
    if (partition.applied === commit) return;
    if (snapshot !== undefined && snapshot.index > partition.applied) partition = snapshot.state;
    while (partition.applied < commit) {
      const index = core.logIndex(partition.applied + 1);
      const { payload } = core.entryAt(log, index);
      if (payload.length === 0) {
        partition = core.applyNothing(partition, index, RETRY_WINDOW);
        continue;
      }
      const command = decode<core.Command>(payload);
      const { operation, requestId, stampedAt } = command;
      const applied = core.applyCommand(partition, index, command, RETRY_WINDOW);
      partition = applied.state;
      // A read in the log moves the partition's time, so that no later write changes what the read has seen.
      const outcome = operation.type === 'Get' ? core.executeRead(partition, operation) : applied.outcome;
      const mustWait =
        core.intentsIn(partition, operation).length > 0 || applied.outcome.code === KeyValueCode.mustRetry;
      if (role === 'leader' && !mustWait)
        context.sendToNode(stampedAt.node, { to: 'coordinator', type: 'Result', requestId, outcome });
    }
    state.partition = castDraft(partition);
    context.send({ to: 'coordinator', type: 'Applied', shard, index: commit });
    if (commit - (snapshot?.index ?? 0) >= SNAPSHOT_EVERY)
      feed(state, context, { type: 'Compact', index: commit, state: partition, keepEntries: 10 });
  }

  /** The coordinator of an old write intent may have crashed. */
  function sweep(state: Draft<Replica>, context: Context): void {
    const partition = plain<core.PartitionState>(state.partition);
    core.forEachPrepared(partition, (transaction, { index }) => {
      if (index <= state.sweptAt && raftOf(state).role === 'leader')
        context.send({ to: 'coordinator', type: 'Recover', transaction });
    });
    state.sweptAt = partition.applied;
  }

  return {
    initial: {
      term: core.term(0),
      vote: core.NO_NODE,
      snapshot: undefined,
      entries: [],
      raft: undefined,
      partition: core.EMPTY_PARTITION,
      writes: 0,
      sweptAt: 0,
    },
    durableFields: ['term', 'vote', 'snapshot', 'entries'],
    start(state, { node, nodes, now, random }) {
      const members = { group: GROUPS[shard], self: core.nodeId(node), voters: nodes.map(core.nodeId) };
      const patienceMs = OPTIONS.electionTimeoutMs + random(OPTIONS.electionTimeoutMs);
      state.raft = castDraft(core.restoreRaft(members, plain<Replica>(state), now.monotonic, patienceMs));
    },
    receive(state, message, context) {
      const { leader, role } = raftOf(state);
      if (message.type === 'Raft')
        feed(state, context, {
          type: 'MessageReceived',
          from: core.nodeId(context.from),
          message: message.message,
        });
      else if (message.type === 'Submit' && role === 'leader')
        feed(state, context, { type: 'Propose', payload: dataCodec().encode(message.command) });
      else if (leader !== core.NO_NODE && context.from === context.node) context.sendToNode(leader, message);
    },
    timeout: (state, name, context) =>
      name === 'raft' ? feed(state, context, { type: 'Tick' }) : sweep(state, context),
    settle(state, context) {
      apply(state, context);
      context.setTimer('raft', Math.max(0, (core.nextDeadline(raftOf(state)) ?? 0) - context.now.monotonic));
      if (!context.hasTimer('sweep')) context.setTimer('sweep', STALE_INTENT_MS);
    },
  };
}

// The transactions. Each yields an operation for a shard, and gets its outcome.

type Steps<Result> = Generator<readonly [Shard, core.Operation], Result, core.Outcome>;

function* read(key: Account, at?: core.Timestamp): Steps<core.KeyValueOutcome & { balance: number }> {
  const outcome = (yield [SHARDS[key], { type: 'Get', key, ...(at && { at }) }]) as core.KeyValueOutcome;
  if (outcome.value !== null) return { ...outcome, balance: decode(outcome.value) };
  return { ...outcome, balance: OPENING_BALANCE, revision: core.revision(-1) };
}

function later(a: core.Timestamp, b: core.Timestamp): core.Timestamp {
  return core.compareTimestamps(a, b) > 0 ? a : b;
}

function* audit(begun: core.Timestamp): Steps<Answer> {
  let at = begun;
  for (const account of ACCOUNTS) at = later(at, (yield* read(account)).lastModified);
  const balances: number[] = [];
  for (const account of ACCOUNTS) {
    const { code, balance } = yield* read(account, at);
    // A partition keeps only the last versions of a key.
    if (code !== KeyValueCode.got && code !== KeyValueCode.doesNotExist) return { type: 'Conflict' };
    balances.push(balance);
  }
  return { type: 'Balances', balances };
}

function* transfer(job: Job, { from, to, amount }: Extract<Request, { type: 'Transfer' }>): Steps<Answer> {
  const { transaction } = job;
  const changes = [
    { key: from, by: -amount, ...(yield* read(from)) },
    { key: to, by: amount, ...(yield* read(to)) },
  ];
  if (changes.some(({ balance, by }) => balance + by < 0)) return { type: 'TooLittle' };
  let at = job.begun;
  for (const shard of ['east', 'west'] as const) {
    const own = changes.filter(({ key }) => SHARDS[key] === shard);
    const prepare: core.PrepareOperation = {
      type: 'Prepare',
      group: GROUPS[shard],
      transaction,
      since: job.since[shard],
      // The anchor stores the decision.
      anchor: GROUPS.east,
      ...(shard === 'east' && { participants: [{ group: GROUPS.east }, { group: GROUPS.west }] }),
      reads: own.map(({ key, value, revision }) => ({ type: 'Key', key, exists: value !== null, revision })),
      writes: own.map(({ key, balance, by }) => ({
        type: 'Set',
        key,
        value: dataCodec().encode(balance + by),
        revisions: 1,
      })),
    };
    const prepared = (yield [shard, prepare]) as core.TransactionOutcome;
    if (prepared.code !== TransactionCode.prepared)
      return yield* conclude(job, transaction, { type: 'Abort' });
    at = later(at, prepared.at ?? at);
  }
  return yield* conclude(job, transaction, { type: 'Commit', at });
}

/** The first decision in the anchor's log stands, whoever proposed it. */
function* conclude({ since }: Job, transaction: core.TransactionId, wanted: core.Decision): Steps<Answer> {
  const anchor = { group: GROUPS.east, transaction };
  const { code, at } = (yield [
    'east',
    { type: 'Decide', ...anchor, decision: wanted, since: since.east },
  ]) as core.TransactionOutcome;
  const decision: core.Decision =
    code === TransactionCode.committed && at !== undefined ? { type: 'Commit', at } : { type: 'Abort' };
  for (const shard of ['east', 'west'] as const)
    yield [shard, { type: 'Settle', group: GROUPS[shard], transaction, decision }];
  yield ['east', { type: 'Finish', ...anchor }];
  return { type: decision.type === 'Commit' ? 'Done' : 'Conflict' };
}

function* recover(job: Job, transaction: core.TransactionId): Steps<Answer> {
  if (PLANTED_BUG)
    yield ['west', { type: 'Settle', group: GROUPS.west, transaction, decision: { type: 'Abort' } }];
  return yield* conclude(job, transaction, { type: 'Abort' });
}

// The coordinator stores nothing: after its crash, the shards recover its transactions.

interface Job {
  readonly task: Task;
  readonly token: number | undefined;
  readonly transaction: core.TransactionId;
  readonly begun: core.Timestamp;
  /** Log indexes from before the job. With them, a partition refuses a request that it may have forgotten. */
  readonly since: Record<Shard, core.LogIndex>;
  readonly deadline: number;
  readonly outcomes: readonly core.Outcome[];
}

interface Coordinator {
  readonly clock: core.Timestamp;
  readonly applied: Job['since'];
  readonly jobs: Record<string, Job>;
}

function begin(state: Draft<Coordinator>, context: Context, task: Task, token?: number): void {
  const begun = (state.clock = core.nextTimestamp(state.clock, core.nodeId(context.node), context.now.wall));
  const transaction = core.transactionIdOf(begun, context.incarnation);
  state.jobs[transaction] = {
    task,
    token,
    transaction,
    begun,
    since: { ...state.applied },
    deadline: context.now.monotonic + GIVE_UP_MS,
    outcomes: [],
  };
  advance(state, transaction, context);
}

/** A state cannot hold a generator, so the job runs from its start with the outcomes so far. Then it sends its next operation. */
function advance({ jobs }: Draft<Coordinator>, id: string, context: Context): void {
  const job = jobs[id] as Job;
  const { task, outcomes, begun, since } = job;
  const steps =
    task.type === 'Audit'
      ? audit(begun)
      : task.type === 'Transfer'
        ? transfer(job, task)
        : recover(job, task.transaction);
  const next = outcomes.reduce((_, outcome) => steps.next(outcome), steps.next());
  if (next.done === true || context.now.monotonic > job.deadline) {
    if (job.token !== undefined)
      context.reply(job.token, next.done === true ? next.value : { type: 'Unknown' });
    Reflect.deleteProperty(jobs, id);
    return context.cancelTimer(id);
  }
  const [shard, operation] = next.value;
  const requestId = `${id} ${outcomes.length}` as core.RequestId;
  context.send({
    to: shard,
    type: 'Submit',
    command: { requestId, basis: since[shard], stampedAt: begun, operation },
  });
  context.setTimer(id, RETRY_MS);
}

const coordinator: Actor<Coordinator, Message, Request, Answer, string> = {
  initial: {
    clock: core.ZERO_TIMESTAMP,
    applied: { east: core.logIndex(0), west: core.logIndex(0) },
    jobs: {},
  },
  request: (state, request, token, context) => begin(state, context, request, token),
  timeout: advance,
  receive(state, message, context) {
    if (message.type === 'Applied') state.applied[message.shard] = message.index;
    if (message.type === 'Recover') begin(state, context, message);
    if (message.type !== 'Result') return;
    const job = Object.values(state.jobs).find(
      ({ transaction, outcomes }) => message.requestId === `${transaction} ${outcomes.length}`,
    );
    job?.outcomes.push(castDraft(message.outcome));
    if (job !== undefined) advance(state, job.transaction, context);
  },
};

export const system = defineSystem({
  name: 'sharded-bank',
  nodes: [3],
  settings: () => ({}),
  paceMs: () => 2 * OPTIONS.electionTimeoutMs,
  machine: ({ node, nodes }) =>
    createMachine({ node, nodes, actors: { east: replica('east'), west: replica('west'), coordinator } }),
  leads: ({ actors }) => actors.east.raft?.role === 'leader',
  describe: { hide: ['raft', 'entries', 'snapshot', 'partition', 'writes'] },
  clients: {
    workload: { clients: 3, thinkMs: 600, operationsPerClient: 12, clientTimeoutMs: GIVE_UP_MS },
    ask(_client, _number, below): Request {
      const from = below(4, 0);
      const [payer, payee] = [ACCOUNTS[from], ACCOUNTS[(from + 1 + below(3, 1)) % 4]] as [Account, Account];
      return below(4, 2) === 0
        ? { type: 'Audit' }
        : { type: 'Transfer', from: payer, to: payee, amount: 1 + below(60, 3) };
    },
    accepts(request) {
      const { type, from, to, amount } = Object(request) as {
        type: string;
        from: Account;
        to: Account;
        amount: number;
      };
      const areAccounts = ACCOUNTS.includes(from) && ACCOUNTS.includes(to) && from !== to;
      return (
        type === 'Audit' || (type === 'Transfer' && areAccounts && Number.isInteger(amount) && amount > 0)
      );
    },
    settles: ({ type }) => type !== 'Unknown',
    finalReads: (): readonly Request[] => [{ type: 'Audit' }],
    judge(history) {
      for (const { id, output, answeredAt: atUs = 0 } of history) {
        if (output?.type !== 'Balances') continue;
        const all = output.balances;
        if (all.reduce((a, b) => a + b) === OPENING_BALANCE * all.length && Math.min(...all) >= 0) continue;
        const detail = `an audit found ${all.join(' + ')}`;
        const failure = { property: 'each audit finds all the money', detail, atUs };
        return { verdict: 'invalid', failure, wrongId: id };
      }
      return { verdict: 'valid', failure: undefined };
    },
  },
  properties: ({ atEnd, sometimes }) => [
    sometimes('money moves', ({ up }) =>
      up.some(
        ({ state }) =>
          core.executeRead(state.actors.west.partition, { type: 'Get', key: 'cy' }).code === KeyValueCode.got,
      ),
    ),
    atEnd('an audit succeeds', (_, history) => history.some(({ output }) => output?.type === 'Balances')),
  ],
});
