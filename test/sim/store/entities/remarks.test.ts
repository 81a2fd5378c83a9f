import fc from 'fast-check';
import { expect, it } from 'vitest';
import { z } from 'zod';
import { defineEffect, defineEntity, defineWorkflow, type Flow } from '../../../../core/index.js';
import type { AnyEffect } from '../../../../core/machine/effect.js';
import { entitySystem } from '../../../../sim/arbitraries/index.js';
import { runSystem } from '../../../../sim/index.js';
import { neverPassed } from '../../../../sim/store/entities/deadlines.js';
import { warningsOf } from '../../../../sim/sweep/evidence.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';

function remarksOf(parts: Parameters<typeof entitySystem>[0], options = {}) {
  const system = chooseProfile(entitySystem(parts, { operations: 2, ...options }), 'no-cluster');
  return system.remarks?.(runSystem(system, system.storm(1)).reached);
}

function counter(fields: object) {
  return defineEntity<{ n: number }, unknown>({
    name: 'e',
    initial: { n: 0 },
    receive(state, message, { after }) {
      state.n += 1;
      if (message !== 'ring') after(5, 'ring');
    },
    messages: fc.constant({ type: 'Add' }),
    ...fields,
  });
}

const LISTED = { kinds: { e: [] } };
const Add = z.object({ type: z.literal('Add') });
const Named = z.object({ type: z.literal('Named') }).meta({ id: 'Named' });

it.each<[string, unknown, string]>([
  [
    'a union by type',
    z.discriminatedUnion('type', [Add, z.object({ type: z.literal('a.b'), n: z.bigint() })]),
    'e: a.b',
  ],
  ['several types of one shape', z.object({ type: z.enum(['Add', 'Undo', 'Redo']) }), 'e: Undo; e: Redo'],
  [
    'words and only fields',
    z.union([Add, z.literal('stop'), z.object({ by: z.number() })]),
    'e: stop; e: by',
  ],
  ['a part with a name', z.union([Add, Named, z.looseObject({ more: z.number() })]), 'e: Named'],
])('names what the schema allows and no client sent: %s', (_, schema, missed) => {
  expect(remarksOf([counter({ schema })], LISTED)).toEqual([`never reached: ${missed}`]);
});

it('a schema that cannot be converted names no kinds', () => {
  const output = () => JSON.parse('not convertible');
  const schema = {
    '~standard': { version: 1, validate: (value: unknown) => ({ value }), jsonSchema: { output } },
  };

  expect(remarksOf([counter({ schema })], LISTED)).toEqual([]);
});

it('names a kind that `messages` gives seldom, but no words that are data', () => {
  const seldom = fc.nat(999).map((n) => ({ type: n % 100 === 50 ? 'Close' : 'Add' }));

  expect(remarksOf([counter({ messages: seldom })], LISTED)).toEqual(['never reached: e: Close']);
  expect(remarksOf([counter({ messages: fc.string() })], LISTED)).toEqual([]);
});

it('knows the kinds of handlers only from `kinds`', () => {
  expect(remarksOf([counter({})])).toEqual([]);
  expect(remarksOf([counter({})], { kinds: { e: ['Add', 'ring', 'expire'] } })).toEqual([
    'never reached: e: expire',
  ]);
});

it('names a signal that never came, an effect that was never called, and a type without messages', () => {
  const waiting = defineWorkflow({
    name: 'w',
    run: (flow: Flow<string>) => flow.receive(5),
    messages: fc.constant({ start: 0 }),
  });
  const mail = defineEffect({
    name: 'mail',
    timeoutMs: 1,
    idempotencyKey: 'perCall',
    run: async () => 0,
    fake: { initial: {}, receive: () => 0 },
  });

  expect(remarksOf([waiting, mail, counter({ messages: undefined })], LISTED)).toEqual([
    'never got a message: e',
    'never reached: w: signal',
    'never called: mail',
    'never cancelled (see `cancels` of entitySystem): w',
  ]);
});

it.each([
  [null, 'must be an object'],
  [{ other: [] }, '"other", which is no entity'],
  [{ e: 'Add' }, 'must be a list'],
  [{ e: [7] }, 'must be a list'],
])('the kinds %j are refused', (kinds, problem) => {
  expect(() => entitySystem([counter({})], { kinds } as never)).toThrow(problem);
});

it('warns of a message that does nothing, also if it creates the entity, but not of a question', () => {
  const door = defineEntity<{ n: number }, string, number>({
    name: 'door',
    initial: { n: 0 },
    receive(state, message, { reply }) {
      if (message === 'Knock') state.n += 1;
      if (message === 'Count') reply(state.n);
      if (message === 'Open') reply(0);
    },
    messages: fc.constantFrom('Knock', 'Count', 'Open', 'knock'),
  });
  const warningsWith = (part: Parameters<typeof entitySystem>[0][number]) => {
    const system = chooseProfile(entitySystem([part], { operations: 30 }), 'no-cluster');
    return warningsOf(runSystem(system, system.storm(1))).map((text) => text.split('.')[0]);
  };

  expect(warningsWith(door)).toEqual([
    '"door: Open" never changed anything',
    '"door: knock" never changed anything',
  ]);
  expect(warningsWith(counter({ receive: () => undefined }))).toEqual(['"e: Add" never changed anything']);
  expect(remarksOf([door], { operations: 30 })).toEqual(['replied, but never changed anything: door: Count']);
});

function sweptWorkflow(run: (flow: Flow, input: number) => Generator, effects: AnyEffect[] = [], more = {}) {
  const messages = fc.record({ start: fc.nat(9) });
  const whole = entitySystem([defineWorkflow({ name: 'w', run, messages, ...more }), ...effects], {
    operations: 10,
  });
  const system = chooseProfile(whole, 'no-cluster');
  const storm = system.storm(1);
  return runSystem(system, { ...storm, settings: { ...storm.settings, variety: 1_000 } });
}

it('warns of a step that is made and never awaited, with its line', () => {
  const report = sweptWorkflow(function* ({ sleep, all }) {
    void sleep(1);
    void all([sleep(2)]);
    yield* sleep(3);
  });

  expect(warningsOf(report)).toEqual([
    expect.stringMatching(/^"w" makes the step "all" and never awaits it.*\n.*remarks\.test\./),
    expect.stringMatching(/^"w" makes the step "sleep" and never awaits it.*\n.*remarks\.test\./),
  ]);
});

const echo = defineEffect({
  name: 'echo',
  timeoutMs: 100,
  idempotencyKey: 'perCall',
  run: async (_: number[]) => 0,
  fake: { initial: {}, receive: () => 0 },
});

it('a finished step that is used again leaves the run untested', () => {
  const { verdict, excuse } = sweptWorkflow(
    function* ({ call }) {
      const step = call(echo, []);
      yield* step;
      yield* step;
    },
    [echo],
  );

  expect([verdict, excuse]).toEqual([
    'unknown',
    expect.stringContaining('"a finished step is used again: w"'),
  ]);
});

it('so does an input that changes after its step was made', () => {
  const changing = (more: object) =>
    sweptWorkflow(
      function* ({ call }) {
        const items = [1];
        const step = call(echo, items);
        items.push(2);
        yield* step;
      },
      [echo],
      more,
    );

  expect(changing({})).toMatchObject({ verdict: 'unknown', excuse: expect.stringContaining('readInputs') });
  expect(changing({ readInputs: 'whenMade' }).verdict).toBe('valid');
});

it('does not warn of a step that only some runs await', () => {
  const report = sweptWorkflow(function* ({ sleep }, input) {
    const undo = sleep(1);
    if (input % 2 === 0) yield* undo;
  });

  expect(warningsOf(report)).toEqual([]);
  expect(Object.values(report.doubts ?? {})).toEqual([1]);
});

it.each([
  [[], [5, 70], ['sleep(5) in w', 'sleep(70) in w']],
  [[], [5, 70, 300, 1_000], ['sleep(5 to 1000) in w']],
  [[80], [5, 70, 300, 1_000], ['sleep(300 to 1000) in w']],
  [[2_000], [5, 70, 300, 1_000], []],
])('computed deadlines are one range: %j have passed, and %j have not', (passed, set, lines) => {
  const features = [
    ...passed.map((ms) => `deadline sleep(${ms}) in w has passed`),
    ...set.map((ms) => `deadline sleep(${ms}) in w is set`),
  ];

  expect(neverPassed(Object.fromEntries(features.map((feature) => [feature, 1])))).toEqual(lines);
});
