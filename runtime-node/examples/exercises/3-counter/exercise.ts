/** The stages of the exercise on a counter that converges, and what they check. */

import { defineExercise, workloads } from 'wavetank';
import type { Operation } from 'wavetank/sim';

export type Request = { readonly type: 'add'; readonly amount: number } | { readonly type: 'read' };
/** A read gets `value`. */
export type Answer = { readonly ok: true; readonly value?: undefined } | { readonly value: number };

function clients(decrements: boolean, operationsPerClient = 15, thinkMs = 250) {
  return workloads.counter<Request, Answer>({
    decrements,
    requests: { add: ({ amount }) => ({ type: 'add', amount }), read: () => ({ type: 'read' }) },
    results: { read: ({ value }) => value as number },
    workload: { clients: 4, operationsPerClient, thinkMs, clientTimeoutMs: 1_000, untilCalm: true },
  });
}

const CALM_MS = 8_000;
/** Without faults, a read may lack the adds of this time. */
const STALE_MS = 3_000;

type History = readonly Operation<{ readonly type: string; readonly amount?: number }, Answer>[];

/** Without this, a node could show 0 until the clients have stopped. All amounts must be positive. */
function readsAreRecent(history: History): true | string {
  for (const { id, node, output, invokedAt } of history) {
    const least = history
      .filter(({ answeredAt = Infinity }) => answeredAt + 1_000 * STALE_MS < invokedAt)
      .reduce((sum, { input: { amount = 0 } }) => sum + amount, 0);
    if (output?.value !== undefined && output.value < least)
      return `Read #${id} at node ${node} shows ${output.value}, but adds of ${least} were answered more than ${STALE_MS} ms before`;
  }
  return true;
}

const RECENT = 'a read is not too old';

export const exercise = defineExercise({
  name: 'counter',
  nodes: [3, 5],
  paceMs: 200,
  fixedSeeds: 2,
  seeds: 16,
  maxEvents: 100_000,
  answeredPercent: 80,
  // A run of the profile `calm` would last for 45 seconds.
  scenario: (drawn) =>
    drawn.faults.length > 0
      ? drawn
      : { ...drawn, calm: { ...drawn.calm, atMs: CALM_MS }, minimumMs: CALM_MS },
  hints: { [RECENT]: 'A read must count what the node has heard of the others. How often do they tell it?' },
  stages: [
    {
      name: 'no faults',
      points: 1,
      workload: clients(false, 25),
      assumes: { linksLose: false, maxDown: 0 },
      properties: ({ atEnd }) => [atEnd(RECENT, (_cluster, history) => readsAreRecent(history))],
      profiles: ['calm'],
      seeds: 4,
      answeredPercent: 100,
      hint: 'Each node must hear of the adds of all others. Two nodes can add at the same time, so the greater of two totals is not their sum.',
    },
    {
      name: 'partitions',
      points: 2,
      workload: clients(false),
      assumes: { maxDown: 0 },
      hint: 'Send a message that does no harm when it comes twice or late, and repeat it. What if each node reports the sum of its own adds?',
    },
    {
      name: 'decrements',
      points: 1,
      workload: clients(true),
      assumes: { maxDown: 0 },
      hint: 'The greater of two sums need not be the newer one any more. Which numbers of a node still only grow?',
    },
    {
      name: 'crashes',
      points: 1,
      workload: clients(true),
      answeredPercent: 60,
      hint: 'A restarted node must go on from what it has told clients and other nodes. Which field must be in durableFields?',
    },
    {
      name: 'lost writes',
      points: 1,
      seeds: 6,
      nodes: [3],
      workload: clients(true, 20, 20),
      profiles: ['calm'],
      answeredPercent: 0,
      scenario: (drawn) => ({
        ...drawn,
        workload: { ...drawn.workload, clientTimeoutMs: 200 },
        faults: [
          { type: 'StuckDisk', target: { node: 1 }, atMs: 0, untilMs: 2_000 },
          { type: 'Crash', target: { node: 1 }, atMs: 1_900, untilMs: 2_000 },
        ],
        calm: { ...drawn.calm, atMs: 2_000 },
        minimumMs: 2_000,
      }),
      hint: 'Find the crash that loses a write. Had the node told a client or another node of those adds before?',
    },
    {
      name: 'small messages',
      points: 1,
      nodes: [3],
      workload: clients(true, 400, 40),
      assumes: { linksLose: false, maxDown: 0, linkMs: 10 },
      profiles: ['calm'],
      seeds: 2,
      answeredPercent: 100,
      atMost: { bytesPerOperation: 300 },
      hint: 'A message must not grow with the number of adds. A few numbers for each node are enough.',
    },
  ],
});
