/** The four kinds of check mean the same in each form of system. */

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { defineEntity } from '../../../../core/index.js';
import { defineProcesses } from '../../../../runtime-node/processes/index.js';
import { inOwnTask } from '../../../../runtime-node/adapter/support/own-task.js';
import { entitySystem, type EntityWorld } from '../../../../sim/arbitraries/index.js';
import { defineSystem, runSystem, type AnySystem } from '../../../../sim/index.js';
import { MAX_OBSERVATIONS, DueChecks } from '../../../../sim/tester/processes/due-checks.js';
import type { Observed } from '../../../../sim/tester/processes/observed.js';
import { defineReplicated } from '../../../../sim/replicated/define.js';
import { reportFailure } from '../../../../sim/story/report.js';
import { CHECK_KINDS } from '../../../../sim/system/checks.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';
import { sortFindings, type Finding } from '../../../../sim/system/findings/finding.js';
import { runs } from '../../../support/tiers.js';
import { useFolder } from './support.js';

const counter = await useFolder().program(`for (let n = 0; n < 4; n += 1) { note({ n }); await sleep(10); }
  console.log('done');`);
const programs = { name: 'count', processes: { counter } };
const initial = { count: 0 };
const add = (state: typeof initial): void => {
  state.count += 1;
};
const counting = { name: 'count', initial, receive: add, messages: fc.nat() };

type Holds = (count: number) => unknown;

/** Each makes a system that counts to more than 2, with one check of the name `it`. */
const FORMS: Readonly<Record<string, (kind: string, holds: Holds) => unknown>> = {
  machine: (kind, holds) =>
    defineSystem<null, number, never, null, null, never>({
      name: 'count',
      nodes: [1],
      settings: () => null,
      paceMs: () => 100,
      machine: () => ({
        start: () => ({ state: 0, effects: [] }),
        step: (count, { events }) => ({
          state: count + 1,
          effects: events.flatMap((event) =>
            event.type === 'RequestReceived'
              ? { type: 'Reply' as const, token: event.token, answer: null }
              : [],
          ),
        }),
      }),
      clients: { ask: () => null },
      properties: (make) => [make[kind as 'always']('it', ({ up }) => holds(up[0]?.state ?? 0) as boolean)],
    }),
  replicated: (kind, holds) =>
    defineReplicated({
      name: 'count',
      initial,
      apply: add,
      commands: fc.nat(),
      [kind]: { it: ({ count }: typeof initial) => holds(count) },
    }),
  entities: (kind, holds) =>
    entitySystem([defineEntity(counting)], {
      operations: 10,
      [kind]: {
        it: ({ states }: EntityWorld) =>
          holds([...states(counting).values()].reduce((sum, { count }) => sum + count, 0)),
      },
    }),
  programs: (kind, holds) =>
    defineProcesses({ ...programs, [kind]: { it: ({ facts }: Observed) => holds(facts.length) } }),
};

const calm = (system: unknown) => chooseProfile(system as AnySystem, 'calm').storm(1);
const run = (system: unknown) => inOwnTask(() => runSystem(system as AnySystem, calm(system)));

describe.each(Object.entries(FORMS))('%s', (_form, make) => {
  it.each(['always', 'eventually', 'atEnd'])(
    '`%s` passes by true, and fails by false or a text',
    async (kind) => {
      expect(await run(make(kind, () => true))).toMatchObject({ verdict: 'valid', checked: { it: true } });
      expect((await run(make(kind, () => false))).verdict).toBe('invalid');
      expect((await run(make(kind, () => ''))).verdict).toBe('invalid');
      expect((await run(make(kind, () => 'a: b'))).failure?.detail).toContain('a: b');
      expect((await run(make(kind, () => undefined))).failure?.detail).toContain(
        'returns undefined, but must',
      );
    },
  );

  it.each(CHECK_KINDS)('`%s` refuses a number', async (kind) => {
    expect((await run(make(kind, () => 1))).failure?.detail).toContain(
      'returns 1, but must return true, false',
    );
  });

  it.each(CHECK_KINDS)('only `always` fails for a passing state: %s', async (kind) => {
    const { failure } = await run(make(kind, (count) => count !== 2));

    expect(failure?.property).toBe(kind === 'always' ? 'it' : undefined);
  });

  it.each(['always', 'atEnd'])(
    'a report has the whole message of `%s`, and none of our quotes',
    async (kind) => {
      const system = make(kind, () => 'first\n\n  state  node 1: x\nlast') as AnySystem;

      const report = await inOwnTask(() => reportFailure(system, calm(system)));

      expect(report?.detail).toEqual(['first', '', '  state  node 1: x', 'last']);
    },
  );

  it('`sometimes` is a goal, which only true reaches', async () => {
    const system = make('sometimes', (count) => count === 2);

    expect(system).toMatchObject({ sometimes: ['it'] });
    expect((await run(system)).reached).toHaveProperty('it');
    expect((await run(make('sometimes', () => 'not yet'))).reached).not.toHaveProperty('it');
  });
});

it.each([
  ['replicated', 'atend', 'atEnd'],
  ['entities', 'alwys', 'always'],
  ['programs', 'sometime', 'sometimes'],
])('a misspelt kind is an error: %s, %s', async (form, written, meant) => {
  await expect(async () => run(FORMS[form]?.(written, () => true))).rejects.toThrow(
    new RegExp(`"${written}".*${meant}`),
  );
});

describe('a released name and its new one find the same', () => {
  const storm = (system: unknown, seed: number) =>
    inOwnTask(() => runSystem(system as AnySystem, (system as AnySystem).storm(seed)));
  const named = (holds: Holds) => ({ it: ({ count }: typeof initial) => holds(count) });
  const service = (kind: string) => (holds: Holds) => FORMS['replicated']?.(kind, holds);
  const entity = (kind: string) => (holds: Holds) =>
    entitySystem([defineEntity({ ...counting, [kind]: named(holds) })], { operations: 10 });
  const checked = (kind: string) => (holds: Holds) => FORMS['programs']?.(kind, holds);
  const watched = (method: string) => (holds: Holds) =>
    defineProcesses({
      ...programs,
      watch() {
        let count = 0;
        const check = () => (holds(count) === true ? undefined : 'it: wrong');
        const note = () => {
          count += 1;
          return method === 'note' ? check() : undefined;
        };
        return { [method]: check, note };
      },
    });

  it.each([
    ['`invariants` of a service', service('invariants'), service('always')],
    ['`invariants` of an entity', entity('invariants'), entity('always')],
    ['`watch.note`', watched('note'), checked('always')],
    ['`watch.unfinished`', watched('unfinished'), checked('eventually')],
    ['`watch.atEnd`', watched('atEnd'), checked('atEnd')],
  ])('%s', async (_name, released, current) => {
    const verdicts = new Set<string>();
    const limits = fc.integer({ min: 1, max: 12 });

    await fc.assert(
      fc.asyncProperty(
        fc.integer({ min: 1, max: 1_000 }),
        limits,
        fc.constantFrom(false, 'wrong'),
        async (seed, limit, no) => {
          const resultOf = async (make: typeof released) => {
            const { verdict, events, failure } = await storm(
              make((count) => count < limit || no),
              seed,
            );
            verdicts.add(verdict);
            // The work of `watch.unfinished` has no name.
            const property = failure?.property.replace('liveness', 'it');
            return { verdict, events, property, atUs: failure?.atUs };
          };
          expect(await resultOf(current)).toEqual(await resultOf(released));
        },
      ),
      {
        numRuns: runs(30, 4),
        examples: [
          [1, 1, false],
          [1, Infinity, false],
        ],
      },
    );

    expect(verdicts).toEqual(new Set(['valid', 'invalid']));
  });
});

it('a kind needs functions by name', () => {
  expect(() => defineProcesses({ ...programs, always: (() => true) as never })).toThrow('functions by name');
});

it.each(['always', 'invariants'])('an entity has its `%s` checked beside the other', async (field) => {
  const fine = { it: () => true };
  const entity = defineEntity({ ...counting, always: fine, invariants: fine, [field]: { it: () => false } });

  expect((await run(entitySystem([entity]))).failure?.property).toBe('it');
});

it('equivalent checks give the same result, whatever their source text is', async () => {
  const isSmall = ({ facts }: Observed) => facts.length < 2;
  const resultWith = (it: typeof isSmall) => run(defineProcesses({ ...programs, always: { it } }));
  const plain = await resultWith(isSmall);

  expect(plain.failure?.property).toBe('it');
  expect(await resultWith(isSmall.bind(undefined))).toEqual(plain);
  expect(await resultWith((seen) => isSmall(seen) && new Set().add(seen).size > 0)).toEqual(plain);
});

it('a check of programs that reads only an empty list has checked nothing', async () => {
  const system = defineProcesses({
    ...programs,
    always: { mailed: ({ mails }) => mails.length < 2 },
    atEnd: {
      logged: ({ logLines, faultsEndedAtMs }) =>
        logLines[0]?.text === 'done' && faultsEndedAtMs !== undefined,
    },
  });

  expect(await run(system)).toMatchObject({ verdict: 'valid', checked: { mailed: false, logged: true } });
});

it('a check of a list that has reached its limit is given up, which leaves it untested', () => {
  const findings: Finding[] = [];
  const atEnd = { all: ({ facts }: Observed) => facts.length > MAX_OBSERVATIONS };
  const checks = new DueChecks({ atEnd }, {}, { nowUs: () => 0, reach() {} }, (each) => findings.push(each));

  for (let n = 0; n <= MAX_OBSERVATIONS; n += 1) checks.hear('note', {});

  expect(checks.hear('atEnd')).toEqual([]);
  expect(checks.checked()).toEqual({ all: false });
  expect(sortFindings(findings).untested).toMatchObject([{ rule: 'a check is given up', place: 'all' }]);
});
