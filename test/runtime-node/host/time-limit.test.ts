import { describe, expect, it } from 'vitest';
import { byInspector, byVm, timeLimitOf } from '../../../runtime-node/host/time-limit.js';

describe.each([byInspector, byVm])('a time limit $name', (make) => {
  const evaluate = make() ?? expect.unreachable();

  it('interrupts a regular expression that backtracks, and works afterwards', () => {
    expect(timeLimitOf(20, evaluate)(() => void /(a+)+b/.test('a'.repeat(60)))).toBe(false);
    expect(timeLimitOf(10_000, evaluate)(() => undefined)).toBe(true);
  });

  it('passes on what the work throws', () => {
    expect(() => timeLimitOf(10_000, evaluate)(() => JSON.parse('{'))).toThrow(SyntaxError);
  });
});

it('work that had no processor time gets two more tries', () => {
  let tries = 0;

  const isComplete = timeLimitOf(10_000, () => void (tries += 1))(() => undefined);

  expect([isComplete, tries]).toEqual([false, 3]);
});
