import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { onTick, TICK_MS } from '../../../../runtime-node/adapter/support/tick.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it('all checks share one timer, which ends with the last of them', () => {
  const calls: string[] = [];
  const stopQuick = onTick(() => calls.push('quick'));
  const stopSlow = onTick(() => calls.push('slow'), 1.5 * TICK_MS);
  expect(vi.getTimerCount()).toBe(1);

  vi.advanceTimersByTime(2 * TICK_MS);
  stopQuick();
  vi.advanceTimersByTime(2 * TICK_MS);
  stopSlow();

  expect(calls).toEqual(['quick', 'quick', 'slow', 'slow']);
  expect(vi.getTimerCount()).toBe(0);
});

it('stopping a check twice leaves a later one running', () => {
  const stop = onTick(() => undefined);
  stop();
  const check = vi.fn();
  const stopLater = onTick(check);

  stop();
  onTick(() => undefined)();
  vi.advanceTimersByTime(TICK_MS);

  expect([check.mock.calls.length, vi.getTimerCount()]).toEqual([1, 1]);
  stopLater();
});
