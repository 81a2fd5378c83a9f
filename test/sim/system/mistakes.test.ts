/** A check of a machine or of entities that cannot work never passes. */

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createMachine, defineEffect, defineEntity } from '../../../core/index.js';
import type { ProtocolContext } from '../../../core/machine/actor.js';
import { nodeId } from '../../../core/machine/units.js';
import { DEFAULT_SYSTEM_BOUND, systemModel } from '../../../sim/explore/system-model.js';
import { entitySystem } from '../../../sim/store/entities/system.js';
import { chooseProfile } from '../../../sim/system/choose-profile.js';
import { defineSystem } from '../../../sim/system/define.js';
import { always, eventually, sometimes, withProperties } from '../../../sim/system/properties.js';
import type { Cluster } from '../../../sim/system/property.js';
import { runSystem, type Report } from '../../../sim/system/run.js';
import type { AnySystem } from '../../../sim/system/system.js';

type Context = ProtocolContext<never, string>;

const ticker = {
  initial: {},
  start: (_: unknown, { setTimer }: Context) => setTimer('tick', 50),
  timeout: (_: unknown, name: string, { setTimer }: Context) => setTimer(name, 50),
  request: (_: unknown, __: unknown, token: number, { reply }: Context) => reply(token, 'yes'),
};
const ask = (): string => 'well?';
const promised = (): Promise<boolean> => Promise.resolve(true);

function machineWith(parts: object, actor: object = {}): AnySystem {
  return defineSystem({
    name: 'm',
    nodes: [1],
    settings: () => ({}),
    paceMs: () => 100,
    machine: () => createMachine({ actors: { ticker: { ...ticker, ...actor } } }),
    properties: () => [always('fine', () => true)],
    ...parts,
  } as never);
}

function calmRun(system: AnySystem, limitMs = 3_000): Report {
  const { linger: _, calm, ...storm } = system.storm(1);
  return runSystem(system, { ...storm, faults: [], calm: { ...calm, limitMs } });
}

describe('a machine', () => {
  it.each<[object, string]>([
    [{ invariants: { ask } }, 'Return it from `properties`'],
    [{ judge: ask }, 'Put it into `clients`'],
    [{ linksKeepOrder: true }, 'Put it into `assumes`'],
    [{ client: { ask } }, 'Did you mean "clients"?'],
    [{ clients: { ask, jugde: ask } }, 'Did you mean "judge"?'],
    [{ clients: { ask, workload: { client: 2 } } }, 'Did you mean "clients"?'],
    [{ clients: { ask, keys: ['a'] } }, 'no field "clients.keys"'],
    [{ clients: { ask, mayAskAgain: 'yes' } }, 'clients.mayAskAgain must be true or false'],
    [{ describe: { mesage: ask } }, 'Did you mean "message"?'],
    [{ variants: { bug: { about: '', machine: ask } } }, 'variants.bug.machine must be a string'],
    [{ variants: { bug: { abuot: '' } } }, 'variants.bug.about must be a string'],
    [{ nodes: 3 }, 'nodes must be an array'],
    [{ properties: () => [[always('p', () => false)]] }, 'Spread that'],
    [{ properties: () => [() => false] }, 'Make each with always'],
    [{ properties: () => [undefined] }, 'Make each with always'],
    [{ properties: () => [sometimes('p', true as never)] }, 'a name and a function'],
  ])('with %o is refused', (parts, remedy) => {
    expect(() => machineWith(parts)).toThrow(remedy);
  });

  it('refuses properties that are no list', () => {
    expect(() => machineWith({ properties: promised })).toThrow('returns a promise');
    expect(() => machineWith({ properties: [] })).toThrow('must be a function');
    expect(() => withProperties(machineWith({}), [[]] as never)).toThrow('Spread that');
  });

  it('takes a property that is switched off', () => {
    expect(calmRun(machineWith({ properties: () => [false] })).verdict).toBe('valid');
  });

  it.each<[string, object]>([
    ['returns a promise', { properties: () => [sometimes('p', promised as never)] }],
    ['returns {}', { properties: () => [sometimes('p', (() => ({})) as never)] }],
    ['returns undefined', { properties: () => [always('p', (() => undefined) as never)] }],
    ['returns a promise', { clients: { ask, judge: promised } }],
    ['returns a promise', { clients: { ask, settles: promised } }],
    ['returns false', { clients: { ask, judge: () => false } }],
    ['returns "lost"', { clients: { ask, judge: () => 'lost' } }],
    ['returns {"verdict"', { clients: { ask, judge: () => ({ verdict: 'valid', failure: {} }) } }],
    ['returns a promise', { machine: () => ({ start: promised }) }],
  ])('fails with a function that %s: %o', (words, parts) => {
    expect(calmRun(machineWith(parts)).failure?.detail).toContain(words);
  });

  it.each([
    [{ recieve: ask }, 'Did you mean "receive"?'],
    [{ durabel: true }, 'Did you mean "durable"?'],
    [{ durable: 'yes' }, 'durable must be true or false'],
  ])('refuses an actor with %o, also on a real node', (actor, remedy) => {
    const system = machineWith({}, actor);

    expect(() => calmRun(system)).toThrow(remedy);
    expect(() => systemModel(system, { ...DEFAULT_SYSTEM_BOUND, nodes: 1 })).toThrow(remedy);
    expect(() => system.deployment?.machine(nodeId(1), 1)).toThrow(remedy);
  });

  it('fails with a judge that returns nothing', () => {
    const { failure } = calmRun(machineWith({ clients: { ask, judge: () => undefined } }));

    expect(failure?.detail).toContain(
      "clients.judge returns undefined, but must return { verdict: 'valid' }",
    );
  });

  it('fails at the step in which an actor returns a promise', () => {
    const { failure } = calmRun(machineWith({}, { timeout: () => Promise.reject(new Error('late')) }));

    expect(failure?.detail).toMatch(/step 1 .*TimerFired.*actor "ticker" returned a promise/);
  });

  it('counts what each property has judged', () => {
    const properties = () => [always('a', () => true), eventually('e', () => true)];
    const clients = { ask, judge: () => ({ verdict: 'valid' }) };

    const { judged, answered } = calmRun(machineWith({ properties, clients }));

    expect(judged).toMatchObject({ e: 1, 'clients.judge': answered });
    expect(judged?.['a']).toBeGreaterThan(answered);
  });
});

describe('eventually', () => {
  const { atMs } = machineWith({}).storm(1).calm;
  const runOf = (holds: (sinceMs: number) => boolean, options?: object): Report =>
    calmRun(
      machineWith({
        properties: () => [
          eventually('p', ({ nowMs }: Cluster<never, never>) => holds(nowMs - atMs), options),
        ],
      }),
    );
  const flaps = (sinceMs: number): boolean => sinceMs % 400 < 300;

  it('fails if it is true again and again, but never for five paces', () => {
    const { failure } = runOf(flaps);

    expect(failure?.property).toBe('p');
    expect(failure?.detail).toContain('did not stay true for 500 ms');
  });

  it.each([0, 2])('can be content with %i paces', (staysForPaces) => {
    expect(runOf(flaps, { staysForPaces }).verdict).toBe('valid');
  });

  it('passes if it stays true in the end, or first becomes true just in time', () => {
    expect(runOf((sinceMs) => flaps(sinceMs) || sinceMs > 1_000).verdict).toBe('valid');
    expect(runOf((sinceMs) => sinceMs > 2_800).verdict).toBe('valid');
  });

  it.each([{ staysForPaces: 61 }, { staysForPaces: -1 }, { stays: 1 }, 3])(
    'refuses the options %o',
    (options) => {
      expect(() => eventually('p', () => true, options as never)).toThrow('takes only { staysForPaces }');
    },
  );
});

describe('entities', () => {
  const plain = { name: 'a', initial: {}, receive: (): void => undefined, messages: fc.constant(1) };
  const entity = (more: object = {}) => defineEntity({ ...plain, ...more });
  const runOf = (parts: readonly object[], options: object = {}): Report => {
    const whole = entitySystem(parts as never, { operations: 5, ...options });
    const system = chooseProfile(whole, 'no-cluster');
    return runSystem(system, system.storm(1));
  };
  const never = { p: (): boolean => false };

  it.each<[string, object]>([
    ['functions by name', { always: new Map(Object.entries(never)) }],
    ['Did you mean "eventually"?', { eventualy: never }],
    ['Put it into the definition', { invariants: never }],
    ['must be true or false', { mayFail: 'no' }],
  ])('are refused with: %s (%#)', (remedy, options) => {
    expect(() => entitySystem([entity()], options)).toThrow(remedy);
  });

  it('fail if something returns a promise, although handlers may fail', () => {
    const effect = defineEffect({
      name: 'e',
      timeoutMs: 10,
      idempotencyKey: 'perCall',
      run: promised,
      fake: { initial: {}, receive: promised as never },
    });
    const receive = (_: unknown, __: unknown, context: { send(to: object, input: number): void }): void =>
      context.send(effect, 1);

    for (const more of [
      { receive: promised },
      { authorize: promised },
      { invariants: { promised } },
      { receive },
    ])
      expect(runOf([entity(more), effect], { mayFail: true }).failure?.detail).toContain('a promise');
  });

  it('count what each property has judged', () => {
    const holds = (): boolean => true;
    const idle = entity({ name: 'b', messages: undefined, invariants: { idle: holds } });

    const { verdict, judged, answered } = runOf([entity({ invariants: { i: holds } }), idle], {
      always: { a: holds },
      eventually: { e: holds },
    });

    expect([verdict, judged]).toEqual(['valid', { i: answered, a: answered, e: 1, idle: 0 }]);
  });
});

it('a kind of check that is undefined leaves a run untested', () => {
  const entity = defineEntity({ name: 'a', initial: {}, receive: () => undefined, messages: fc.constant(1) });
  const system = chooseProfile(entitySystem([entity], { always: undefined } as never), 'no-cluster');

  expect(runSystem(system, system.storm(1))).toMatchObject({
    verdict: 'unknown',
    excuse: expect.stringContaining('"always" is undefined, so it checks nothing'),
  });
});

it('so do two goals of one name, because one hides the other', () => {
  const properties = () => [true, false].map((holds) => sometimes('goal', () => holds));

  expect(calmRun(machineWith({ properties })).excuse).toContain('several checks have the name "goal"');
});
