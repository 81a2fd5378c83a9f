/** A failed assertion of Wavetank is no error of the workflow. */

import { expect, it } from 'vitest';
import { assert } from '../../../core/machine/assert.js';
import { assertOfRun, ImpossibleRun } from '../../../core/workflows/assertions.js';
import { endStep } from '../../../core/workflows/branches.js';
import { replayed, type WorkflowCode } from '../../../core/workflows/replay.js';
import { defined } from '../../support/defined.js';
import { a, started, workflow, type TestRun } from './run-driver.js';

function brokenBy(check: (condition: boolean, explain: () => string) => void): TestRun {
  const run = started(
    workflow(function* (flow) {
      yield* flow.call(a, 1);
      check(false, () => 'it is wrong');
    }),
  );
  run.answer('a', 0);
  return run;
}

it('an assertion of Wavetank keeps the run and its result, and says whose bug it is', () => {
  const run = brokenBy(assertOfRun);

  expect(run.state().status).toBe('running');
  expect(run.record.failure).toContain('it is wrong. This is a bug in Wavetank');
  expect(run.record.outbox?.[0]?.result).toBeDefined();
});

it("the user's own assertion fails the run", () => {
  expect(brokenBy(assert).state().status).toBe('failed');
});

it('a step cannot end twice', () => {
  const code: WorkflowCode = {
    name: 'nap',
    version: 1,
    runs: { 1: (flow) => flow.sleep(1) },
    keepMs: undefined,
    maxBytes: 1_000,
    readInputs: undefined,
  };
  const { branches } = replayed(code, 'id', { version: 1 }, [], undefined);
  const step = defined(branches.open.get('0'));

  endStep(branches, step, undefined, 1);

  expect(() => endStep(branches, step, undefined, 2)).toThrow(ImpossibleRun);
});
