/** Each form of system against each mistake that a user can make in a check or a definition. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { defineEntity, defineWorkflow } from '../../../../core/index.js';
import { defineProcesses } from '../../../../runtime-node/processes/index.js';
import { describeSweep } from '../../../../runtime-node/service/sweep/sweep-text.js';
import { runSweep } from '../../../../runtime-node/service/sweep/sweep.js';
import { loadSystem } from '../../../../runtime-node/tools/systems/load-system.js';
import { explore } from '../../../../sim/explore/explore.js';
import { DEFAULT_SYSTEM_BOUND, systemModel } from '../../../../sim/explore/system-model.js';
import type { Observed } from '../../../../sim/tester/processes/observed.js';
import { defineReplicated } from '../../../../sim/replicated/define.js';
import type { EntityWorld } from '../../../../sim/store/entities/application.js';
import { entitySystem } from '../../../../sim/store/entities/system.js';
import { verdictOf } from '../../../../sim/sweep/verdict.js';
import { CHECK_KINDS, type CheckKind } from '../../../../sim/system/checks.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';
import { defineSystem } from '../../../../sim/system/define.js';
import { always, type PropertyMakers } from '../../../../sim/system/properties.js';
import type { AnySystem } from '../../../../sim/system/system.js';
import { useFolder } from '../../tester/programs/support.js';

type Fields = Readonly<Record<string, unknown>>;
interface Counter {
  count: number;
  readonly coumt?: number;
}
interface Nodes {
  readonly up: { readonly state: Counter }[];
}

/** Each system counts upwards. Its checks are written out, because the inspector reads their source. */
interface Form {
  define(fields: Fields): unknown;
  /** Holds when something was counted, or nothing yet. */
  readonly fine: (seen: never) => unknown;
  /** Holds once something was counted. */
  readonly hasCounted: (seen: never) => unknown;
  /** Reads `coumt` for `count`. */
  readonly misreads: (seen: never) => unknown;
  /** Removes what it has got. */
  readonly erases: (seen: never) => unknown;
}

const initial: Counter = { count: 0 };
const add = (state: Counter): void => {
  state.count += 1;
};
const counting = { name: 'count', initial, receive: add, messages: fc.nat() };
const folder = useFolder();
const counter = await folder.program(
  'for (let count = 1; count < 4; count += 1) { note({ count }); await sleep(10); }',
);

/** A machine lists its checks, where the other forms name them. */
function machine(fields: Fields): unknown {
  const isKind = (name: string): boolean => CHECK_KINDS.some((kind) => kind === name);
  return defineSystem<null, Counter, never, null, null, never>({
    name: 'count',
    nodes: [1],
    settings: () => null,
    paceMs: () => 100,
    machine: () => ({
      start: () => ({ state: initial, effects: [] }),
      step: ({ count }, { events }) => ({
        state: { count: count + 1 },
        effects: events.flatMap((event) =>
          event.type === 'RequestReceived'
            ? { type: 'Reply' as const, token: event.token, answer: null }
            : [],
        ),
      }),
    }),
    clients: { ask: () => null },
    properties: (make) =>
      CHECK_KINDS.flatMap((kind) =>
        Object.entries(fields[kind] ?? {}).map(([name, holds]) => make[kind](name, holds as never)),
      ),
    ...Object.fromEntries(Object.entries(fields).filter(([name]) => !isKind(name))),
  });
}

const FORMS = {
  machine: {
    define: machine,
    fine: ({ up }: Nodes) => up.every(({ state }) => state.count >= 0),
    hasCounted: ({ up }: Nodes) => up.some(({ state }) => state.count > 0),
    misreads: ({ up }: Nodes) => up.every(({ state }) => state.coumt !== -1),
    erases: ({ up }: Nodes) => up.splice(0).length >= 0,
  },
  replicated: {
    define: (fields) =>
      defineReplicated({ name: 'count', initial, apply: add, commands: fc.nat(), ...fields }),
    fine: ({ count }: Counter) => count >= 0,
    hasCounted: ({ count }: Counter) => count > 0,
    misreads: ({ coumt }: Counter) => coumt !== -1,
    erases: (state: Counter) => (state.count = 0) === 0,
  },
  entities: {
    define: (fields) => entitySystem([defineEntity(counting)], { operations: 5, ...fields }),
    fine: ({ states }: EntityWorld) => states(counting).size >= 0,
    hasCounted: ({ states }: EntityWorld) => [...states(counting).values()].some(({ count }) => count > 0),
    misreads: ({ states }: EntityWorld) => [...states(counting).values()].every(({ coumt }) => coumt !== -1),
    erases: ({ states }: EntityWorld) =>
      [...states(counting).values()].every((state) => (state.count = 0) === 0),
  },
  programs: {
    define: (fields) => defineProcesses({ name: 'count', processes: { counter }, ...fields }),
    fine: ({ facts }: Observed) => facts.length >= 0,
    hasCounted: ({ facts }: Observed<Counter>) => facts.some(({ count }) => count > 0),
    misreads: ({ facts }: Observed<Counter>) => facts.every(({ coumt }) => coumt !== -1),
    erases: ({ facts }: Observed<Counter>) => facts.every((fact) => (fact.count = 0) === 0),
  },
} satisfies Readonly<Record<string, Form>>;
type FormName = keyof typeof FORMS;

type Result = 'valid' | 'invalid' | 'unknown' | 'refused';

/** A replicated service gets one node and few commands, because no mistake needs more. */
function withShortRuns(system: AnySystem): AnySystem {
  const storm = (seed: number) => {
    const scenario = system.storm(seed);
    if (!('maxBatch' in Object(scenario.settings))) return scenario;
    const workload = { ...scenario.workload, clients: 1, operationsPerClient: 5 };
    return { ...scenario, nodes: 1, workload, calm: { ...scenario.calm, atMs: 2_000 }, minimumMs: 2_000 };
  };
  return { ...system, storm };
}

/** What a user gets for a sweep of one seed: its verdict, and all that is printed. */
async function sweepOf(define: () => unknown): Promise<{ result: Result; text: string }> {
  try {
    const system = define() as AnySystem;
    const profile = system.entities === undefined ? 'calm' : 'no-cluster';
    const report = await runSweep(withShortRuns(chooseProfile(system, profile)), {
      from: 1,
      seeds: 1,
      profile,
      quiet: true,
    });
    const details = report.failures.map(({ property, detail }) => `broken ${property}: ${detail}`);
    return {
      result: verdictOf(report),
      text: [...details, describeSweep(report, () => '')].join('\n'),
    };
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    return { result: 'refused', text: error.message };
  }
}

interface Mistake {
  readonly mistake: string;
  readonly fields: (form: Form) => Fields;
  readonly result: Result;
  readonly says: string | RegExp;
}

const no = (): boolean => false;
const reason = 'a known bug';
const throws = (): never => {
  throw new RangeError('out of bounds');
};
const FAILING_KINDS: readonly CheckKind[] = ['always', 'eventually', 'atEnd'];

function inEach(
  kinds: readonly CheckKind[],
  mistake: string,
  checks: (form: Form) => Fields,
  result: Mistake['result'],
  says: Mistake['says'],
): readonly Mistake[] {
  return kinds.map((kind) => ({
    mistake: `\`${kind}\` ${mistake}`,
    fields: (form) => ({ always: { fine: form.fine }, [kind]: checks(form) }),
    result,
    says,
  }));
}

function stray(field: string, value: unknown, says: Mistake['says']): Mistake {
  return {
    mistake: `the field "${field}" with ${typeof value === 'function' ? 'a function' : JSON.stringify(Object.keys(Object(value) as object))}`,
    fields: ({ fine }) => ({ always: { fine }, [field]: value }),
    result: 'refused',
    says,
  };
}

const MISTAKES: readonly Mistake[] = [
  ...inEach(FAILING_KINDS, 'has no mistake', ({ fine }) => ({ it: fine }), 'valid', /checked: .*\bit \(/),
  ...inEach(FAILING_KINDS, 'is false', () => ({ it: no }), 'invalid', 'broken it: '),
  ...inEach(CHECK_KINDS, 'is async', () => ({ it: async () => true }), 'invalid', /broken it: .*a promise/),
  ...inEach(
    CHECK_KINDS,
    'returns a number',
    () => ({ it: () => 1 }),
    'invalid',
    /broken it: .*returns 1, but/,
  ),
  ...inEach(
    CHECK_KINDS,
    'returns a list',
    () => ({ it: () => [] }),
    'invalid',
    /broken it: .*returns \[\], but/,
  ),
  ...inEach(
    FAILING_KINDS,
    'lacks `return`',
    () => ({ it() {} }),
    'invalid',
    /broken it: .*returns undefined/,
  ),
  ...inEach(CHECK_KINDS, 'throws', () => ({ it: throws }), 'invalid', /broken it: .*throws RangeError/),
  ...inEach(CHECK_KINDS, 'is no function', () => ({ it: true }), 'refused', /function/),
  ...inEach(CHECK_KINDS, 'is undefined', () => ({ it: undefined }), 'refused', /function/),
  ...inEach(
    CHECK_KINDS,
    'reads a misspelt field',
    ({ misreads }) => ({ it: misreads }),
    'unknown',
    /"it" reads \S+\.coumt, which was never there. Did you mean "count"\?/,
  ),
  ...inEach(
    ['eventually', 'atEnd'],
    'changes what the next check needs',
    ({ erases, hasCounted }) => ({ erases, hasCounted }),
    'valid',
    /checked: .*hasCounted/,
  ),
  {
    mistake: '`always` changes what would break a later check',
    fields: ({ erases, hasCounted }) => ({
      always: { erases, it: (seen: never) => hasCounted(seen) === false },
    }),
    result: 'invalid',
    says: 'broken it: ',
  },
  {
    mistake: 'two checks have one name',
    fields: ({ fine }) => ({ always: { it: fine }, atEnd: { it: fine } }),
    result: 'valid',
    says: 'several checks have the name "it"',
  },
  {
    mistake: 'the second of two checks with one name is false',
    fields: ({ fine }) => ({ always: { it: fine }, atEnd: { it: no } }),
    result: 'invalid',
    says: 'broken it: ',
  },
  {
    mistake: 'a check has the name of a member of every object',
    fields: ({ fine }) => ({ always: { constructor: fine }, atEnd: { toString: no }, accept: {} }),
    result: 'invalid',
    says: 'broken toString: ',
  },

  stray('alwys', { no }, /no field "alwys"/),
  stray('eventualy', { no }, /no field "eventualy"/),
  stray('checks', { no }, /"checks".*always/),
  stray('never', { no }, /"never"/),
  stray('extra', [always('it', no)], /no field "extra"/),
  stray('format', String, /"format".*move it out of the definition/),
  stray('team', { name: 'storage' }, /"team".*move it out of the definition/),
  stray('acept', { it: reason }, /"acept".*Did you mean "accept"\?/),
  stray('accept', ['it'], 'must give a reason for each failure'),
  stray('keepGoing', 'yes', 'keepGoing must be true or false'),
  {
    mistake: 'an entry of `accept` misspells a failure',
    fields: () => ({ atEnd: { 'no debt': no }, accept: { 'no dept': reason } }),
    result: 'invalid',
    says: '"no dept" does not cover this failure. Did you mean "no debt"?',
  },
  {
    mistake: 'an entry of `accept` misspells a check that holds',
    fields: ({ fine }) => ({ atEnd: { 'no debt': fine }, accept: { 'no dept': reason } }),
    result: 'valid',
    says: 'no dept. Did you mean "no debt"?',
  },
  ...FAILING_KINDS.map((kind): Mistake => ({
    mistake: `an accepted \`${kind}\` stands before a second bug`,
    fields: () => ({ [kind]: { known: no, it: no }, accept: { known: reason } }),
    result: 'invalid',
    says: 'broken it: ',
  })),
  {
    mistake: 'an accepted `eventually` stands before a broken `atEnd`',
    fields: () => ({ eventually: { known: no }, atEnd: { it: no }, accept: { known: reason } }),
    result: 'invalid',
    says: 'broken it: ',
  },
  {
    mistake: 'an accepted `atEnd` stands beside a broken `eventually`',
    fields: () => ({ eventually: { it: no }, atEnd: { known: no }, accept: { known: reason } }),
    result: 'invalid',
    says: 'broken it: ',
  },
  {
    mistake: 'each run ends at an accepted `eventually`',
    fields: () => ({ eventually: { known: no }, accept: { known: reason } }),
    result: 'unknown',
    says: 'accepted in 1 of 1 seed; it ended 1 of them early: known',
  },
];

describe.each(Object.entries(FORMS) as [FormName, Form][])('%s', (_name, form) => {
  it.each(MISTAKES)('$mistake', async ({ fields, result, says }) => {
    const swept = await sweepOf(() => form.define(fields(form)));

    expect(swept.result, swept.text).toBe(result);
    expect(swept.text).toMatch(says);
  });
});

it.each(['machine', 'programs'] as const)(
  'an entry "liveness" covers no `eventually` of %s',
  async (name) => {
    const { define } = FORMS[name];

    const { text } = await sweepOf(() =>
      define({ eventually: { a: no, b: no }, accept: { liveness: reason } }),
    );

    expect(text).toContain('1 failed');
    expect(text).toContain('"liveness" covers no `eventually`. Accept "a" by its name');
  },
);

it('an `eventually` of programs may rely on an earlier one', async () => {
  const { define, hasCounted } = FORMS.programs;
  const isFirst = ({ facts, exits }: Observed) => exits.length > 0 && facts.length > 0;
  const late = await folder.program('await sleep(200_000); note({ count: 1 });');
  const eventually = { hasCounted, isFirst, relies: (seen: Observed) => isFirst(seen) || throws() };

  expect((await sweepOf(() => define({ processes: { late }, eventually }))).result).toBe('valid');
});

it('an exploration is `unknown` if a check is never called', () => {
  const resultWith = (returned: number) => {
    const properties = (make: PropertyMakers<Counter, never, null, null>) =>
      [make.always('kept', () => true), make.always('lost', () => true)].slice(0, returned);
    const system = machine({ properties }) as AnySystem;
    return explore(systemModel(system, { ...DEFAULT_SYSTEM_BOUND, nodes: 1, requests: 1 }), {
      order: 'breadth',
    });
  };

  expect(resultWith(2).verdict).toBe('holds');
  expect(resultWith(1)).toMatchObject({
    verdict: 'unknown',
    checks: { uncalled: [expect.stringContaining('"lost" is never called')] },
  });
});

it('checks that a file adds to its finished system make the sweep `unknown`', async () => {
  const file = join(folder.path, 'added.mjs');
  writeFileSync(file, 'export const system = { ...globalThis.finished, always: { no: () => false } };');
  vi.stubGlobal('finished', FORMS.replicated.define({ always: { fine: FORMS.replicated.fine } }));
  const system = await loadSystem(file).finally(() => vi.unstubAllGlobals());

  expect(await sweepOf(() => system)).toEqual({
    result: 'unknown',
    text: expect.stringContaining('added to the finished system'),
  });
});

describe('mistakes that only one form allows', () => {
  const { fine } = FORMS.replicated;
  const ofEntity = (fields: Fields) => () =>
    entitySystem([defineEntity({ ...counting, ...fields })], { operations: 5 });
  const ofService = (fields: Fields) => () => FORMS.replicated.define(fields);
  const ofWatcher = (fields: Fields) => () =>
    FORMS.programs.define({ watch: () => ({ note() {}, ...fields }) });
  const withoutReturn = (make: PropertyMakers<Counter, never, null, null>) => {
    make.always('lost', no);
    return [make.always('kept', () => true)];
  };
  const workflow = { name: 'flow', *run() {}, messages: fc.constant({ start: 1 }), alwys: { no } };
  const idle = defineEntity({ name: 'idle', initial, receive: add, always: { no } });
  const helped = {
    step: 1,
    apply(this: { readonly step: number }, state: Counter): void {
      const { step } = this;
      state.count += step;
    },
  };
  class Methods {
    no(): boolean {
      return false;
    }
  }
  type Step = { readonly command: { readonly type: string } };
  const ending = {
    end() {},
    note(): void {
      this.end();
    },
  };

  it.each<[string, () => unknown, Result, string | RegExp]>([
    [
      'a property is not returned',
      () => machine({ properties: withoutReturn }),
      'unknown',
      '"lost" is never called',
    ],
    ['an entity misspells `always`', ofEntity({ alwys: { no } }), 'refused', 'Did you mean "always"?'],
    ['an entity has `atEnd`', ofEntity({ atEnd: { no } }), 'refused', 'Give it to entitySystem'],
    [
      'a workflow misspells `always`',
      () => entitySystem([defineWorkflow(workflow as never)]),
      'refused',
      'Did you mean "always"?',
    ],
    [
      'an entity with an invariant gets no message',
      () => entitySystem([defineEntity(counting), idle], { operations: 5 }),
      'unknown',
      'to look at: no',
    ],
    [
      'an invariant of an entity changes the state',
      ofEntity({ always: { erases: FORMS.replicated.erases, it: ({ count }: Counter) => count === 0 } }),
      'invalid',
      'broken it: ',
    ],
    [
      'an invariant of an entity misreads',
      ofEntity({ always: { it: FORMS.replicated.misreads } }),
      'unknown',
      'Did you mean "count"?',
    ],
    [
      '`receive` returns the state',
      ofEntity({ receive: () => ({ count: 1 }) }),
      'invalid',
      'change the state',
    ],
    [
      '`apply` returns the state',
      ofService({ apply: () => ({ count: 1 }), always: { fine } }),
      'unknown',
      'change its first argument in place',
    ],
    ['an entity misspells `migrate`', ofEntity({ migarte: String }), 'refused', 'Did you mean "migrate"?'],
    [
      'an entity misspells `migrateMessage`',
      ofEntity({ migrateMesage: String }),
      'refused',
      'Did you mean "migrateMessage"?',
    ],
    [
      'an entity has `migrateCommand`',
      ofEntity({ migrateCommand: String }),
      'refused',
      'Did you mean "migrateMessage"?',
    ],
    ['a service misspells `migrate`', ofService({ migarte: String }), 'refused', 'Did you mean "migrate"?'],
    [
      'a service misspells `migrateCommand`',
      ofService({ migrateComand: String }),
      'refused',
      'Did you mean "migrateCommand"?',
    ],
    [
      'a service has `migrateCommands`',
      ofService({ migrateCommands: String }),
      'refused',
      'Did you mean "migrateCommand"?',
    ],
    ['a service has `migrateMessage`', ofService({ migrateMessage: String }), 'refused', '`migrateCommand`'],
    ['a service has checks as methods', ofService({ always: new Methods() }), 'refused', '"no" as a method'],
    ['an entity has checks as methods', ofEntity({ always: new Methods() }), 'refused', '"no" as a method'],
    [
      'entities have checks as methods',
      () => FORMS.entities.define({ atEnd: new Methods() }),
      'refused',
      '"no" as a method',
    ],
    [
      'programs have checks as methods',
      () => FORMS.programs.define({ always: new Methods() }),
      'refused',
      '"no" as a method',
    ],
    [
      'a class has a method beside its checks',
      ofService({ always: Object.assign(new Methods(), { fine }) }),
      'refused',
      '"no" as a method',
    ],
    [
      'a kind is undefined',
      ofService({ always: { fine }, atEnd: undefined }),
      'unknown',
      '"atEnd" is undefined',
    ],
    [
      'an invariant of a service waits for a command that never comes',
      ofService({
        commands: fc.constant({ type: 'Buy' }),
        always: { it: (state: Counter, step: Step) => step.command.type !== 'buy' || state.count < 0 },
      }),
      'unknown',
      /"it".*"buy".*Did you mean "Buy"/,
    ],
    [
      'a check names an entity by a text',
      () => FORMS.entities.define({ always: { it: ({ states }: EntityWorld) => states('count' as never) } }),
      'invalid',
      'give the entity or effect itself',
    ],
    ['a service has helpers and data', ofService(helped), 'refused', 'no field "step"'],
    ['a watcher misspells a method', ofWatcher({ onEnd: () => 'broken' }), 'refused', 'no field "onEnd"'],
    ['a watcher has a helper with such a name', ofWatcher(ending), 'refused', 'no field "end"'],
  ])('%s', async (_mistake, define, result, says) => {
    const swept = await sweepOf(define);

    expect(swept.result, swept.text).toBe(result);
    expect(swept.text).toMatch(says);
  });
});
