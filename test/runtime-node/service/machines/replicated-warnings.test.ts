/** What `wavetank status` says of a replicated service. */

import { expect, it, onTestFinished, vi } from 'vitest';
import { watchLowDisk } from '../../../../runtime-node/service/machines/low-disk.js';
import { warningsOfNode } from '../../../../runtime-node/service/machines/replicated-health.js';
import { SILENT_LOG } from '../../../../runtime-node/adapter/support/log.js';
import { defineEffect } from '../../../../core/machine/effect.js';
import { codeIn } from '../../../../core/replicated/carried.js';
import { defineReplicated } from '../../../../sim/replicated/define.js';
import { defined } from '../../../support/defined.js';
import { handCluster, map, restart } from '../../../core/replicated/cluster.js';

it('names a version that waits for other nodes, and then its failed migration', () => {
  const cluster = handCluster();
  const next = defineReplicated({
    ...map.definition,
    version: 2,
    previous: map,
    migrate: () => JSON.parse('') as never,
  });
  const warningsAfter = (nodes: number[]) => {
    restart(cluster, nodes, next);
    cluster.run(2_000);
    return warningsOfNode(defined(codeIn(next)), cluster.state(2));
  };

  expect(warningsOfNode(defined(codeIn(map)), cluster.state(2))).toEqual([]);
  expect(warningsAfter([2])).toEqual([expect.stringContaining('until all nodes')]);
  expect(warningsAfter([1, 3])).toEqual([expect.stringContaining('the migration to version 2 has failed')]);
  expect(cluster.ask({ read: 'count', version: 2 })).toMatchObject({
    reason: expect.stringContaining('has failed'),
  });
});

it('names an effect whose call has failed', () => {
  const pay = defineEffect({
    name: 'pay',
    timeoutMs: 1_000,
    idempotencyKey: 'perCall',
    run: (amount: number) => Promise.resolve(amount),
    fake: { initial: {}, receive: (_, amount) => amount },
  });
  const shop = defineReplicated({
    name: 'shop',
    initial: {},
    effects: [pay],
    apply: (_, amount: number, context) => context.send(pay, amount),
  });
  const cluster = handCluster(shop, {}, 1);
  cluster.ask({ command: 5 });
  const warningsAfter = (ms: number) => {
    cluster.run(ms);
    return warningsOfNode(defined(codeIn(shop)), cluster.state(1));
  };

  expect([500, 1_000].map(warningsAfter)).toEqual([[], [expect.stringContaining('effect "pay" has failed')]]);
});

it('names a low disk while it lasts, and logs it once', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const warn = vi.fn();
  const report = vi.fn();
  const space = { freeBytes: 0, totalBytes: 400 << 20 };
  const disk = watchLowDisk(
    'data',
    { ...SILENT_LOG, warn },
    { minFreeDiskBytes: 10 << 20, report, measure: () => Promise.resolve(space) },
  );
  const counts = [];

  for (const mebibytes of [200, 50, 0, 200]) {
    space.freeBytes = mebibytes << 20;
    await vi.advanceTimersByTimeAsync(1_000);
    counts.push(disk.warnings().length);
  }

  expect([counts, warn.mock.calls.length]).toEqual([[0, 1, 1, 0], 1]);
  expect(report.mock.calls).toEqual([[true], [false]]);
});
