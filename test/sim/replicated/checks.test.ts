import fc from 'fast-check';
import { expect, it } from 'vitest';
import { codeIn } from '../../../core/replicated/carried.js';
import { runSystem, shrinkRun, type AnySystem } from '../../../sim/index.js';
import { defineReplicated, replicatedSystem } from '../../../sim/replicated/define.js';
import type { TestedCode } from '../../../sim/replicated/definition.js';
import { reportOf as reportOfRun } from '../../../sim/story/report.js';
import { watchRun } from '../../../sim/story/watch.js';
import { runSampled } from '../../../sim/sweep/purity-sample.js';
import { runListened } from '../../../sim/system/run.js';
import { momentAt } from '../../../sim/trace/timeline.js';
import { defined } from '../../support/defined.js';
import { sampleOf } from '../../support/tiers.js';

const first = defineReplicated({
  name: 'tally',
  initial: { total: 0, last: {} as object, counts: new Map<number, { n: number }>() },
  apply(state, key: number): unknown {
    const count = state.counts.get(key) ?? { n: 0 };
    state.counts.set(key, count);
    count.n += 1;
    if (key === 0) throw new Error('not 0');
    return (state.total += 1);
  },
  reads: { total: ({ total }) => total, count: ({ counts }, key: number) => counts.get(key) },
  commands: fc.nat(5),
  inputs: { count: fc.nat(5) },
});
const base = first.definition;
const calm = (system: AnySystem, seed = 1) =>
  defined(system.profiles?.find(({ name }) => name === 'calm')).storm(seed);
const upgrade = (system: AnySystem) =>
  defined([1, 2, 3, 4, 5].map((seed) => calm(system, seed)).find(({ faults }) => faults.length > 0));
const reportOf = (more: Partial<typeof base>) => {
  const system = defineReplicated({ ...base, ...more });
  return runSystem(system, more.previous === undefined ? calm(system) : upgrade(system));
};

sampleOf(
  Array.from({ length: 100 }, (_, i) => i + 1),
  3,
)('seed %i is valid, and the steps of the node are pure', (seed) => {
  const second = defineReplicated({
    ...base,
    version: 2,
    previous: first,
    migrate: (old) => ({ ...(old as typeof base.initial), total: -1_000 }),
  });
  const system = replicatedSystem(codeIn(seed % 2 === 0 ? second : first) as TestedCode, true);
  const { failure, verdict } = runSystem(system, system.storm(seed));

  expect(failure ?? verdict).toBe('valid');
});

it("a sweep does not claim that it has checked the node's own steps", () => {
  const isClaimed = (system: AnySystem) =>
    runSampled(system, calm(system), { recheckPercent: 0, from: 1 }).isPurityChecked;

  expect(isClaimed(first)).toBeUndefined();
  expect(isClaimed(replicatedSystem(codeIn(first) as TestedCode, true) as AnySystem)).toBe(true);
});

let outside = 0;
it.each<[string, Partial<typeof base>, RegExp]>([
  ['a clock', { apply: () => Date.now() }, /are pure: the command \d calls Date.now/],
  [
    'a random read',
    { reads: { ...defined(base.reads), total: () => Math.random() } },
    /are pure: the read "total" calls Math.random/,
  ],
  [
    'a module variable',
    { apply: (state) => void (state.total = outside += 1) },
    /are pure: .* a variable outside the state/,
  ],
  [
    'an instance of a class',
    { apply: (state) => void (state.last = /a/) },
    /survives a snapshot: .*state.last is an instance of RegExp/,
  ],
  [
    'an object in two places',
    {
      apply: (state) =>
        void (base.apply(state, 1, { now: 0 } as never) === 1 && (state.last = defined(state.counts.get(1)))),
    },
    /survives a snapshot: .*two places/,
  ],
  [
    'a broken invariant',
    { invariants: { small: ({ total }) => total < 3 || `it is ${total}` } },
    /^small: it is 3/,
  ],
  ['an invariant without a result', { invariants: { silent: () => undefined as never } }, /must return true/],
  [
    'a migration without a result',
    { version: 2, previous: first, migrate: () => undefined as never },
    /must return the new state/,
  ],
])('a run finds %s', (_, more, expected) => {
  const { failure } = reportOf(more);

  expect(`${failure?.property}: ${failure?.detail}`).toMatch(expected);
});

it.each(['Done', 'Batch'])('a run finds a stale answer of the type %s', (type) => {
  let stale: unknown;
  const system = defineReplicated({ ...base, inputs: {} });
  const { failure } = runListened(system, calm(system), {
    wrapMachine: (machine) => ({
      ...machine,
      step(state, turn) {
        const step = machine.step(state, turn);
        const effects = step.effects.map((effect) =>
          effect.type === 'Reply' && (effect.answer as { type: string }).type === type
            ? { ...effect, answer: (stale ??= effect.answer) }
            : effect,
        );
        return { ...step, effects };
      },
    }),
  });

  expect(failure?.property).toBe('linearizability');
});

it.each<[string, Partial<typeof base>]>([
  ['the command', { apply: (state) => (state.last as number[]).push(1) }],
  [
    'the read',
    {
      reads: { ...base.reads, total: ({ last }: typeof base.initial) => (last as number[]).push(1) } as never,
    },
  ],
])('a TypeError in %s is no refusal', (what, more) => {
  expect(reportOf(more).failure).toMatchObject({
    property: 'no command or read crashes',
    detail: expect.stringMatching(new RegExp(`^${what} .* throws TypeError.*throw an .Error. instead`, 's')),
  });
});

it('nor is it in a command that the model does not follow', () => {
  const system = defineReplicated({
    ...base,
    apply: (state) => ((state.total += 1) === 1 ? 1 : (state.last as number[]).push(1)),
  });
  const scenario = calm(system);
  const settings = { ...(scenario.settings as object), modelledCommands: 0 };

  const { failure } = runSystem(system as AnySystem, { ...scenario, settings });

  expect(failure).toMatchObject({
    property: 'no command or read crashes',
    atUs: runSystem(system, scenario).failure?.atUs,
  });
});

it('a run says what it has not checked', () => {
  const { checked, warnings } = reportOf({
    inputs: {},
    apply: () => JSON.parse(''),
    invariants: { never: () => false },
  });

  expect(checked).toMatchObject({ never: false, '`apply` changes the state in place': false });
  expect(warnings).toEqual([expect.stringContaining('"count" is not tried')]);
});

it.each([false, true])('a failure shrinks to the commands that it needs (upgrade: %s)', (isUpgrade) => {
  const system = defineReplicated({
    ...base,
    ...(isUpgrade && { version: 2, previous: first }),
    invariants: { once: ({ counts }) => (counts.get(3)?.n ?? 0) < 2 },
  });

  expect(shrinkRun(system, isUpgrade ? upgrade(system) : system.storm(1))?.scenario).toMatchObject({
    nodes: 1,
    settings: { script: [{ command: '3' }, { command: '3' }] },
  });
});

it.each<[object, string]>([
  [{ migarte: () => 1 }, 'Did you mean "migrate"?'],
  [{ initial: [] }, 'the state must be a plain object'],
  [{ apply: async () => 1 }, 'apply cannot wait'],
  [{ invariants: new Map() }, 'invariants must be an object'],
  [{ inputs: { cuont: fc.nat() } }, 'inputs has "cuont"'],
  [{ previous: first }, 'this version must be higher'],
  [{ version: 2, previous: base }, 'what defineReplicated gave'],
  [{ maxBytes: 2 ** 30 }, 'maxBytes must be'],
  [{ effects: [{}] }, 'what defineEffect gave'],
  [{ idempotencyKeyMs: 0 }, 'idempotencyKeyMs must be'],
  [{ callers: ['ada'] }, 'callers must be an arbitrary'],
  [{ authorize: () => true }, 'Check `caller` in `apply`'],
  [{ reads: { total: async () => 1 } }, 'reads.total cannot wait'],
])('a wrong definition is refused (%#)', (more, message) => {
  expect(() => defineReplicated({ ...base, ...more })).toThrow(message);
});

it('a report numbers each command with its line in the trace, and has the same clock for faults', () => {
  const system = defineReplicated({ ...base, invariants: { small: ({ total }) => total < 3 } });
  const run = watchRun(system, calm(system));
  const { timeline, facts } = run;
  const rows = reportOfRun(run, defined(timeline.trace.header.failure ?? undefined)).rows;
  const moments = rows.map(({ step }) => momentAt(timeline, defined(step)));
  const applied = (state: unknown) => (state as { applied: number }).applied;

  expect(rows.length).toBeGreaterThanOrEqual(3);
  for (const { before, after } of moments) expect(applied(after)).toBeGreaterThan(applied(before));
  expect(rows[0]?.atMs).toBeCloseTo(
    (defined(moments[0]).line.at * defined(facts.narration).timeScale) / 1_000,
    0,
  );
});

it('after a migration, an `always` applies unless it reads its step, however it is written', () => {
  const next = { version: 2, previous: first, migrate: () => ({ ...base.initial, total: -1 }) };

  const reading = reportOf({ ...next, always: { timed: (...given) => given[1].now > 0 } });
  const declaring = reportOf({ ...next, always: { positive: ({ total }, _step) => total >= 0 } });

  expect(reading.verdict).toBe('valid');
  expect(declaring.failure?.property).toBe('positive');
});
