/** The bugs that the simulator finds in an entity without any test code. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { defineEntity, type EntityDefinition } from '../../../../core/index.js';
import { timeLimitOf } from '../../../../runtime-node/adapter/host/time-limit.js';
import { entitySystem } from '../../../../sim/arbitraries/index.js';
import { parseScenario, runSystem } from '../../../../sim/index.js';
import { systemsOf } from '../../../../sim/system/rules.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';
import { first, system as upgraded } from '../../../tools/bug-bank/entity-system.js';

type Receive = EntityDefinition<{ n: number }, number, unknown>['receive'];

function failureOf(receive: Receive, options = {}) {
  const system = entitySystem(
    [defineEntity({ name: 'e', initial: { n: 0 }, messages: fc.nat(), receive })],
    options,
  );
  const storm = system.storm(1);
  return runSystem(system, {
    ...storm,
    faults: [],
    workload: { ...storm.workload, clients: 1, operationsPerClient: 3 },
  }).failure;
}

let outside = 0;

it.each<[string, string, Receive]>([
  ['handlers are pure', 'Date.now', (state) => void (state.n = Date.now())],
  ['handlers are pure', 'Math.random', (state) => void (state.n = Math.random())],
  ['handlers are pure', 'a variable outside', (state) => void (state.n = outside++)],
  ['handlers do not fail', 'is a function', (_state, _message, { reply }) => reply(() => 1)],
  ['handlers terminate', 'have set one another', (_state, message, { after }) => after(0, message)],
])('%s: %s', (property, detail, receive) => {
  expect(failureOf(receive)).toMatchObject({ property, detail: expect.stringContaining(detail) });
});

it('an endless loop fails the run, and the clock works afterwards', () => {
  const failure = failureOf(
    (state) => {
      for (;;) state.n += 1;
    },
    { timeLimit: timeLimitOf(50) },
  );

  expect(failure?.property).toBe('handlers terminate');
  expect(Date.now()).toBeGreaterThan(0);
});

it('a call may be answered with a fraction or a Map', () => {
  const callee = defineEntity<object, unknown, unknown>({
    name: 'callee',
    initial: {},
    receive(_state, message, { call, reply }) {
      if (message === 'begin') call(callee.of('other'), 'ask', {} as never);
      reply(new Map([['share', 0.5]]));
    },
    messages: fc.constant('begin'),
  });
  const system = chooseProfile(entitySystem([callee], { operations: 1 }), 'no-cluster');

  expect(runSystem(system, system.storm(1)).verdict).toBe('valid');
});

it('a run under a time limit is the same when one of its slices is interrupted', () => {
  let slices = 0;
  const hashOf = (options: object): string => {
    const system = chooseProfile(
      entitySystem([first], { mayFail: true, operations: 150, ...options }),
      'no-cluster',
    );
    return runSystem(system, system.storm(1)).hash;
  };
  const timeLimit = (work: () => void): boolean => (slices += 1) !== 2 && (work(), true);

  expect(hashOf({ timeLimit })).toBe(hashOf({}));
  expect(slices).toBeGreaterThan(60);
});

it('a periodic timer is no failure', () => {
  expect(failureOf((_state, message, { after }) => after(1_000, message))).toBeUndefined();
});

it('timers, errors, subscribers, backups and an upgrade keep every promise', () => {
  const reports = [1, 2, 3, 4].map((seed) => runSystem(upgraded, upgraded.storm(seed)));

  for (const { verdict, failure, reached } of reports) {
    expect(failure ?? verdict).toBe('valid');
    expect(reached).toHaveProperty(['counter: timer Add changes the state']);
  }
  expect(reports.flatMap(({ reached }) => Object.keys(reached))).toEqual(
    expect.arrayContaining([
      'a subscriber gets events',
      'a subscriber reconnects',
      'a subscription ends',
      'restore with messages under way',
    ]),
  );
});

it('the scenarios of all profiles can be saved and read', () => {
  const parsed = (upgraded.profiles ?? []).map(({ storm }) =>
    parseScenario(JSON.parse(JSON.stringify(storm(3))), systemsOf(upgraded)),
  );

  expect(new Set(parsed.map((one) => one.ok || one.problems))).toEqual(new Set([true]));
});

it('says what is missing in a definition', () => {
  expect(() => entitySystem([defineEntity({ name: 'e', initial: {}, receive: () => undefined })])).toThrow(
    '`messages: fc.record(',
  );
  expect(() => entitySystem([first], { previous: [first] })).toThrow('a higher `version`');
});
