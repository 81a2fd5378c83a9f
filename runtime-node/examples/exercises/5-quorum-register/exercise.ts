/** The quorum register: its requests, its stages and their checks. */

import { defineExercise, workloads } from 'wavetank';
import type { Fault, Scenario } from 'wavetank/sim';

export type Request = { readonly type: 'read' } | { readonly type: 'write'; readonly value: number };
export type Answer = { readonly type: 'Value'; readonly value: number | null } | { readonly type: 'Written' };

/** The most operations of a client while the faults last. */
const OPERATIONS = 20;
const FAULTS_MS = 3_000;
const RESTART_MS = 30;

const register = workloads.register<Request, Answer>({
  requests: { read: () => ({ type: 'read' }), write: ({ value }) => ({ type: 'write', value }) },
  results: { read: (answer) => (answer as Extract<Answer, { type: 'Value' }>).value },
  workload: { clients: 4, operationsPerClient: OPERATIONS, thinkMs: 20, clientTimeoutMs: 1_000 },
});

/** Most operations are reads, which notice mistakes. After the faults each node gets writes until it answers, and then a final read. */
const workload: typeof register = {
  ...register,
  next({ client, number, nodes, below }) {
    if (number <= OPERATIONS && below(4, 0) > 0) return { type: 'read', key: 'k1' };
    return { type: 'write', key: 'k1', id: `${client}:${number}`, nodes, value: 1_000 * client + number };
  },
};

/** Clients 1 and 2 begin with a write, at nodes 1 and 2. All other operations are reads. */
const competing: typeof register = {
  ...workload,
  next({ client, number, nodes }) {
    if (number <= OPERATIONS && (client > 2 || number > 1)) return { type: 'read', key: 'k1' };
    return { type: 'write', key: 'k1', id: `${client}:${number}`, nodes, value: 1_000 * client + number };
  },
  node: (request, { client, drawn }) =>
    request.type === 'write' && request.value % 1_000 === 1 ? client : drawn,
};

/** The drawn scenario, with fast disks. It ends as soon as the clients are done. */
function short(drawn: Scenario): Scenario {
  return {
    ...drawn,
    disk: { ...drawn.disk, minSyncUs: 100, maxSyncUs: 1_000 },
    calm: { atMs: FAULTS_MS, heal: 'all', limitMs: 30_000 },
    minimumMs: 0,
    linger: { events: 0, untilMs: 0 },
  };
}

/** Most messages take about a millisecond, and some up to 100 ms. So whole operations fit into the delay of one message. */
function uneven(drawn: Scenario, faults: Partial<Scenario['network']> = {}): Scenario {
  const delays = {
    minDelayUs: 200,
    maxDelayUs: 2_000,
    slowChance: 400_000,
    slowMaxDelayUs: 100_000,
    inOrder: false,
  };
  return { ...short(drawn), network: { ...drawn.network, ...delays, ...faults } };
}

/** On each link, the messages of some types are late, in turns of 100 ms. A write then stays on few nodes while whole reads come and go. */
function lateTypes(drawn: Scenario): Scenario {
  const faults = Array.from({ length: FAULTS_MS / 100 }, (_, i): Fault => ({
    type: 'Squall',
    atMs: 100 * i,
    untilMs: 100 * (i + 1),
    lossChance: 0,
    duplicateChance: 0,
    corruptChance: 0,
    maxDelayUs: 0,
    lateTypes: {
      typeChance: 400_000,
      choice: 100 * drawn.seed + i,
      byLink: true,
      lateChance: 1_000_000,
      minMs: 40,
      maxMs: 100,
    },
  }));
  return { ...uneven(drawn, { slowChance: 0 }), faults };
}

/** Both writes find the same version. One of their nodes is mute just when it sends its value, so only that node has it for a while. */
function competingWrites(drawn: Scenario): Scenario {
  return {
    ...short(drawn),
    network: { ...drawn.network, minDelayUs: 9_500, maxDelayUs: 10_500, inOrder: false },
    faults: [{ type: 'Mute', target: { node: 1 + (drawn.seed % 2) }, atMs: 26, untilMs: 45 }],
    workload: { ...drawn.workload, clients: 6, thinkMs: 1 },
  };
}

/** A minority of the nodes is gone for good. The seed says which, and when. */
function loseMinority({ seed, nodes }: Scenario): readonly Fault[] {
  return Array.from({ length: nodes >> 1 }, (_, i) => ({
    type: 'LoseDisk',
    atMs: 100 * (i + 1 + (seed % 4)),
    node: 1 + ((seed + i) % nodes),
  }));
}

/** The nodes restart in turn, faster than a slow message travels. So an answer to an earlier start meets a new operation. */
function quickRestarts(drawn: Scenario): Scenario {
  const faults = Array.from({ length: FAULTS_MS / RESTART_MS - 1 }, (_, i): Fault => ({
    type: 'Crash',
    atMs: RESTART_MS * (i + 1),
    untilMs: RESTART_MS * (i + 1) + 1,
    target: { node: 1 + (i % drawn.nodes) },
  }));
  const workload = { ...drawn.workload, thinkMs: 2, clientTimeoutMs: 100 };
  return {
    ...uneven(drawn, { slowChance: 300_000, slowMaxDelayUs: 300_000, duplicateChance: 500_000 }),
    faults,
    workload,
  };
}

/** Two nodes have slow disks. All lose power again and again, and those two come back first. */
function blackouts(drawn: Scenario): Scenario {
  const slow = [2, 3].map((node): Fault => ({
    type: 'SlowDisk',
    target: { node },
    syncMs: 150,
    atMs: 0,
    untilMs: FAULTS_MS,
  }));
  const crashes = Array.from({ length: 14 }, (_, i) => 200 * (i + 1)).flatMap((atMs) =>
    [1, 2, 3].map((node): Fault => ({
      type: 'Crash',
      target: { node },
      atMs,
      untilMs: atMs + (node === 1 ? 80 : 1),
    })),
  );
  const workload = { ...drawn.workload, thinkMs: 60, clientTimeoutMs: 100 };
  return { ...uneven(drawn, { slowChance: 0 }), faults: [...slow, ...crashes], workload };
}

export const exercise = defineExercise({
  name: 'quorum-register',
  nodes: [3, 5],
  paceMs: 200,
  fixedSeeds: 8,
  profiles: ['calm'],
  workload,
  properties: ({ atEnd }) => [
    atEnd('a write is answered with Written', (_cluster, history) =>
      history.every(
        ({ input, output }) => input.type !== 'write' || output === undefined || output.type === 'Written',
      ),
    ),
    atEnd('each node answers after the faults', ({ healed }, history) => {
      const silent = healed.filter(
        (node) => !history.some(({ client, output }) => client === `final ${node}` && output !== undefined),
      );
      return silent.length === 0 || `The final read at node ${silent.join(', ')} got no answer`;
    }),
  ],
  hints: {
    'a write is answered with Written': 'See the table of requests and answers in the task.',
    liveness:
      'An operation never ends. For which nodes does it wait, and can they all answer? Any majority must be enough.',
  },
  stages: [
    {
      name: 'one client',
      points: 1,
      seeds: 16,
      assumes: { linksLose: false, maxDown: 0 },
      workload: { ...workload, workload: { ...workload.workload, clients: 1 } },
      scenario: (drawn) => uneven(drawn),
      hint: 'A client may write at one node and then read at another. Which nodes must have the value before you answer the write, so that every later read meets one of them?',
    },
    {
      name: 'many clients',
      points: 2,
      fixedSeeds: 32,
      assumes: { linksLose: false, maxDown: 0 },
      scenario: lateTypes,
      hint:
        'Find the two values in the timeline. If both writes overlap: do all nodes agree which of them is newer, also when one node started both? ' +
        'If a read saw the new value and a later read the old one: how many nodes had the new value when the first read was answered?',
    },
    {
      name: 'competing writes',
      points: 1,
      seeds: 8,
      nodes: [3],
      assumes: { maxDown: 0 },
      workload: competing,
      scenario: competingWrites,
      hint: 'Two writes have the same count, and one of them is on a single node. Do all nodes agree which is newer? Has a read given that value without storing it at a majority?',
    },
    {
      name: 'lost and repeated messages',
      points: 2,
      assumes: { maxDown: 0 },
      scenario: (drawn) => uneven(drawn, { lossChance: 100_000, duplicateChance: 500_000 }),
      hint: 'Look for a message that arrives twice, or long after its time. How many different nodes had answered when the client got its answer, and did they answer this very question?',
    },
    {
      name: 'very late messages',
      points: 1,
      seeds: 8,
      assumes: { maxDown: 0 },
      scenario: (drawn) =>
        uneven(drawn, { slowChance: 150_000, slowMaxDelayUs: 1_500_000, duplicateChance: 300_000 }),
      hint: 'A message can be later than any timeout. Does a node go on without a majority when its timer fires, or store an old value over a newer one?',
    },
    {
      name: 'a minority fails',
      points: 2,
      seeds: 12,
      assumes: { linkMs: 5, maxDown: 'minority', majorityAnswers: true },
      scenario: (drawn) => ({ ...short(drawn), faults: loseMinority(drawn) }),
      hint: 'The failed nodes never come back, and any node may be among them. Does an operation need all nodes, or a particular one?',
    },
    {
      name: 'restarts',
      points: 2,
      profiles: ['contention', 'short'],
      hint: 'After a restart, a node has only its durable state, and messages from before may still arrive. What had it told others that it no longer knows?',
    },
    {
      name: 'quick restarts',
      points: 1,
      fixedSeeds: 16,
      nodes: [3],
      scenario: quickRestarts,
      hint: 'Look for an answer that was sent before a restart and arrives after it. Does the node use a number or a name for the second time?',
    },
    {
      name: 'lost writes',
      points: 1,
      seeds: 24,
      nodes: [3],
      scenario: blackouts,
      answeredPercent: 0,
      hint: 'Find the crash that loses a write. Had the node confirmed that value before it was on its disk?',
    },
  ],
});
