/** The replicated log: its requests, its stages and their checks. */

import { defineExercise, workloads } from 'wavetank';
import type { Fault, Operation, Scenario } from 'wavetank/sim';

export type Request = { readonly type: 'append'; readonly value: number } | { readonly type: 'read' };
export type Answer =
  | { readonly type: 'Appended'; readonly position: number }
  | { readonly type: 'Values'; readonly values: readonly number[] };

type History = readonly Operation<{ readonly type: string; readonly value?: number }, Answer>[];

const FAULTS_MS = 4_000;
/** The time at which a node is lost for good. */
const LOSS_MS = 2_000;
/** Without faults, a read may lack the appends of this time. */
const STALE_MS = 3_000;

function clients(consistency: 'strong' | 'eventual', operationsPerClient = 30, thinkMs = 100) {
  return workloads.log<Request, Answer>({
    consistency,
    mayAskAgain: true,
    requests: { append: ({ value }) => ({ type: 'append', value }), read: () => ({ type: 'read' }) },
    results: {
      append: (answer) => (answer as Extract<Answer, { type: 'Appended' }>).position,
      read: (answer) => (answer as Extract<Answer, { type: 'Values' }>).values,
    },
    workload: { clients: 4, operationsPerClient, thinkMs, clientTimeoutMs: 1_000, untilCalm: true },
  });
}

/** The drawn scenario, with these faults and a fast network. */
function short(
  drawn: Scenario,
  faults: readonly Fault[] = [],
  network: Partial<Scenario['network']> = {},
): Scenario {
  return {
    ...drawn,
    faults,
    network: { ...drawn.network, minDelayUs: 1_000, maxDelayUs: 10_000, inOrder: false, ...network },
    disk: { ...drawn.disk, minSyncUs: 500, maxSyncUs: 5_000 },
    calm: { atMs: FAULTS_MS, heal: 'all', limitMs: 30_000 },
    minimumMs: FAULTS_MS,
    linger: { events: 0, untilMs: 0 },
  };
}

const LATE = { slowChance: 300_000, slowMaxDelayUs: 400_000 };

/** Each node is cut off in turn, for longer than a client waits. */
function partitions(drawn: Scenario): Scenario {
  const faults = [0, 1, 2].map((turn): Fault => ({
    type: 'Isolate',
    target: { node: 1 + ((drawn.seed + turn) % drawn.nodes) },
    atMs: 100 + 1_300 * turn,
    untilMs: 1_300 * (turn + 1),
  }));
  return short(drawn, faults);
}

/** The disk of one node stands still, and then the node crashes. That happens three times, and each node has its seeds. */
function lostWrites(drawn: Scenario): Scenario {
  const target = { node: 1 + (drawn.seed % drawn.nodes) };
  const faults = [300, 1_500, 2_700].flatMap((atMs): Fault[] => [
    { type: 'StuckDisk', target, atMs, untilMs: atMs + 610 },
    { type: 'Crash', target, atMs: atMs + 600, untilMs: atMs + 620 },
  ]);
  return { ...short(drawn, faults), workload: { ...drawn.workload, thinkMs: 40, clientTimeoutMs: 300 } };
}

/** What goes wrong just before a node is lost, by seed. */
function troubleOf(seed: number): {
  readonly lost: number;
  readonly faults: readonly Fault[];
  readonly beginMs: number;
} {
  const [one, other] = seed % 8 < 4 ? [2, 3] : [3, 2];
  // A crash may keep some of the writes of a stuck disk, so there must be few.
  const before = { atMs: LOSS_MS - (seed % 4 === 3 ? 150 : 800), untilMs: LOSS_MS + 10 };
  const isolate = (node: number): Fault => ({ type: 'Isolate', target: { node }, ...before });
  if (seed % 4 === 0) return { lost: one, faults: [isolate(one)], beginMs: 0 };
  if (seed % 4 === 1) return { lost: 1, faults: [isolate(1)], beginMs: before.atMs };
  if (seed % 4 === 2) return { lost: 1, faults: [isolate(other)], beginMs: 0 };
  // Only one other node hears of the appends, and its crash loses them.
  const faults: readonly Fault[] = [
    isolate(other),
    { type: 'StuckDisk', target: { node: one }, ...before },
    { type: 'Crash', target: { node: one }, atMs: LOSS_MS + 1, untilMs: LOSS_MS + 20 },
  ];
  return { lost: 1, faults, beginMs: before.atMs };
}

function loseNode(drawn: Scenario): Scenario {
  const { lost, faults, beginMs } = troubleOf(drawn.seed);
  const scenario = short(drawn, [...faults, { type: 'LoseDisk', node: lost, atMs: LOSS_MS }]);
  const impatient = { clients: 12, thinkMs: 40, clientTimeoutMs: 300, giveUpChance: 1_000_000 };
  return {
    ...scenario,
    workload: { ...drawn.workload, ...impatient, operationsPerClient: 12, beginMs, finalRequests: 'reads' },
    calm: { ...scenario.calm, atMs: LOSS_MS + 1_000 },
    minimumMs: LOSS_MS + 1_000,
  };
}

/** Node 1 is cut off, clients repeat their appends, and then it is lost. In odd seeds it restarts in between. */
function loseAfterRetries(drawn: Scenario): Scenario {
  const target = { node: 1 };
  const faults: readonly Fault[] = [
    { type: 'Isolate', target, atMs: 1_200, untilMs: LOSS_MS + 10 },
    ...(drawn.seed % 2 === 1 ? [{ type: 'Crash', target, atMs: 1_350, untilMs: 1_370 } as const] : []),
    { type: 'LoseDisk', node: 1, atMs: LOSS_MS },
  ];
  const scenario = loseNode(drawn);
  const workload = { ...scenario.workload, beginMs: 1_100, clientTimeoutMs: 200, giveUpChance: 200_000 };
  return { ...scenario, faults, workload };
}

/** The workload excuses a lost value if a node stays down, and this exercise does not. */
function survivorsHaveAll(healed: readonly number[], history: History): true | string {
  // Other checks name the cause if no append is answered.
  if (!history.some(({ input, output }) => input.type === 'append' && output !== undefined)) return true;
  for (const node of healed) {
    const last = history.findLast(
      ({ client, output }) => client === `final ${node}` && output !== undefined,
    )?.output;
    if (last?.type !== 'Values') return `The final read at node ${node} got no answer`;
    const lost = history.find(
      ({ input: { value }, output }) =>
        value !== undefined && output !== undefined && !last.values.includes(value),
    );
    if (lost !== undefined)
      return `The append of ${lost.input.value} was answered by node ${lost.node}, but node ${node} lacks that value in the end`;
  }
  return true;
}

function readsAreQuick(history: History): true | string {
  const slow = history.find(
    ({ input, invokedAt, answeredAt = Infinity }) =>
      input.type === 'read' && answeredAt - invokedAt > 500_000,
  );
  return (
    slow === undefined ||
    `The read that began at ${Math.floor(slow.invokedAt / 1_000)} ms had no answer 500 ms later`
  );
}

/** Without this, a node could show an empty log until the clients have stopped. */
function readsAreRecent(history: History): true | string {
  for (const read of history) {
    const { output, invokedAt } = read;
    if (output?.type !== 'Values') continue;
    const shown = new Set(output.values);
    const missing = history.find(
      ({ input: { value }, answeredAt = Infinity }) =>
        value !== undefined && answeredAt + 1_000 * STALE_MS < invokedAt && !shown.has(value),
    );
    if (missing !== undefined)
      return `Read #${read.id} at node ${read.node} lacks ${missing.input.value}, whose append was answered more than ${STALE_MS} ms before`;
  }
  return true;
}

const RECENT = 'a read is not too old';
const QUICK_READS = 'a read needs no other node';
const SURVIVORS = 'the other nodes have each answered value';

export const exercise = defineExercise({
  name: 'replicated-log',
  nodes: [3, 5],
  paceMs: 500,
  profiles: ['calm'],
  assumes: { maxDown: 0 },
  workload: clients('eventual'),
  seeds: 6,
  fixedSeeds: 3,
  maxEvents: 100_000,
  properties: ({ atEnd }) => [atEnd(SURVIVORS, ({ healed }, history) => survivorsHaveAll(healed, history))],
  hints: {
    [RECENT]: 'A read must show all that the node has. How long does a new entry take to reach every node?',
    'no value appears twice':
      'A client or the network repeats an append. Does node 1 look for the value before it gives a position?',
    liveness:
      'An append never ends. For which message does it wait, and does anybody send that again after a loss or a restart?',
  },
  stages: [
    {
      name: 'one node',
      points: 1,
      seeds: 2,
      nodes: [1],
      workload: clients('strong'),
      answeredPercent: 100,
      scenario: (drawn) => short(drawn),
      hint: 'Positions count from 0. A single node has nobody to wait for.',
    },
    {
      name: 'several nodes',
      points: 2,
      assumes: { linksLose: false, maxDown: 0 },
      scenario: (drawn) => short(drawn, [], LATE),
      hint: 'Only one node may give positions. Messages overtake each other: what does a node do with position 7 while it lacks position 6?',
    },
    {
      name: 'lost and repeated messages',
      points: 2,
      scenario: (drawn) => short(drawn, [], { ...LATE, lossChance: 150_000, duplicateChance: 300_000 }),
      hint: 'Repeat the entries until the other node says that it has them. What if it gets some of them for the second time?',
    },
    {
      name: 'partitions',
      points: 1,
      seeds: 3,
      scenario: partitions,
      properties: ({ atEnd }) => [atEnd(QUICK_READS, (_cluster, history) => readsAreQuick(history))],
      hint: 'A read may show an old log, so a node can answer it alone. How does a node get the entries that it missed while it was cut off?',
    },
    {
      name: 'restarts',
      points: 2,
      assumes: {},
      profiles: ['short', 'contention', 'rounds'],
      hint: 'Which field must be in durableFields? After a restart, how does a node learn what the others have?',
    },
    {
      name: 'lost writes',
      points: 1,
      nodes: [3],
      assumes: {},
      scenario: lostWrites,
      hint: 'Find the crash that loses a write. Had the node shown those entries to a client or to another node before?',
    },
    {
      name: 'a node is lost',
      points: 2,
      seeds: 16,
      fixedSeeds: 12,
      answeredPercent: 0,
      nodes: [3],
      assumes: {},
      scenario: loseNode,
      hint: 'On how many disks was the value when its client got the answer? If node 1 is lost, from whom does the shorter log get the rest?',
    },
    {
      name: 'retries before a loss',
      points: 1,
      fixedSeeds: 6,
      answeredPercent: 0,
      nodes: [3],
      assumes: {},
      scenario: loseAfterRetries,
      hint: 'Node 1 finds a repeated append in its log. Does that say that another disk has the value? What does node 1 know of the other disks after a restart?',
    },
    {
      name: 'a sick node',
      points: 1,
      seeds: 5,
      nodes: [3],
      // Node 1 is a group of its own, so no lasting fault hits it alone.
      assumes: {
        groups: [[1, 2, 3], [1]],
        lastingFaults: ['down', 'deaf', 'mute', 'slow', 'stuck disk', 'flapping'],
      },
      profiles: ['lasting'],
      scenario: (drawn) => ({ ...drawn, calm: { ...drawn.calm, limitMs: 10_000 } }),
      hint: 'Node 2 or node 3 stays sick. Any second disk is enough for an answer. Does an append wait for all nodes, or for a particular one?',
    },
    {
      name: 'small messages',
      points: 1,
      seeds: 1,
      nodes: [3],
      workload: clients('eventual', 400, 10),
      assumes: { linksLose: false, maxDown: 0, linkMs: 10 },
      answeredPercent: 100,
      atMost: { bytesPerOperation: 600 },
      properties: ({ atEnd }) => [
        atEnd(SURVIVORS, ({ healed }, history) => survivorsHaveAll(healed, history)),
        atEnd(RECENT, (_cluster, history) => readsAreRecent(history)),
      ],
      scenario: (drawn) => ({ ...short(drawn), calm: { ...drawn.calm, atMs: 20_000 }, minimumMs: 20_000 }),
      hint: 'A message must not grow with the log. Let each node say how long its log is, and send it only the rest.',
    },
  ],
});
