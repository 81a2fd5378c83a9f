import fc from 'fast-check';
import { expect, it } from 'vitest';
import { defineWorkflow, type Flow } from '../../../../core/index.js';
import { entitySystem, type EntityWorld } from '../../../../sim/arbitraries/index.js';
import { runSystem } from '../../../../sim/index.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';

type Code = (flow: Flow) => Generator;

function reportOf(run: Code, options = {}, profile = 'no-cluster') {
  const workflow = defineWorkflow({ name: 'w', run, messages: fc.constant({ start: 0 }) });
  const system = chooseProfile(entitySystem([workflow], { operations: 40, ...options }), profile);
  return runSystem(system, system.storm(1));
}

function runOf(run: Code, options = {}) {
  const { failure, reached, hash } = reportOf(run, options);
  expect(failure).toBeUndefined();
  return { hash, isCancelled: 'w: a run is cancelled' in reached };
}

function* work(flow: Flow) {
  for (let step = 0; step < 4; step += 1) yield* flow.sleep(1_000);
}

function* tidy(flow: Flow) {
  try {
    yield* flow.all([work(flow)]);
  } finally {
    yield* flow.uncancellable(flow.sleep(1));
  }
}

function* calling(flow: Flow) {
  yield* tidy(flow);
}

function* catching(flow: Flow) {
  try {
    yield* work(flow);
  } catch {
    yield* flow.sleep(1);
  }
}

it.each<Code>([tidy, calling, (flow) => tidy(flow), tidy.bind(undefined)])(
  'a clean-up is tested wherever it is written (%#)',
  (run) => {
    expect(runOf(run).isCancelled).toBe(true);
  },
);

it('a clean-up that lacks its `yield*` is tested too', () => {
  function* forgetful(flow: Flow) {
    try {
      yield* work(flow);
    } finally {
      void flow.sleep(1);
    }
  }

  expect(runOf(forgetful).isCancelled).toBe(true);
});

it('the word "finally" is no clean-up', () => {
  function* wordy(flow: Flow) {
    yield* work(flow);
    return 'finally done';
  }

  expect(runOf(wordy).isCancelled).toBe(false);
});

it('a clean-up in a branch is found, also after other steps', () => {
  function* late(flow: Flow) {
    yield* flow.sleep(1);
    yield* flow.all([work(flow), tidy(flow)]);
  }

  expect(runOf(late).isCancelled).toBe(true);
});

it('the search changes no run of a workflow without a clean-up', () => {
  expect(runOf(catching)).toEqual({ hash: runOf(catching, { cancels: false }).hash, isCancelled: false });
});

it('`cancels` overrides the search', () => {
  expect(runOf(calling, { cancels: false }).isCancelled).toBe(false);
  expect(runOf(work, { cancels: true }).isCancelled).toBe(true);
});

const noRunIs = (unwanted: string) => ({
  [`no run is ${unwanted}`]: ({ states }: EntityWorld) =>
    [...states({ name: 'w', initial: { status: '' } }).values()].every(({ status }) => status !== unwanted),
});

it.each([
  ['always', 'no-cluster'],
  ['eventually', 'no-cluster'],
  ['always', 'calm'],
])('an `%s` that a cancellation breaks fails (%s), unless `cancels` is false', (kind, profile) => {
  const options = { [kind]: noRunIs('cancelled') };

  expect(reportOf(calling, options, profile).failure?.property).toBe('no run is cancelled');
  expect(reportOf(calling, { ...options, cancels: false }, profile).verdict).toBe('valid');
});
