import { expect, it, onTestFinished, vi } from 'vitest';

import { monotonicMs } from '../../../../core/machine/units.js';
import type { ReportSpareCpu } from '../../../../core/messages/admin.js';
import type { NodeState } from '../../../../core/node/state.js';
import { watchSpareCpu } from '../../../../runtime-node/store/observe/spare-cpu.js';

/** Its function lets one interval pass with the given utilization of the threads, and returns all reports so far. */
function watched() {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const reports: boolean[] = [];
  const waiting: unknown[] = [];
  let busyMs = [0, 0];
  const host = {
    now: () => monotonicMs(Date.now()),
    state: () => ({ joining: { waiting }, hasSpareCpu: reports.at(-1) }) as unknown as NodeState,
    request: (asked: unknown) =>
      new Promise<never>(() => reports.push((asked as { admin: ReportSpareCpu }).admin.hasSpareCpu)),
  };
  onTestFinished(watchSpareCpu(host, () => busyMs));
  return (writes: number, ...shares: readonly number[]) => {
    waiting.length = writes;
    busyMs = busyMs.map((ms, thread) => ms + 200 * (shares[thread] ?? 0));
    vi.advanceTimersByTime(200);
    return [...reports];
  };
}

it('reports spare time only if writes waited at both ends of an interval', () => {
  const pass = watched();

  expect([pass(0, 0), pass(5, 0.1), pass(0, 0.1), pass(5, 0.3)].flat()).toEqual([]);
  expect(pass(5, 0.3)).toEqual([true]);
});

it('keeps to its last report under a load between the two limits', () => {
  const pass = watched();

  const reports = [0.55, 0.55, 0.4, 0.55, 0.7, 0.55].map((share) => pass(5, share));

  expect(reports).toEqual([[], [], [true], [true], [true, false], [true, false]]);
});

it('reports no spare time while a worker thread is busy', () => {
  const pass = watched();
  pass(5, 0.1, 0.9);

  expect(pass(5, 0.1, 0.9)).toEqual([]);
});
