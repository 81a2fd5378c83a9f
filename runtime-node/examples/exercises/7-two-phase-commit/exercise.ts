/** Two-phase commit: the requests, the database of each node, the stages and their checks. */

import { defineExercise, type Actor } from 'wavetank';
import type { Cluster, Definition, Fault, Operation, Scenario } from 'wavetank/sim';

export type Request = { readonly type: 'transact'; readonly transaction: number };
export type Answer = { readonly type: 'Committed' } | { readonly type: 'Aborted' };

export type DatabaseMessage =
  | { readonly to: 'database'; readonly type: 'Prepare'; readonly transaction: number }
  | { readonly to: 'database'; readonly type: 'Commit'; readonly transaction: number }
  | { readonly to: 'database'; readonly type: 'Abort'; readonly transaction: number }
  | { readonly to: 'participant'; readonly type: 'Prepared'; readonly transaction: number }
  | { readonly to: 'participant'; readonly type: 'Refused'; readonly transaction: number };

type Status = 'prepared' | 'refused' | 'committed' | 'aborted';
/** By transaction. `mistake` describes a Commit or Abort that the database could not carry out. */
type DatabaseState = Record<number, Status> & { mistake?: string };
export type Database = Actor<DatabaseState, DatabaseMessage>;

/** The transactions of a client while the faults last. No database refuses a later one. */
const TRANSACTIONS = 10;

const isFinal = (transaction: number): boolean => transaction % 100 > TRANSACTIONS;
const refuses = (node: number, transaction: number): boolean =>
  !isFinal(transaction) && transaction % 13 === node;

const database: Database = {
  initial: {},
  durable: true,
  receive(state, { type, transaction }, { node, send }) {
    const status = state[transaction];
    if (type === 'Prepare') {
      const next = status ?? (refuses(node, transaction) ? 'refused' : 'prepared');
      state[transaction] = next;
      send({
        to: 'participant',
        type: next === 'prepared' || next === 'committed' ? 'Prepared' : 'Refused',
        transaction,
      });
    } else if (type === 'Commit' && (status === 'prepared' || status === 'committed'))
      state[transaction] = 'committed';
    else if (type === 'Abort' && status !== 'committed')
      state[transaction] = status === 'refused' ? status : 'aborted';
    else
      state.mistake = `The database of node ${node} gets ${type} for transaction ${transaction}, which it has ${status ?? 'not prepared'}`;
  },
};

type Nodes = Cluster<unknown, unknown>;
type History = readonly Operation<Request, Answer>[];

function databasesOf({ up }: Nodes): readonly { readonly node: number; readonly statuses: DatabaseState }[] {
  return up.map(({ id, state }) => {
    const statuses = (state as { actors?: { database?: DatabaseState } }).actors?.database;
    if (statuses === undefined)
      throw new Error('the machine must have the given `database` among its actors, as in the skeleton');
    return { node: id, statuses };
  });
}

/** The first transaction that some database has with this status, and of which `complain` says something. */
function findProblem(
  cluster: Nodes,
  status: Status,
  complain: (transaction: number, node: number) => string | undefined,
): true | string {
  for (const { node, statuses } of databasesOf(cluster))
    for (const transaction in statuses) {
      const problem =
        statuses[Number(transaction)] === status ? complain(Number(transaction), node) : undefined;
      if (problem !== undefined) return problem;
    }
  return true;
}

/** Says which running node has neither prepared nor committed the transaction. */
function objection(databases: ReturnType<typeof databasesOf>, transaction: number): string | undefined {
  const other = databases.find(
    ({ statuses }) => statuses[transaction] !== 'prepared' && statuses[transaction] !== 'committed',
  );
  return other && `node ${other.node} has ${other.statuses[transaction] ?? 'not prepared'} it`;
}

function isAtomic(cluster: Nodes): true | string {
  const databases = databasesOf(cluster);
  return (
    databases.find(({ statuses }) => statuses.mistake !== undefined)?.statuses.mistake ??
    findProblem(cluster, 'committed', (transaction, node) => {
      const other = objection(databases, transaction);
      return other && `Node ${node} has committed transaction ${transaction}, but ${other}`;
    })
  );
}

function areAnswersTrue(cluster: Nodes, history: History): true | string {
  const databases = databasesOf(cluster);
  for (const {
    input: { transaction },
    output,
  } of history) {
    if (output === undefined) continue;
    const told = `The client of transaction ${transaction} was told ${JSON.stringify(output)}`;
    if (output.type !== 'Committed' && output.type !== 'Aborted')
      return `${told}, which is no answer of this exercise`;
    const committer = databases.find(({ statuses }) => statuses[transaction] === 'committed');
    const other =
      output.type === 'Committed'
        ? objection(databases, transaction)
        : committer && `node ${committer.node} has committed it`;
    if (other !== undefined) return `${told}, but ${other}`;
  }
  return true;
}

function hasNoNeedlessAbort({ size }: Nodes, history: History): true | string {
  const nodes = Array.from({ length: size }, (_, i) => i + 1);
  const needless = history.find(
    ({ input, output }) =>
      output?.type === 'Aborted' && !nodes.some((node) => refuses(node, input.transaction)),
  );
  return (
    needless === undefined ||
    `Transaction ${needless.input.transaction} was aborted, although no database refuses it`
  );
}

type Given = Definition<unknown, unknown, unknown, Request, Answer, unknown>;

const properties: Given['properties'] = ({ always, atEnd }) => [
  always('a transaction commits everywhere or nowhere', isAtomic),
  atEnd('clients are told the truth', areAnswersTrue),
  atEnd('no transaction stays prepared', (cluster) =>
    findProblem(
      cluster,
      'prepared',
      (transaction, node) =>
        `Node ${node} has prepared transaction ${transaction}, and never learns the decision`,
    ),
  ),
  atEnd('a transaction commits after the faults', (_cluster, history) =>
    history.some(({ input, output }) => isFinal(input.transaction) && output?.type === 'Committed'),
  ),
];

/** The drawn scenario, with a fast network, and these faults until `atMs`. */
function withFaults(drawn: Scenario, atMs: number, faults: readonly Fault[]): Scenario {
  return {
    ...drawn,
    network: { ...drawn.network, minDelayUs: 1_000, maxDelayUs: 10_000, inOrder: false },
    disk: { ...drawn.disk, minSyncUs: 2_000, maxSyncUs: 10_000 },
    faults,
    calm: { atMs, heal: 'all', limitMs: 20_000 },
    minimumMs: atMs,
    linger: { events: 0, untilMs: 0 },
  };
}

/** A node is cut off for 12 seconds, while busy clients have transactions in every phase. */
function partitioned(drawn: Scenario): Scenario {
  const { seed, nodes, workload } = drawn;
  const cut = { target: { node: 1 + (seed % nodes) }, atMs: 150 + ((37 * seed) % 100), untilMs: 12_000 };
  const busy = { ...drawn, workload: { ...workload, thinkMs: 1 } };
  return withFaults(busy, cut.untilMs, [{ type: seed % 5 < 3 ? 'Deafen' : 'Isolate', ...cut }]);
}

/** Nodes crash right after their steps: any steps, or in odd seeds those that send before a write is on the disk. */
function crashing(drawn: Scenario): Scenario {
  const stepRule = {
    disruptions: ['crash'],
    aim: drawn.seed % 2 === 0 ? 'any node' : 'unsynced writes',
    kindChance: 1_000_000,
    strikeChance: 300_000,
    maxLaterSteps: 0,
    paceMs: 200,
    minMs: 1,
    maxMs: 100,
  } as const;
  const quiet = { lossChance: 0, duplicateChance: 0, corruptChance: 0, maxDelayUs: 0 };
  return withFaults(drawn, 4_000, [{ type: 'Squall', atMs: 0, untilMs: 4_000, ...quiet, stepRule }]);
}

export const exercise = defineExercise({
  name: 'two-phase-commit',
  nodes: [3, 4],
  paceMs: 500,
  fixedSeeds: 4,
  profiles: ['calm'],
  seeds: 24,
  clients: {
    ask: (client, number): Request => ({ type: 'transact', transaction: 100 * client + number }),
    workload: { clients: 3, operationsPerClient: TRANSACTIONS, thinkMs: 100, clientTimeoutMs: 1_000 },
  },
  system: (solution: {
    machine(member: { node: number; nodes: number; database: Database }): ReturnType<Given['machine']>;
  }) => ({
    machine: (member) => solution.machine({ ...member, database }),
  }),
  properties,
  hints: {
    'clients are told the truth':
      'A client may be answered only when the decision is final. Could a restart or a late message still change it?',
  },
  stages: [
    {
      name: 'no faults',
      points: 2,
      seeds: 6,
      assumes: { linkMs: 10, linksLose: false, maxDown: 0 },
      properties: (make) => [
        ...properties(make),
        make.atEnd('only a refusal aborts a transaction', hasNoNeedlessAbort),
      ],
      scenario: (drawn) => withFaults(drawn, 1_000, []),
      hint: 'Every database must vote, also that of the node that the client asked. How many votes does a commit need, and how many an abort? Who must hear the decision?',
    },
    {
      name: 'lost and repeated messages',
      points: 2,
      assumes: { maxDown: 0 },
      scenario: (drawn) =>
        withFaults(drawn, 3_000, [
          {
            type: 'Squall',
            atMs: 0,
            untilMs: 3_000,
            lossChance: 50_000,
            duplicateChance: 300_000,
            corruptChance: 0,
            maxDelayUs: 50_000,
          },
        ]),
      hint: {
        'no transaction stays prepared':
          'The decision was lost, or a request to prepare came after it. Either the coordinator or the participant must try again. When may it stop?',
        '*': 'Look for a message that arrives twice, or after the decision. Whose votes did the coordinator have?',
      },
    },
    {
      name: 'very late messages',
      points: 1,
      seeds: 8,
      assumes: { maxDown: 0 },
      scenario(drawn) {
        const scenario = withFaults(drawn, 5_000, []);
        const late = { slowChance: 200_000, slowMaxDelayUs: 3_000_000, duplicateChance: 200_000 };
        return { ...scenario, network: { ...scenario.network, ...late } };
      },
      hint: 'A request to prepare, a vote or a question can arrive long after the decision. What does its receiver still know of that transaction?',
    },
    {
      name: 'partitions',
      points: 2,
      assumes: { maxDown: 0 },
      scenario: partitioned,
      hint: {
        'no transaction stays prepared':
          'A partition may last longer than any fixed number of attempts. When may a node stop trying?',
        '*': 'A participant has voted yes, and then hears nothing for a long time. What may the coordinator have decided meanwhile? Which nodes may give up after a timeout, and which may not?',
      },
    },
    {
      name: 'restarts',
      points: 4,
      scenario: crashing,
      hint: {
        'no transaction stays prepared':
          'A restart drops timers and all state that is not durable. Who still knows that this transaction is open? What can a coordinator say about a transaction that it does not remember?',
        '*': 'Find the restart. Which vote or decision had the node sent before it, and was that on its disk by then?',
      },
    },
  ],
});
