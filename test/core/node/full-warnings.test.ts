import { expect, it } from 'vitest';
import { hostRequest } from '../../../core/messages/admin.js';
import { fullNodeWarnings } from '../../../core/node/full-warnings.js';
import { startReadyCluster } from './support.js';

it('the status of a node names its full disk, and the full heap of another node while that report lasts', () => {
  const cluster = startReadyCluster(3);
  const warningsAt = (nowMs: number) =>
    fullNodeWarnings(cluster.node(1).state, 1, nowMs).map((text) => text.split(',')[0]);
  expect(warningsAt(0)).toEqual([]);

  cluster.ask(1, 1, { admin: { type: 'ReportSpace', freeBytes: 0, totalBytes: 1e12 } });
  for (const node of [1, 2]) cluster.ask(node, 2, hostRequest({ type: 'ReportHeap', isFull: true }));
  cluster.settle();

  expect(warningsAt(0)).toEqual(['the disk is almost full (minFreeDiskBytes)', 'the heap of node 2 is full']);
  expect(warningsAt(Infinity)).toHaveLength(1);
});
