/** The cost of locks, sequences and dead entries for a node: in memory, in checkpoints, in scans and in its counts. */

import { describe, expect, it } from 'vitest';
import { sizeOfGroup } from '../../../core/actors/group-contents.js';
import {
  LockCode,
  SequenceCode,
  type ClientAnswer,
  type Operation,
  type PartitionState,
} from '../../../core/index.js';
import { forEachLeaf, isPage } from '../../../core/collections/tree-node.js';
import { bytesInMemory, measure } from '../../../core/partition/paging/paged-maps.js';
import { sizeOfSpan } from '../../../core/partition/ranges/size.js';
import { ask, execute, pass } from './kept-apart.js';
import { call } from './operations.js';
import { groupOf, restartNode, set, startReadyNode, type TestNode } from './support.js';
import { DEFAULT_LIMITS } from '../../../core/settings/internal-limits.js';
import { long } from '../../support/tiers.js';

const NO_MEMORY = { maxKeyBytesInMemory: 0 };
const OFTEN = { snapshotEveryEntries: 100, snapshotPercentOfRecords: 0, keepEntries: 0 };
const nameOf = (i: number) => `k/${String(i).padStart(5, '0')}`;
const lockOf = (i: number) => ({ resource: nameOf(i), owner: Uint8Array.of(1) });
const acquire = (i: number, expiresMs = 600_000) =>
  ({ type: 'AcquireLock', ...lockOf(i), expiresMs }) as const;
const release = (i: number) => ({ type: 'ReleaseLock', ...lockOf(i) }) as const;
const leavesBytes = (state: PartitionState | undefined) => state && bytesInMemory(measure(state, 0));

function answer(node: TestNode, operation: Operation): ClientAnswer | undefined {
  const token = ask(node, call(operation));
  pass(node, 0);
  return node.answers.get(token);
}

describe('locks and sequences', () => {
  it('leave memory, and continue from the disk, also after a restart', () => {
    const first = startReadyNode({ ...NO_MEMORY, ...OFTEN });
    execute(first, 200, acquire);
    execute(first, 199, release);
    execute(first, 200, (i) => ({ type: 'CreateSequence', name: nameOf(i), initialValue: i, increment: 1 }));
    expect(leavesBytes(groupOf(first.state, 1).partition)).toBe(0);

    const node = restartNode(first);
    pass(node, 2_000);

    expect(answer(node, acquire(7))).toMatchObject({ code: LockCode.locked, fencingToken: 1 });
    expect(answer(node, { type: 'GetLock', resource: nameOf(199) })?.code).toBe(LockCode.got);
    for (const start of [71, 72]) {
      const reserved = answer(node, { type: 'ReserveSequence', name: nameOf(70), count: 1 });
      expect(reserved).toMatchObject({ allocation: { start } });
    }
  });

  it('a sequence can be deleted whose neighbours are on the disk', () => {
    const node = startReadyNode(NO_MEMORY);
    execute(node, 33, (i) => ({ type: 'CreateSequence', name: nameOf(i), initialValue: 0, increment: 1 }));

    expect(answer(node, { type: 'DeleteSequence', name: nameOf(32) })?.code).toBe(SequenceCode.success);
    expect(groupOf(node.state, 1).partition.sequences.size).toBe(32);
  });

  long.it(
    'a leader holds the blocks of a limited number of sequences, and repeats no value of one that it drops',
    () => {
      const node = startReadyNode();
      const reserve = (i: number) => ({ type: 'ReserveSequence', name: nameOf(i), count: 1 }) as const;
      execute(node, DEFAULT_LIMITS.sequenceBlocks + 1, (i) => ({
        type: 'CreateSequence',
        name: nameOf(i),
        initialValue: 0,
        increment: 1,
      }));
      execute(node, DEFAULT_LIMITS.sequenceBlocks, reserve);

      answer(node, reserve(DEFAULT_LIMITS.sequenceBlocks));

      expect(groupOf(node.state, 1).sequences?.size).toBe(DEFAULT_LIMITS.sequenceBlocks);
      expect(answer(node, reserve(0))).toMatchObject({ allocation: { start: 1_001 } });
    },
  );

  it('a new leader ends the lease of a lock that is on the disk', () => {
    const first = startReadyNode({ ...NO_MEMORY, snapshotEveryEntries: 1, snapshotPercentOfRecords: 0 });
    execute(first, 100, (i) => acquire(i, i === 50 ? 1_000 : 600_000));
    execute(first, 1, () => set('k', 'v').operation);

    const node = restartNode(first);
    pass(node, 10_000);

    expect(groupOf(node.state, 1).locks?.leases.armed.size).toBe(99);
    expect(answer(node, acquire(50))).toMatchObject({ code: LockCode.locked, fencingToken: 1 });
  });
});

describe('although memory is not full', () => {
  it('released locks leave it, and the image of the checkpoint', () => {
    const node = startReadyNode(OFTEN);
    execute(node, 2_000, acquire);
    execute(node, 2_000, release);
    expect(leavesBytes(groupOf(node.state, 1).raft.snapshot?.state)).toBeGreaterThan(500_000);

    pass(node, 3_000);

    const { partition, raft, paging } = groupOf(node.state, 1);
    expect([leavesBytes(partition), leavesBytes(raft.snapshot?.state), paging?.dead]).toEqual([
      0,
      0,
      undefined,
    ]);
  });

  it('deleted keys leave it, and live ones stay', () => {
    const node = startReadyNode();
    execute(node, 2_048, (i) => set(nameOf(i), 'v').operation);
    execute(node, 1_024, (i) => ({ type: 'Delete', key: nameOf(i) }));

    pass(node, 3_000);

    const inMemory: boolean[] = [];
    forEachLeaf(groupOf(node.state, 1).partition.keys.root, '', (leaf) => inMemory.push(!isPage(leaf)) > 0);
    expect([inMemory.indexOf(true), inMemory.lastIndexOf(false)]).toEqual([32, 31]);
  });

  it('only a few dead ephemeral entries stay, and no token repeats', () => {
    const node = startReadyNode();
    const cycle = (count: number) => {
      execute(node, count, (i) => ({ ...acquire(i), ephemeral: true }));
      execute(node, count, (i) => ({ ...release(i), ephemeral: true }));
      pass(node, 3_000);
      return groupOf(node.state, 1).locks?.ephemeral.state.locks.size;
    };

    expect([
      cycle(DEFAULT_LIMITS.deadEphemeralEntries),
      cycle(DEFAULT_LIMITS.deadEphemeralEntries + 1),
    ]).toEqual([DEFAULT_LIMITS.deadEphemeralEntries, 0]);
    expect(answer(node, { ...acquire(0), ephemeral: true })).toMatchObject({ fencingToken: 2 });
  });
});

it('the cache of keys shrinks for ephemeral entries and leases, down to a quarter', () => {
  const node = startReadyNode({ maxKeyBytesInMemory: 200_000 });
  execute(node, 400, (i) => set(nameOf(i), 'v'.repeat(350)).operation);
  expect(leavesBytes(groupOf(node.state, 1).partition)).toBeGreaterThan(150_000);

  execute(node, 500, (i) => ({ ...acquire(i), ephemeral: true }));
  pass(node, 1_000);
  execute(node, 1, () => set('k', 'v').operation);

  const left = leavesBytes(groupOf(node.state, 1).partition);
  expect(left).toBeLessThanOrEqual(50_000);
  expect(left).toBeGreaterThan(25_000);
});

describe('the dead keys of a queue', () => {
  const node = startReadyNode(NO_MEMORY);
  execute(node, 3_300, (i) => set(nameOf(i), 'v').operation);
  execute(node, 3_200, (i) => ({ type: 'Delete', key: nameOf(i) }));

  it('cost a scan no page, now and at the time of its first page', () => {
    const at = groupOf(node.state, 1).partition.lastModified;
    for (const time of [{}, { at: { ...at, wall: (at.wall + 1) as typeof at.wall } }]) {
      const token = ask(node, call({ type: 'Scan', prefix: 'k', limit: 1, ...time }));

      expect(pass(node, 0)).toBeLessThanOrEqual(2);
      expect(node.answers.get(token)).toMatchObject({ items: [{ key: nameOf(3_200) }], hasMore: true });
    }
  });

  it('do not count in the status, nor in the size of a range', () => {
    const group = groupOf(node.state, 1);
    const size = sizeOfSpan(group.partition, { keySpace: 'k', start: '', end: '' });

    expect([node.group().keys, sizeOfGroup(group).keys, size.keys]).toEqual([100, 100, 100]);
    expect(sizeOfGroup(group).bytes).toBeLessThan(100 * 50);
    expect(size.middle > nameOf(3_200)).toBe(true);
  });
});
