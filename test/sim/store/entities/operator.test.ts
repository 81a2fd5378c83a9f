/** The operator of a sweep. `test/sim/store/trace/corpus.test.ts` shows that each law finds its mistake. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { defineEntity, defineWorkflow, type Entity, type Flow } from '../../../../core/index.js';
import { describeSweep } from '../../../../runtime-node/service/sweep/sweep-text.js';
import { runSweep } from '../../../../runtime-node/service/sweep/sweep.js';
import { parseScenario, runSystem, shrinkRun } from '../../../../sim/index.js';
import { MAX_MESSAGES_OF_RUN } from '../../../../sim/store/entities/operator.js';
import type { OperatorAction } from '../../../../sim/store/entities/operator-plan.js';
import type { EntityScenario } from '../../../../sim/store/entities/scenario.js';
import { entitySystem, type EntitySystem } from '../../../../sim/store/entities/system.js';
import { evidenceLines } from '../../../../sim/sweep/evidence.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';
import { formOf } from '../../../../sim/system/form-of.js';
import { addOutcomes } from '../../../../sim/system/outcome.js';
import { defined } from '../../../support/defined.js';
import { shop, system as workflows } from '../../../tools/bug-bank/workflow-system.js';
import { storyOf } from '../../story/systems.js';

const messages = fc.constant({ start: null });

/** One start, and these actions on the first run of a workflow. */
function oneStart(
  system: EntitySystem,
  ...actions: readonly [OperatorAction['type'], string, number][]
): EntityScenario {
  const storm = chooseProfile(system, 'no-cluster').storm(1);
  const operator = actions.map(([type, workflow, step]) => ({ type, workflow, run: 1, step }));
  return {
    ...storm,
    settings: { ...storm.settings, keys: 1, operator },
    workload: { ...storm.workload, clients: 1, operationsPerClient: 1 },
  };
}

const part = defineWorkflow({
  name: 'part',
  *run({ sleep }: Flow, _input: string) {
    yield* sleep(1_000);
  },
});

function whole(invariants = {}) {
  return defineWorkflow({
    name: 'whole',
    *run({ id, child }: Flow, _input: null) {
      return (yield* child(part.of(id), 'left')).ok;
    },
    messages,
    invariants,
  });
}

const succeeds = { 'the part succeeds': ({ output }: { output?: boolean }) => output !== false };

it('the laws hold whatever the operator does, and the evidence counts the actions', () => {
  const system = chooseProfile(workflows, 'operator');

  const reports = [1, 3, 4].map((seed) => runSystem(system, system.storm(seed)));

  expect(reports.map(({ failure, verdict }) => failure ?? verdict)).toEqual(['valid', 'valid', 'valid']);
  expect(evidenceLines(addOutcomes(...reports)).at(-1)).toMatch(
    /^actions of an operator: back up \d+, cancel \d+, cancel again \d+, deploy \d+, deploy a bug \d+, erase \d+, restore \d+, resume \d+, terminate \d+$/,
  );
});

it('one seed of four has an operator, and only where there are workflows', () => {
  const operated = (system: EntitySystem) =>
    Array.from({ length: 40 }, (_, i) => system.storm(i + 1)).filter(({ settings }) => settings.operator);

  expect(operated(workflows)).toHaveLength(10);
  expect(operated(entitySystem([shop]))).toEqual([]);
});

it.each(['cancel', 'terminate', 'erase', 'deploy a bug'] as const)(
  'what the user expects is not judged after "%s"',
  (type) => {
    const system = entitySystem([whole(succeeds), part], {
      always: {
        'no part is cancelled': ({ states }) => [...states(part).values()].every(({ error }) => !error),
      },
      eventually: { 'all is done': ({ states }) => [...states(part).values()].some(({ isDone }) => isDone) },
    });

    const report = runSystem(system, oneStart(system, [type, 'part', type === 'deploy a bug' ? 0 : 1]));

    expect(report).toMatchObject({ verdict: 'valid', actions: { [type]: 1 }, judged: { 'all is done': 0 } });
  },
);

it.each([
  [
    'operator',
    3,
    1,
    /^unknown[^]*\nuntested: "all is well" was judged in no seed.* operator .*without `--profile operator`/,
  ],
  [undefined, 3, 2, /^valid[^]*"all is well" was judged to the end in 1 of 2 seeds/],
  [undefined, 3, 1, /^unknown[^]*"all is well" was judged to the end in 0 of 1 seed/],
])(
  'a sweep of the profile %s from seed %i says what the operator left unjudged',
  async (profile, from, seeds, text) => {
    const system = entitySystem([whole(), part], {
      operations: 12,
      eventually: { 'all is well': () => true },
    });

    const report = await runSweep(system as never, { ...(profile && { profile }), from, seeds, jobs: 1 });

    expect(describeSweep(report, () => '')).toMatch(text);
  },
);

it('the remarks do not deny a cancellation by the operator', () => {
  const system = entitySystem([whole(), part]);

  const { reached } = runSystem(system, oneStart(system, ['cancel', 'whole', 1]));

  expect(formOf(system).sweeping.remarks?.(reached)).toContainEqual(
    expect.stringMatching(/^cancelled only by the operator.*: whole$/),
  );
  expect(formOf(system).sweeping.remarks?.(reached)).not.toContainEqual(
    expect.stringMatching(/^never cancelled.*whole/),
  );
});

const neverEnds = { 'it never ends': ({ isDone }: { isDone?: true }) => isDone !== true };

it('an invariant is judged after a message of the operator that has changed nothing', () => {
  const system = entitySystem([whole(neverEnds), part]);

  const report = runSystem(system, oneStart(system, ['resume', 'whole', 1], ['terminate', 'part', 9]));

  expect(report).toMatchObject({
    failure: { property: 'it never ends' },
    actions: { resume: 1, terminate: 1 },
  });
});

it('an invariant of a workflow is judged after a backup and a deployment, and the story has them', () => {
  const system = entitySystem([whole(neverEnds), part]);

  const { report } = storyOf(system, oneStart(system, ['back up', 'whole', 1], ['deploy', 'part', 1]));

  expect(report.property).toBe('it never ends');
  expect(report.rows.filter(({ who }) => who === 'operator').map(({ parts }) => parts[0])).toEqual([
    'takes a backup',
    'deploys the newest code, without bugs of the simulator',
  ]);
});

it('a story tells the start of a child in the words of the user', () => {
  const system = entitySystem([whole(neverEnds), part]);

  const { text } = storyOf(system, oneStart(system));

  expect(text).toContain('sends {start: "left"} to part "id-0"');
  expect(text).not.toMatch(/StartChild|__kahuna|origin|run:/);
});

it('a story tells that a run continues as a new one', () => {
  const rounds = defineWorkflow({
    name: 'rounds',
    *run(flow: Flow, round: number) {
      if (round === 0) yield* flow.continueAsNew(1);
    },
    messages: fc.constant({ start: 0 }),
    invariants: neverEnds,
  });
  const system = entitySystem([rounds]);

  const { text } = storyOf(system, oneStart(system));

  expect(text).toMatch(/continues as a new run with 1[^]*the new run begins/);
  expect(text).not.toContain('GoOn');
});

it('an invariant does not see a signal that comes before the start', () => {
  const early = defineWorkflow({
    name: 'early',
    *run(_flow: Flow<number>, _input: string) {},
    messages: fc.constant({ signal: 1 }),
    invariants: { 'it has an input': ({ input }) => input.length > 0 },
  });
  const system = entitySystem([early]);

  expect(runSystem(system, oneStart(system))).toMatchObject({ verdict: 'valid', operations: 1 });
});

it.each(['branches', 'a loop'])('parallel calls may share an input that %s change', (who) => {
  const log = defineEntity({ name: 'log', initial: {}, receive(_state, _message: { open: number }) {} });
  const counting = defineWorkflow({
    name: 'counting',
    *run({ id, all, call }: Flow, _input: null) {
      const progress = { open: 0 };
      function* report() {
        progress.open += 1;
        yield* call(log.of(id), progress);
        progress.open -= 1;
      }
      const made = () => call(log.of(id), Object.assign(progress, { open: progress.open + 1 }));
      yield* all<unknown>(who === 'branches' ? [report(), report()] : [made(), made()]);
    },
    ...(who === 'a loop' && { readInputs: 'whenMade' as const }),
    messages,
  });
  const system = entitySystem([counting, log]);

  const { failure, verdict } = runSystem(system, oneStart(system));

  expect(failure ?? verdict).toBe('valid');
});

it('shrinking removes the actions that a failure does not need', () => {
  const system = entitySystem([whole(neverEnds), part]);

  const shrunk = shrinkRun(system, oneStart(system, ['back up', 'whole', 1], ['deploy', 'part', 1]));

  expect(shrunk?.scenario.settings.operator).toEqual([]);
});

it('a restore delivers again what was under way, and the run ends again', () => {
  const system = entitySystem([whole(), part]);

  const plain = runSystem(system, oneStart(system));
  const restored = runSystem(system, oneStart(system, ['back up', 'whole', 1], ['restore', 'whole', 9]));

  expect(restored.verdict).toBe('valid');
  expect(restored.events).toBeGreaterThanOrEqual(plain.events + 4);
});

it('a run that the operator has sent into an endless loop is terminated', () => {
  const stubborn = defineWorkflow({
    name: 'stubborn',
    *run({ id, child }: Flow, _input: null) {
      while (!(yield* child(part.of(id), 'left')).ok);
    },
    messages,
  });
  const system = entitySystem([stubborn, part]);

  const report = runSystem(system, oneStart(system, ['terminate', 'part', 1]));

  expect(report).toMatchObject({ verdict: 'valid', actions: { terminate: 2 } });
  expect(report.events).toBeLessThan(3 * MAX_MESSAGES_OF_RUN);
});

it('entities that the operator has sent into an endless exchange are given up', () => {
  const echo: Entity<object, null> = defineEntity({
    name: 'echo',
    initial: {},
    receive: (_state, _message: null, { id, send }) => send(echo.of(id), null),
  });
  const alarm = defineWorkflow({
    name: 'alarm',
    *run({ id, child, call }: Flow, _input: null) {
      if (!(yield* child(part.of(id), 'left')).ok) yield* call(echo.of(id), null);
    },
    messages,
  });
  const system = entitySystem([alarm, part, echo]);

  const report = runSystem(system, oneStart(system, ['terminate', 'part', 1]));

  expect(report.verdict).toBe('valid');
  expect(report.events).toBeGreaterThan(1_000);
});

it.each([
  ['transfer leadership', 'whole', 'settings.operator[0].type'],
  ['erase', 'hole', 'settings.operator[0].workflow'],
] as const)('a scenario with "%s" of "%s" is refused', (type, workflow, path) => {
  const system = entitySystem([whole(), part]);

  const parsed = parseScenario(oneStart(system, [type, workflow, 1]), {
    [system.name]: defined(system.rules),
  });

  expect(parsed).toMatchObject({ ok: false, problems: [{ path }] });
});
