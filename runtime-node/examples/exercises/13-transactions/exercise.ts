/** Transactions that are always available: their requests, the stages and their checks. */

import { defineExercise, workloads } from 'wavetank';
import type { Fault, Operation, Scenario } from 'wavetank/sim';

export type Step =
  | { readonly type: 'append'; readonly key: string; readonly value: number }
  | { readonly type: 'read'; readonly key: string };
export type Request = { readonly type: 'transaction'; readonly id: string; readonly steps: readonly Step[] };
/** One list for each read step. */
export type Answer = { readonly lists: readonly (readonly number[])[] };

type History = readonly Operation<{ readonly steps: readonly Step[] }, Answer>[];

const FAULTS_MS = 4_000;
/** While no message is lost, a read may lack the appends of this time. */
const STALE_MS = 3_000;

function clients(
  isolation: 'strict-serializable' | 'read-uncommitted' | 'read-committed',
  operationsPerClient = 30,
  thinkMs = 100,
) {
  return workloads.transactions<Request, Answer>({
    isolation,
    requests: { transaction: ({ id = 'final', steps }) => ({ type: 'transaction', id, steps }) },
    results: { transaction: ({ lists }) => lists },
    workload: { clients: 4, operationsPerClient, thinkMs, clientTimeoutMs: 1_000, untilCalm: true },
  });
}

/** A read after an append to the same key would show the place of that append, which a node that is cut off cannot know. */
function readsFirst(workload: ReturnType<typeof clients>): typeof workload {
  return {
    ...workload,
    next(context) {
      const { steps, ...transaction } = workload.next(context);
      const ofType = (type: Step['type']): readonly Step[] => steps.filter((step) => step.type === type);
      return { ...transaction, steps: [...ofType('read'), ...ofType('append')] };
    },
  };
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
  return {
    ...short(drawn, faults, LATE),
    workload: { ...drawn.workload, operationsPerClient: 50, thinkMs: 60, clientTimeoutMs: 100 },
  };
}

/** A transaction that sees one append of another must see all of them, in the lists that it reads. */
function areAtomic(history: History): true | string {
  const appendsOf = (steps: readonly Step[]) => steps.filter((step) => step.type === 'append');
  for (const { id, input, output } of history) {
    const reads = input.steps
      .filter(({ type }) => type === 'read')
      .map(({ key }, i) => ({ key, values: output?.lists[i] ?? [] }));
    const seen = new Set(reads.flatMap(({ values }) => values));
    for (const writer of history) {
      const appends = appendsOf(writer.input.steps);
      const found = appends.find(({ value }) => seen.has(value));
      const missing =
        found &&
        appends.find(({ key, value }) =>
          reads.some((read) => read.key === key && !read.values.includes(value)),
        );
      if (found !== undefined && missing !== undefined)
        return `Transaction #${id} saw ${found.value} in ${found.key}, but not ${missing.value} in ${missing.key}. Transaction #${writer.id} appended both`;
    }
  }
  return true;
}

/** An empty list fits every weak level. So without this, a node could show nothing until the final reads. */
function areRecent(history: History): true | string {
  for (const { id, node, input, output, invokedAt } of history) {
    if (output === undefined) continue;
    const keys = input.steps.filter(({ type }) => type === 'read').map(({ key }) => key);
    const missing = history
      .filter(({ answeredAt = Infinity }) => answeredAt + 1_000 * STALE_MS < invokedAt)
      .flatMap((writer) => writer.input.steps.filter((step) => step.type === 'append'))
      .find(({ key, value }) => keys.some((each, i) => each === key && !output.lists[i]?.includes(value)));
    if (missing !== undefined)
      return `Transaction #${id} at node ${node} lacks ${missing.value} in ${missing.key}, whose append was answered more than ${STALE_MS} ms before`;
  }
  return true;
}

function areQuick(history: History): true | string {
  const slow = history.find(({ invokedAt, answeredAt = Infinity }) => answeredAt - invokedAt > 500_000);
  return (
    slow === undefined ||
    `Node ${slow.node} got a transaction at ${Math.floor(slow.invokedAt / 1_000)} ms, and had not answered 500 ms later`
  );
}

const ATOMIC = 'a transaction is seen whole or not at all';
const RECENT = 'a read is not too old';
const AVAILABLE = 'a transaction needs no other node';

export const exercise = defineExercise({
  name: 'transactions',
  nodes: [3, 5],
  paceMs: 500,
  profiles: ['calm'],
  assumes: { maxDown: 0 },
  workload: readsFirst(clients('read-committed')),
  seeds: 6,
  fixedSeeds: 3,
  maxEvents: 100_000,
  hints: {
    [RECENT]: 'A read must show all that has its place. How long does an append take to reach every node?',
    [ATOMIC]: 'Do the appends of a transaction travel together, and does a node apply them in one step?',
  },
  stages: [
    {
      name: 'one node',
      points: 1,
      seeds: 2,
      nodes: [1],
      workload: clients('strict-serializable'),
      answeredPercent: 100,
      scenario: (drawn) => short(drawn),
      hint: 'Do the steps in their order. A read shows the earlier appends of its own transaction, and not the later ones.',
    },
    {
      name: 'read uncommitted',
      points: 2,
      assumes: { linksLose: false, maxDown: 0 },
      workload: readsFirst(clients('read-uncommitted')),
      properties: ({ atEnd }) => [atEnd(RECENT, (_cluster, history) => areRecent(history))],
      scenario: (drawn) => short(drawn, [], LATE),
      hint: 'All nodes must put the transactions into the same order, in all lists. Who decides that order?',
    },
    {
      name: 'read committed',
      points: 2,
      assumes: { linksLose: false, maxDown: 0 },
      properties: ({ atEnd }) => [
        atEnd(ATOMIC, (_cluster, history) => areAtomic(history)),
        atEnd(RECENT, (_cluster, history) => areRecent(history)),
      ],
      scenario: (drawn) => short(drawn, [], LATE),
      hint: 'Does a node show an append before it knows its place? Or has a read seen a transaction that was half applied?',
    },
    {
      name: 'lost and repeated messages',
      points: 2,
      scenario: (drawn) => short(drawn, [], { ...LATE, lossChance: 150_000, duplicateChance: 300_000 }),
      hint: 'Send a transaction until you see it in the order. How does its receiver know that it already has it?',
    },
    {
      name: 'partitions',
      points: 2,
      seeds: 3,
      properties: ({ atEnd }) => [atEnd(AVAILABLE, (_cluster, history) => areQuick(history))],
      scenario: partitions,
      hint: 'Answer at once, from what the node has. Keep the appends, and pass them on when the link is back.',
    },
    {
      name: 'restarts',
      points: 2,
      assumes: {},
      profiles: ['short', 'contention', 'rounds'],
      hint: 'An answered transaction may be on only one node. Which fields must be in durableFields, and who sends it after a restart?',
    },
    {
      name: 'lost writes',
      points: 1,
      nodes: [3],
      assumes: {},
      scenario: lostWrites,
      hint: 'Find the crash that loses a write. Had the node told a client or another node of that transaction before?',
    },
    {
      name: 'a sick node',
      points: 1,
      seeds: 6,
      fixedSeeds: 6,
      nodes: [3],
      assumes: { lastingFaults: ['down', 'deaf', 'mute', 'slow', 'stuck disk', 'flapping'] },
      profiles: ['lasting'],
      scenario: (drawn) => ({ ...drawn, calm: { ...drawn.calm, limitMs: 10_000 } }),
      hint: 'One node stays sick, and it may be node 1. Does a transaction wait for it, at once or when many appends are on their way?',
    },
  ],
});
