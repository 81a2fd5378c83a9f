import { expect, it } from 'vitest';
import type { Machine } from '../../../core/index.js';
import { runSystem } from '../../../sim/index.js';
import { quiet, systemOf, type AnyActor, type Rest } from '../search/small-systems.js';

const IDLE = Object.freeze({ job: null });
const CLIENTS: Rest = {
  nodes: [1],
  clients: {
    ask: (_client, number) => (number % 5 === 0 ? number : 'reset'),
    workload: { clients: 1, operationsPerClient: 8 },
  },
};

it.each([{ durableFields: ['current'] }, { durable: true }])(
  'an actor with %j may assign a constant',
  (durability) => {
    const worker: AnyActor = {
      initial: { current: IDLE },
      ...durability,
      request(own, request, token, { reply }) {
        own.current = request === 'reset' ? IDLE : { job: request };
        reply(token, 'done');
      },
    };
    const system = systemOf(worker, CLIENTS);

    const { verdict, warnings } = runSystem(system, quiet(system));

    expect([verdict, warnings]).toEqual(['valid', undefined]);
  },
);

it('a machine that compares its state with a constant is pure, and gets advice', () => {
  const machine: Machine<{ readonly current: object }, never, unknown, boolean, never> = {
    start: () => ({ state: { current: IDLE }, effects: [] }),
    step: (state, { events }) => ({
      state,
      effects: events.flatMap((event) =>
        event.type === 'RequestReceived'
          ? [{ type: 'Reply', token: event.token, answer: state.current === IDLE } as const]
          : [],
      ),
    }),
  };
  const system = systemOf({ initial: {} }, { ...CLIENTS, machine: () => machine } as never);

  const { verdict, warnings } = runSystem(system, quiet(system));

  expect([verdict, warnings]).toEqual(['valid', [expect.stringContaining('Compare a field instead')]]);
});
