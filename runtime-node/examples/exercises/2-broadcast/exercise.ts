/** The stages of the exercise on broadcast, and what they check. */

import { defineExercise, workloads } from 'wavetank';
import type { Scenario } from 'wavetank/sim';

export type Request = { readonly type: 'broadcast'; readonly value: number } | { readonly type: 'read' };
/** A read gets `values`. */
export type Answer =
  { readonly ok: true; readonly values?: undefined } | { readonly values: readonly number[] };

function clients(count: number, operationsPerClient: number, thinkMs: number) {
  return workloads.broadcast<Request, Answer>({
    requests: { broadcast: ({ value }) => ({ type: 'broadcast', value }), read: () => ({ type: 'read' }) },
    results: { read: ({ values }) => values as readonly number[] },
    workload: { clients: count, operationsPerClient, thinkMs, clientTimeoutMs: 1_000, untilCalm: true },
  });
}

/** A run of the profile `calm` would last for 45 seconds. */
const lasting =
  (ms: number) =>
  (drawn: Scenario): Scenario => ({
    ...drawn,
    calm: { ...drawn.calm, atMs: ms, limitMs: 20_000 },
    minimumMs: ms,
    linger: { events: 0, untilMs: 0 },
  });

/** Node 1 crashes before its disk has synced. Answers to what it has sent arrive after the restart, among new requests. */
function losingWrites(drawn: Scenario): Scenario {
  const [target, atMs] = [{ node: 1 }, 250 + 17 * (drawn.seed % 16)];
  return {
    ...lasting(1_000)(drawn),
    network: { ...drawn.network, minDelayUs: 30_000, maxDelayUs: 50_000 },
    workload: { ...drawn.workload, clientTimeoutMs: 120 },
    faults: [
      { type: 'StuckDisk', target, atMs: 0, untilMs: atMs + 1 },
      { type: 'Crash', target, atMs, untilMs: atMs + 2 },
    ],
  };
}

const RELIABLE = { linksLose: false, maxDown: 0 } as const;
/** About 100 operations a second, for 2 seconds. */
const BUSY = {
  nodes: [25],
  profiles: ['calm'],
  scenario: lasting(2_000),
  workload: clients(20, 100, 220),
  seeds: 2,
  answeredPercent: 100,
};

export const exercise = defineExercise({
  name: 'broadcast',
  nodes: [4, 6],
  paceMs: 200,
  fixedSeeds: 2,
  seeds: 16,
  maxEvents: 100_000,
  workload: clients(3, 12, 300),
  stages: [
    {
      name: 'no faults',
      points: 1,
      assumes: RELIABLE,
      profiles: ['calm'],
      scenario: lasting(3_000),
      seeds: 4,
      answeredPercent: 100,
      hint: 'A node that learns a value must tell the nodes in context.neighbours.',
    },
    {
      name: 'neighbours',
      points: 1,
      assumes: { ...RELIABLE, topology: 'grid' },
      seeds: 8,
      answeredPercent: 80,
      hint: 'A value needs several hops, so nodes must pass it on. The grid has circles: what does a node do with a value that it knows?',
    },
    {
      name: 'partitions',
      points: 2,
      fixedSeeds: 6,
      assumes: { maxDown: 0, topology: 'grid' },
      answeredPercent: 80,
      hint: 'Who repeats a lost message, and until when? A message can also arrive twice. Answer the client without waiting for other nodes.',
    },
    {
      name: 'crashes',
      points: 2,
      assumes: { topology: 'grid' },
      answeredPercent: 60,
      hint: 'Which field must be in durableFields? A crash also drops all timers. Does a restarted node still send what it owes?',
    },
    {
      name: 'lost writes',
      points: 1,
      nodes: [2],
      profiles: ['calm'],
      workload: clients(10, 8, 20),
      answeredPercent: 0,
      scenario: losingWrites,
      hint: 'Find the crash that loses a write. Had the node acknowledged those values before, or told another node how many it has?',
    },
    {
      ...BUSY,
      name: 'thrift',
      points: 2,
      assumes: { ...RELIABLE, linkMs: 100, topology: 'grid' },
      atMost: { messagesPerOperation: 20, spreadMs: 2_000 },
      hint: 'One message for each value and link is too much. Collect values for a moment, and send them together.',
    },
    {
      ...BUSY,
      name: 'speed',
      points: 2,
      assumes: { ...RELIABLE, linkMs: 100 },
      atMost: { messagesPerOperation: 20, spreadMs: 600 },
      hint: 'Here every node is a neighbour, but you need not use every link. Which few links connect all nodes in two hops?',
    },
  ],
});
