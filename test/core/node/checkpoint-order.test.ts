import { expect, it } from 'vitest';
import { writesApplied } from '../../../core/partition/write-count.js';
import { newToken, pass } from './kept-apart.js';
import { groupOf, set, startReadyNode } from './support.js';

it('a partition gets a checkpoint, although another one is always due before it', () => {
  const node = startReadyNode({
    partitions: 2,
    maxSnapshotsWriting: 1,
    snapshotEveryEntries: 1,
    snapshotPercentOfRecords: 0,
    retryWindow: 1_000,
  });

  for (let round = 0; round < 30; round += 1) {
    const requests = Array.from({ length: 400 }, (_, i) => set(`key-${i}`, 'v'));
    node.turn(
      ...requests.map((request) => ({ type: 'RequestReceived', token: newToken(), request }) as const),
    );
    pass(node, 0);
  }

  for (const { raft, partition } of [1, 2].map((id) => groupOf(node.state, id))) {
    expect(writesApplied(partition)).toBeGreaterThan(5_200);
    expect(raft.snapshot && writesApplied(raft.snapshot.state)).toBeGreaterThan(5_000);
  }
});
