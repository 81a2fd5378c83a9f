/** What the simulator finds in an entity without any test code. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { defineEntity, type EntityDefinition } from '../../../core/index.js';
import { timeLimitOf } from '../../../runtime-node/host/time-limit.js';
import { entitySystem } from '../../../sim/arbitraries/index.js';
import { parseScenario, runSystem, systemsOf } from '../../../sim/index.js';
import { first, system as upgraded } from '../../tools/bug-bank/entity-system.js';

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
