import fc from 'fast-check';
import { expect, it } from 'vitest';
import { runSystem } from '../../../sim/index.js';
import { ECHO, quiet, systemOf, type Rest } from '../search/small-systems.js';

function requestsOf(clients: NonNullable<Rest['clients']>): readonly unknown[] {
  let asked: readonly unknown[] = [];
  const system = systemOf(ECHO, {
    clients: { ...clients, workload: { clients: 2, operationsPerClient: 10 } },
    properties: ({ atEnd }) => [
      atEnd('all', (_cluster, history) => (asked = history.map(({ input }) => input)).length > 0),
    ],
  });
  runSystem(system, quiet(system));
  return asked;
}

it('an arbitrary gives varied requests, and the same ones in each run', () => {
  const clients = { ask: fc.record({ amount: fc.nat() }) };
  const requests = requestsOf(clients);

  expect(requests).toEqual(requests.map(() => ({ amount: expect.any(Number) })));
  expect(new Set(requests.map((request) => JSON.stringify(request))).size).toBeGreaterThan(10);
  expect(requestsOf(clients)).toEqual(requests);
});

it('a function may return an arbitrary', () => {
  expect(new Set(requestsOf({ ask: (client: number) => fc.constant(client) }))).toEqual(new Set([1, 2]));
});

it('each draw without a salt is a new one, and draws with the same salt agree', () => {
  const draws = requestsOf({
    ask: (_client, _number, below) => [below(1e9), below(1e9), below(1e9, 0), below(1e9, 0)],
  }) as readonly number[][];

  expect(new Set(draws.map((four) => new Set(four).size))).toEqual(new Set([3]));
  expect(draws.map((four) => four[2])).toEqual(draws.map((four) => four[3]));
});

it('anything else is refused', () => {
  expect(() => requestsOf({ ask: ['get'] as never })).toThrow('an arbitrary of fast-check');
});
