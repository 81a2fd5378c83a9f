/** The stages of the exercise on unique ids, and what they check. */

import { defineExercise, workloads } from 'wavetank';

export type Request = { readonly type: 'generate' };
export type Answer = { readonly id: string | number };

/** In the last stage, every id is a whole number below this. */
const ID_LIMIT = 100_000;

const isShort = (id: unknown): boolean => Number.isInteger(id) && Number(id) >= 0 && Number(id) < ID_LIMIT;

export const exercise = defineExercise({
  name: 'unique-ids',
  nodes: [3, 5],
  paceMs: 200,
  fixedSeeds: 2,
  seeds: 24,
  workload: workloads.uniqueIds<Request, Answer>({
    requests: { generate: () => ({ type: 'generate' }) },
    results: { generate: ({ id }) => id },
    workload: { clients: 4, operationsPerClient: 40, thinkMs: 100, clientTimeoutMs: 1_000, untilCalm: true },
  }),
  stages: [
    {
      name: 'no faults',
      points: 1,
      profiles: ['calm'],
      seeds: 8,
      answeredPercent: 100,
      hint: {
        'ids are unique': 'All nodes run the same code. What does a node know that differs from all others?',
        '*': 'The answer is { id }.',
      },
    },
    {
      name: 'partitions',
      points: 1,
      assumes: { maxDown: 0 },
      // Node 1 is cut off from the others for the whole storm.
      scenario: (drawn) => ({
        ...drawn,
        faults: [{ type: 'Split', atMs: 0, untilMs: drawn.calm.atMs, side: [1] }, ...drawn.faults],
      }),
      answeredPercent: 90,
      hint: {
        'ids are unique': 'A wall clock can jump back, and two requests can arrive in the same millisecond.',
        '*': 'A node that reaches no other node must still answer. Can it choose an id without asking?',
      },
    },
    {
      name: 'crashes',
      points: 2,
      answeredPercent: 60,
      hint: 'A restarted node begins with its initial state. Which field must be in durableFields? Is it on the disk when the answer leaves?',
    },
    {
      name: 'short ids',
      seeds: 64,
      points: 2,
      answeredPercent: 60,
      properties: ({ atEnd }) => [
        atEnd('ids are short', (_cluster, history) => {
          const long = history.find(({ output }) => output !== undefined && !isShort(output.id));
          return (
            long === undefined ||
            `A client got the id ${JSON.stringify(String(long.output?.id))}, which is no whole number from 0 to ${ID_LIMIT - 1}.`
          );
        }),
      ],
      hint: 'Random numbers collide in so small a range. Can you divide the numbers among the nodes beforehand?',
    },
  ],
});
