import { describe, expect, it } from 'vitest';
import { byInspector, byVm, timeLimitOf } from '../../../../runtime-node/adapter/host/time-limit.js';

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

it('work that had no processor time gets two longer tries', () => {
  const limits: number[] = [];

  const isComplete = timeLimitOf(10_000, (ms) => void limits.push(ms))(() => undefined);

  expect([isComplete, limits]).toEqual([false, [10_000, 20_000, 40_000]]);
});

describe('when the process was busy for the whole limit', () => {
  function useProcessor(ms: number) {
    for (const before = process.cpuUsage(); process.cpuUsage(before).user < ms * 1_000;);
  }

  it('work gets a short try, because something else may have taken the time', () => {
    const limits: number[] = [];
    const evaluate = (ms: number) => (limits.push(ms) === 1 ? useProcessor(ms) : byVm()(10_000));

    expect([timeLimitOf(20, evaluate)(() => undefined), limits]).toEqual([true, [20, 5]]);
  });

  it('work that uses up the short try too is given up', () => {
    const limits: number[] = [];
    const evaluate = (ms: number) => void (limits.push(ms), useProcessor(ms));

    expect([timeLimitOf(20, evaluate)(() => undefined), limits]).toEqual([false, [20, 5]]);
  });
});
