/** An exploration holds only if it has judged every check, or if `accept` names the rest. */

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { defineEntity } from '../../../core/index.js';
import { createMachine } from '../../../core/machine/actor-machine.js';
import { createInspector } from '../../../runtime-node/service/sweep/reads/inspector.js';
import { explore } from '../../../sim/explore/explore.js';
import { DEFAULT_SYSTEM_BOUND, inspectedModel } from '../../../sim/explore/system-model.js';
import { defineReplicated } from '../../../sim/replicated/define.js';
import { entitySystem } from '../../../sim/store/entities/system.js';
import { defineSystem } from '../../../sim/system/define.js';
import { nameOf } from '../../../sim/system/findings/finding.js';
import { formOf } from '../../../sim/system/form-of.js';
import { always, atEnd, eventually } from '../../../sim/system/properties.js';
import type { Cluster, Property } from '../../../sim/system/property.js';
import type { AnySystem } from '../../../sim/system/system.js';

interface Counter {
  count: number;
  readonly coumt?: number;
}
type State = { readonly actors: { readonly counter: Counter } };
type Nodes = Cluster<State, unknown>;

const add = (state: Counter): number => (state.count += 1);
const below = (most: number): Property<State, unknown> =>
  always(`below ${most}`, ({ up }: Nodes) => up.every(({ state }) => state.actors.counter.count < most));

function machine(
  properties: readonly Property<State, unknown>[],
  fields: object = {},
  step = add,
): AnySystem {
  const counter = {
    initial: { count: 0 },
    request: (
      state: Counter,
      _: unknown,
      token: number,
      context: { reply(token: number, answer: Counter): void },
    ) => context.reply(token, { count: step(state) }),
  };
  return defineSystem({
    name: 'counter',
    nodes: [1],
    settings: () => ({}),
    paceMs: () => 100,
    machine: () => createMachine({ actors: { counter } }),
    clients: { ask: () => null },
    properties: () => [below(9), ...properties],
    ...fields,
  } as never) as AnySystem;
}

const entity = (name: string, checks: object = {}) =>
  defineEntity({
    name,
    initial: { count: 0 },
    receive: (state: Counter) => void add(state),
    messages: fc.nat(),
    ...checks,
  });
const service = (checks: object): AnySystem =>
  defineReplicated({
    name: 'counter',
    initial: { count: 0 },
    apply: add,
    commands: fc.nat(),
    ...checks,
  }) as never;

function explored(whole: AnySystem, accept: Readonly<Record<string, string>> = whole.accept ?? {}) {
  const system = { ...(formOf(whole).exploring.abstraction ?? whole), accept };
  const bound = { ...DEFAULT_SYSTEM_BOUND, nodes: 1, bounds: { inFlight: 20 } };
  const { verdict, breach, checks } = explore(inspectedModel(system, bound, createInspector()), {
    order: 'breadth',
  });
  return {
    verdict,
    broken: breach?.property,
    untested: checks?.untested.map(nameOf),
    accepted: checks?.accepted,
  };
}

const holds = (): boolean => true;

it.each<[string, () => unknown]>([
  ['remembers', () => machine([{ ...always('remembers', holds), begin: () => () => false }])],
  ['settles', () => machine([eventually('settles', () => false)])],
  ['ends well', () => machine([atEnd('ends well', () => false)])],
  ['is quiet', () => machine([always('is quiet', ({ sent }) => sent() < 1)])],
  [
    'is synced',
    () => machine([always('is synced', ({ up }) => up.every(({ writes }) => writes === undefined))]),
  ],
  ['atMost.messagesPerOperation', () => machine([], { atMost: { messagesPerOperation: 1 } })],
  ['assumes.majorityAnswers', () => machine([], { assumes: { majorityAnswers: true } })],
  [
    'clients.judge',
    () =>
      machine([], {
        clients: { ask: () => null, judge: () => ({ verdict: 'unknown' }) },
      }),
  ],
  ["the checks in the system's own `begin`", () => ({ ...machine([]), machineCode: undefined })],
  ['all add up', () => entitySystem([entity('a')], { always: { 'all add up': () => false } })],
  ['is reached', () => service({ eventually: { 'is reached': () => false } })],
])('leaving out "%s" gives unknown, unless it is accepted', (name, define) => {
  const system = define() as AnySystem;
  const key = `a check is not explored: ${name}`;

  expect(explored(system)).toMatchObject({ verdict: 'unknown', untested: [key] });
  expect(explored(system, { [key]: 'sim checks it' })).toMatchObject({ verdict: 'holds', accepted: [key] });
});

describe('a misspelt field gives unknown', () => {
  const misreads = (state: Counter): boolean => !((state.coumt as number) > 0);
  const judge = (history: readonly { readonly output?: Counter }[]) => ({
    verdict: history.some(({ output }) => output && (output.coumt as number) > 0) ? 'invalid' : 'valid',
  });

  it.each<[string, () => unknown]>([
    [
      'an invariant',
      () =>
        machine([
          always('low', ({ up }) => up.every(({ state }) => !((state.actors.counter.coumt as number) > 0))),
        ]),
    ],
    ['a judge', () => machine([], { clients: { ask: () => null, judge } })],
    ['an entity', () => entitySystem([entity('a', { always: { low: misreads } })])],
    ['a replicated service', () => service({ always: { low: misreads } })],
  ])('in %s', (_, define) => {
    expect(explored(define() as AnySystem)).toMatchObject({
      verdict: 'unknown',
      untested: [expect.stringMatching(/^a check reads a missing field: .*coumt$/)],
    });
  });
});

describe('an accepted failure', () => {
  const accept = { 'below 1': 'a known bug' };

  it('does not fail the exploration', () => {
    expect(explored(machine([below(1)])).verdict).toBe('broken');
    expect(explored(machine([below(1)], { accept }))).toMatchObject({
      verdict: 'holds',
      accepted: ['below 1'],
    });
  });

  it('hides no later one', () => {
    expect(explored(machine([below(1), below(2)], { accept })).broken).toBe('below 2');
  });

  it('hides no other invariant of an entity or a service', () => {
    const checks = { always: { 'below 1': () => false, 'below 2': ({ count }: Counter) => count < 2 } };
    const systems = [entitySystem([entity('a', checks)]) as unknown as AnySystem, service(checks)];

    expect(systems.map((system) => explored(system, accept).broken)).toEqual(['below 2', 'below 2']);
  });

  it('may be an exception, but not one at the start', () => {
    const fail = (): never => {
      throw new Error('not yet');
    };
    const throwing = { accept: { 'the machine throws nothing': 'a known bug' } };
    const atStart = { ...throwing, machine: () => ({ start: fail, step: fail }) };

    expect(explored(machine([], throwing, fail)).verdict).toBe('holds');
    expect(explored(machine([], atStart))).toMatchObject({
      verdict: 'unknown',
      untested: ['no check is explored'],
    });
  });
});
