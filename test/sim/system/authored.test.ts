import { expect, it } from 'vitest';
import { monotonicMs, type Machine } from '../../../core/index.js';
import { defineSystem, runSystem, type Definition } from '../../../sim/index.js';

interface State {
  readonly ticks: number;
}
type Parts = Partial<Definition<object, State, never, string, string, never>>;

const ticking: Machine<State, never, string, string, never> = {
  start: ({ now }) => ({
    state: { ticks: 0 },
    effects: [{ type: 'SetTimer', at: monotonicMs(now.monotonic + 500) }],
  }),
  step: ({ ticks }, { now, events }) => ({
    state: { ticks: ticks + 1 },
    effects: [
      { type: 'SetTimer', at: monotonicMs(now.monotonic + 500) },
      ...events.flatMap((event) =>
        event.type === 'RequestReceived'
          ? [{ type: 'Reply' as const, token: event.token, answer: 'yes' }]
          : [],
      ),
    ],
  }),
};

function fail(): never {
  throw new RangeError('out of bounds');
}

it.each<[string, Parts, string]>([
  ['clients.ask', { clients: { ask: fail } }, 'the system throws nothing'],
  ['clients.settles', { clients: { ask: () => 'well?', settles: fail } }, 'the system throws nothing'],
  ['clients.judge', { clients: { ask: () => 'well?', judge: fail } }, 'the system throws nothing'],
  ['the property "p"', { properties: ({ always }) => [always('p', fail)] }, 'p'],
  ['the property "p"', { properties: ({ sometimes }) => [sometimes('p', fail)] }, 'p'],
  ['the property "p"', { properties: ({ eventually }) => [eventually('p', fail)] }, 'p'],
])('%s that throws breaks the run, which says so: %j', (what, parts, property) => {
  const system = defineSystem<object, State, never, string, string, never>({
    name: 'ticking',
    nodes: [1],
    settings: () => ({}),
    paceMs: () => 100,
    machine: () => ticking,
    properties: () => [],
    ...parts,
  });

  const { verdict, failure } = runSystem(system, { ...system.storm(1), faults: [] });

  expect(verdict).toBe('invalid');
  expect(failure?.property).toBe(property);
  expect(failure?.detail).toContain(`${what} throws RangeError: out of bounds`);
});
