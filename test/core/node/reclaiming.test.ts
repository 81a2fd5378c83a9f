/** Dead entries on a node: when its leader reclaims them, what it reads for that, and what is left on the disk. */

import { expect, it } from 'vitest';
import type { NodeOptions } from '../../../core/index.js';
import { forEachLeaf } from '../../../core/collections/tree-node.js';
import { ask, coldKeys, execute, pass } from './kept-apart.js';
import { call } from './operations.js';
import { groupOf, set, startReadyNode, type TestNode } from './support.js';
import { long } from '../../support/tiers.js';

const CLEANUP_MS = 1_000;
const RETENTION = { persistentRevisionRetentionCount: 1, persistentRevisionCleanupMs: CLEANUP_MS };
const REMOVAL = { removeDeadEntriesAfterMs: 1, persistentRevisionCleanupMs: CLEANUP_MS };
const keyOf = (i: number) => `k/${String(i).padStart(5, '0')}`;

/** Writes `count` keys, and deletes every `step`th. */
function withDeadKeys(count: number, step: number, options: Partial<NodeOptions>, value = 'v'): TestNode {
  const node = startReadyNode(options);
  execute(node, count, (i) => set(keyOf(i), value).operation);
  execute(node, count / step, (i) => ({ type: 'Delete', key: keyOf(i * step) }));
  return node;
}

it('without retention a dead key keeps its history', () => {
  const node = withDeadKeys(1, 1, { persistentRevisionCleanupMs: CLEANUP_MS });
  const { keys } = groupOf(node.state, 1).partition;

  pass(node, 5 * CLEANUP_MS);

  expect(groupOf(node.state, 1).partition.keys).toBe(keys);
});

it('under retention the values of dead keys leave memory and disk, although nothing else is written', () => {
  const options = { ...RETENTION, snapshotEveryValueBytes: 10_000, maxValueBytesInMemory: 0 };
  const node = withDeadKeys(100, 1, options, 'v'.repeat(600));
  expect(coldKeys(node)).toHaveLength(100);

  pass(node, 3 * CLEANUP_MS);

  expect([coldKeys(node), node.state.values?.heldBytes]).toEqual([[], 0]);
});

long.it(
  'one pass removes all that is due, in several commands, and then the group needs no alarm for it',
  () => {
    const node = withDeadKeys(5_000, 1, { ...REMOVAL, snapshotEveryEntries: 1_000_000 });
    const { applied } = groupOf(node.state, 1).partition;

    pass(node, 2 * CLEANUP_MS + 10);

    const { partition, keyValues } = groupOf(node.state, 1);
    expect([partition.keys.size, partition.applied - applied]).toEqual([0, 3]);
    expect(keyValues?.reclaiming?.type).toBe('Idle');
  },
);

it('free locks are removed too', () => {
  const node = startReadyNode(REMOVAL);
  const lock = { resource: 'l', owner: Uint8Array.of(1) };
  ask(node, call({ type: 'AcquireLock', ...lock, expiresMs: 60_000 }));
  ask(node, call({ type: 'ReleaseLock', ...lock }));

  pass(node, 3 * CLEANUP_MS);

  expect(groupOf(node.state, 1).partition).toMatchObject({ locks: { size: 0 }, removed: { firstToken: 1 } });
});

it('a leader loads only the pages with dead keys, and only until they are stripped', () => {
  const node = withDeadKeys(1_000, 250, { ...RETENTION, maxKeyBytesInMemory: 0 });
  let pages = 0;
  forEachLeaf(groupOf(node.state, 1).partition.keys.root, '', () => (pages += 1) > 0);

  const reads = [pass(node, 3 * CLEANUP_MS), pass(node, 10 * CLEANUP_MS)];

  expect(pages).toBeGreaterThan(30);
  // Each of the four is loaded for the search, and again for the command.
  expect(reads).toEqual([8, 0]);
});
