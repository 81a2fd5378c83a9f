import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import type { Health, Peer } from '../../../../core/health/state.js';
import { nodeId, type NodeId } from '../../../../core/machine/units.js';
import {
  healthFamilies,
  reportOfHealth,
  warningsOfHealth,
  watchHealth,
} from '../../../../runtime-node/adapter/host/node-health.js';
import { watchOverload } from '../../../../runtime-node/adapter/host/overload-watch.js';
import { renderMetrics } from '../../../../runtime-node/adapter/support/exposition.js';
import type { Log } from '../../../../runtime-node/adapter/support/log.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** As node 1 sees it. Member ids are ten times the node ids. */
function reportWith(link: Peer['link'], more: object = {}) {
  const peers = [
    { node: 20, isVoter: true, link, probe: {} },
    { node: 30, isVoter: true, probe: {} },
  ];
  const health = { peers, detours: [], ...more } as unknown as Health;
  return reportOfHealth(health, nodeId(10), (member) => (member / 10) as NodeId);
}

it('status and the metric name the avoided node, and why', () => {
  const own = reportWith(undefined, { isAvoided: true, trouble: 'disk' });

  expect(warningsOfHealth(own)).toEqual([expect.stringMatching(/^node 1 is avoided as a leader: its disk/)]);
  expect(renderMetrics(healthFamilies(reportWith('slow')))).toContain(
    'wavetank_node_avoided{member="2",reason="slow"} 1',
  );
});

it('a bad link with a detour blames no node', () => {
  const report = reportWith('slow', { detours: [{ to: 20, via: 30 }] });

  expect(warningsOfHealth(report)).toEqual([expect.stringMatching(/^messages to node 2 go through node 3/)]);
  expect(renderMetrics(healthFamilies(report))).toContain('wavetank_detours 1');
});

it('the log names a node that keeps failing once, and then its recovery', () => {
  const events: string[] = [];
  const note = ({ event }: { event: string }) => events.push(event);
  let link: Peer['link'];
  const stop = watchHealth(() => reportWith(link), { warn: note, info: note } as unknown as Log);

  for (link of ['silent', undefined, 'silent', 'unsteady', 'silent', 'unsteady', undefined] as const)
    vi.advanceTimersByTime(1_000);
  stop();

  expect(events).toEqual(['node-avoided', 'node-trusted']);
});

it('overload is reported when the event loop has no idle time, and ends two seconds later', () => {
  const reports: [boolean, number][] = [];
  const total = { idle: 0, active: 0 };
  const stop = watchOverload(
    (isOverloaded) => reports.push([isOverloaded, total.idle + total.active]),
    () => ({ ...total }),
  );

  for (const active of [120, 190, 100, 200, ...Array<number>(12).fill(100)]) {
    total.active += active;
    total.idle += 200 - active;
    vi.advanceTimersByTime(200);
  }
  stop();

  expect(reports).toEqual([
    [true, 400],
    [false, 2_800],
  ]);
});
