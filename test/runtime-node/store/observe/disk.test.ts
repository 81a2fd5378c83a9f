import { afterEach, describe, expect, it, vi } from 'vitest';

import { DEFAULT_NODE_OPTIONS, monotonicMs, nodeId } from '../../../../core/index.js';
import type { NodeState } from '../../../../core/node/state.js';
import { createDiskForecast } from '../../../../runtime-node/adapter/host/disk-forecast.js';
import { gauge, renderMetrics } from '../../../../runtime-node/adapter/support/exposition.js';
import { SILENT_LOG } from '../../../../runtime-node/adapter/support/log.js';
import { watchStall, whyStalled } from '../../../../runtime-node/store/observe/stall-watch.js';

const [MINUTE, HOUR, GB] = [60_000, 3_600_000, 1e9];

function hoursUntilFull(forMs: number, freeAt: (ms: number) => number): number {
  const forecast = createDiskForecast();
  for (let ms = 0; ms <= forMs; ms += 10_000) forecast.note(ms, freeAt(ms));
  return forecast.secondsUntilFull() / 3_600;
}

describe('the forecast of a disk', () => {
  it('follows the trend under the rise and fall of compactions', () => {
    const free = (ms: number) => 50 * GB - (GB * ms) / HOUR - (ms % (7 * MINUTE)) * 500;

    expect(hoursUntilFull(10 * HOUR, free) / 40).toBeCloseTo(1, 1);
  });

  it('is never for a level disk, for a node that has just started, and for growth that ended long ago', () => {
    expect(hoursUntilFull(HOUR, () => GB)).toBe(Infinity);
    expect(hoursUntilFull(5 * MINUTE, (ms) => GB - ms)).toBe(Infinity);
    expect(hoursUntilFull(30 * HOUR, (ms) => GB - Math.min(ms, 23 * HOUR))).toBe(Infinity);
  });

  it('says never as Prometheus writes it', () => {
    expect(renderMetrics([gauge('a', 'A.', Infinity)])).toContain('\na +Inf\n');
  });
});

describe('a stalled disk', () => {
  afterEach(() => void vi.useRealTimers());

  it('is logged once a minute, and so is its end', () => {
    vi.useFakeTimers({ now: 0 });
    const options = { ...DEFAULT_NODE_OPTIONS, node: nodeId(1), voters: [] };
    let diskWork: NodeState['diskWork'] = { writesSince: monotonicMs(0), reads: 0, readsSince: undefined };
    const host = { state: () => ({ diskWork }) as NodeState, now: () => monotonicMs(Date.now()) };
    const events: unknown[] = [];
    const note = ({ event }: { event?: unknown }) => void events.push([event, Date.now()]);
    const stop = watchStall(options, 'data', host, { ...SILENT_LOG, warn: note, error: note });

    vi.advanceTimersByTime(80_000);
    const why = whyStalled(options, host);
    diskWork = undefined;
    vi.advanceTimersByTime(5_000);
    stop();

    expect(why).toBe('its disk has ended no write for 80 s');
    expect(events).toEqual([
      ['disk-stalled', 10_000],
      ['disk-stalled', 70_000],
      ['disk-answers', 80_200],
    ]);
  });
});
