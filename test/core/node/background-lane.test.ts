/** A node whose disk has a background lane that falls behind the log. */

import { expect, it } from 'vitest';

import type { WriteNumber } from '../../../core/machine/units.js';
import { isDiskStalled } from '../../../core/node/disk-stall.js';
import { KeyValueCode } from '../../../core/operations/command.js';
import { isInBackground } from '../../../core/wal/write-order.js';
import { ask, newToken } from './kept-apart.js';
import { effectsOf, set, startReadyNode, type TestNode } from './support.js';

const LANE = { partitions: 1 };
const CHECKPOINTS = { ...LANE, snapshotEveryEntries: 10, snapshotPercentOfRecords: 0 };

/** Writes `count` keys while the background lane stays at one write. Returns the answers' codes, and all that was stored. */
function writeBehind(node: TestNode, background: WriteNumber, count: number, value = 'v') {
  const changes = [];
  const codes = [];
  for (let i = 0; i < count; i += 1) {
    const token = newToken();
    node.turn({ type: 'RequestReceived', token, request: set(`k${token}`, value) });
    while (node.underWay.length > 0) {
      changes.push(...node.underWay.flatMap((write) => write.changes));
      node.complete(undefined, background);
    }
    codes.push(node.answers.get(token)?.code);
  }
  return { codes, puts: changes.filter((change) => change.type === 'Put') };
}

function catchUp(node: TestNode): void {
  node.turn({ type: 'WriteCompleted', write: node.state.durableWrite });
  while (node.underWay.length > 0) node.complete();
}

it('answers writes while a checkpoint waits, and lets it count only when its chunks are durable', () => {
  const node = startReadyNode(CHECKPOINTS);

  const { codes, puts } = writeBehind(node, node.state.durableWrite, 30);

  expect(new Set(codes)).toEqual(new Set([KeyValueCode.set]));
  expect(puts.filter(({ value }) => value.type === 'SnapshotChunk').map(isInBackground)).toEqual([true]);
  expect(node.group().snapshotIndex).toBe(0);
  catchUp(node);
  expect(node.group().snapshotIndex).toBe(10);
});

it('encodes only a small part of a checkpoint in a turn', () => {
  const node = startReadyNode({ ...CHECKPOINTS, snapshotEveryEntries: 500 });
  const sizes: number[] = [];
  writeBehind(node, node.state.durableWrite, 499, 'v'.repeat(400));

  let effects = node.turn({ type: 'WriteCompleted', write: node.state.durableWrite });
  for (; node.underWay.length > 0; effects = node.complete()) {
    for (const change of effectsOf(effects, 'Persist').flatMap(({ changes }) => changes))
      if (change.type === 'Put' && change.value.type === 'SnapshotChunk')
        sizes.push(change.value.bytes.length);
  }

  expect(node.group().snapshotIndex).toBe(500);
  expect(sizes.length).toBeGreaterThan(5);
  expect(Math.max(...sizes)).toBeLessThan(34_000);
});

const VALUES = { ...LANE, separateValuesFrom: 100, maxValueBytesInMemory: 4_000 };

it('keeps values in memory until the lane has written them', () => {
  const node = startReadyNode(VALUES);

  writeBehind(node, node.state.durableWrite, 7, 'v'.repeat(1_000));

  expect(node.state.values?.heldBytes).toBe(7_000);
  catchUp(node);
  expect(node.state.values?.heldBytes).toBeLessThanOrEqual(4_000);
});

it('lets the log wait for values once twice the memory for them is in use', () => {
  const node = startReadyNode(VALUES);
  const background = node.state.durableWrite;
  const lanesOf = (count: number) =>
    writeBehind(node, background, count, 'v'.repeat(1_000))
      .puts.filter(({ value }) => value.type === 'Value')
      .map(isInBackground);

  expect(new Set(lanesOf(9))).toEqual(new Set([true]));
  expect(new Set(lanesOf(4))).toEqual(new Set([false]));
});

it('takes a lane that ends nothing for a stall of the disk, although the log goes on', () => {
  const node = startReadyNode(CHECKPOINTS);
  const background = node.state.durableWrite;
  const isStalled = () => isDiskStalled(node.state.diskWork, node.now as never, 2_000);

  writeBehind(node, background, 12);
  node.now += 2_000;
  writeBehind(node, background, 1);

  expect(isStalled()).toBe(true);
  catchUp(node);
  ask(node, set('k', 'v'));
  expect(isStalled()).toBe(false);
});
