/** What a node keeps of its keys and their history as objects, as bytes, and only on the disk. */

import { expect, it } from 'vitest';
import { looseBytesOf, memoryOf } from '../../../core/collections/paged-map.js';
import { countEntries, forEachLeaf, isPage, leafFor } from '../../../core/collections/tree-node.js';
import { KeyValueCode, revision, type ClientCall, type NodeOptions } from '../../../core/index.js';
import { KEYS, measure, PAST } from '../../../core/partition/paging/paged-maps.js';
import { ask, newToken, pass } from './kept-apart.js';
import { call } from './operations.js';
import { get, groupOf, set, startReadyNode, textOf, type TestNode } from './support.js';

const range = (count: number, from = 0) => Array.from({ length: count }, (_, i) => from + i);
const partitionOf = (node: TestNode, group = 1) => measure(groupOf(node.state, group).partition, 0);

function write(node: TestNode, requests: readonly ClientCall[]): void {
  for (let at = 0; at < requests.length; at += 50) {
    node.turn(
      ...requests
        .slice(at, at + 50)
        .map((request) => ({ type: 'RequestReceived', token: newToken(), request }) as const),
    );
    pass(node, 1);
  }
}

function read(node: TestNode, request: ClientCall) {
  const token = ask(node, request);
  pass(node, 0);
  return node.answers.get(token);
}

it.each(['space', 'a', 'b'])(
  'all partitions share the memory for objects, and an idle one gives its part to that of %s/',
  (bucket) => {
    const node = startReadyNode({ partitions: 2, maxKeyBytesInMemory: 800_000 });
    // The idle partition has fewer keys, and comes first.
    const loose = () =>
      [1, 2]
        .map((group) => KEYS.of(partitionOf(node, group)))
        .sort((a, b) => a.size - b.size)
        .map(({ root }) => looseBytesOf(root));
    write(
      node,
      range(300).map((i) => set(`key-${i}`, `${i}`)),
    );
    expect(loose()[0]).toBeGreaterThan(40_000);

    write(
      node,
      range(1_000, 1_000).map((i) => set(`${bucket}/${i}`, 'v')),
    );

    expect(loose()[0]).toBe(0);
    expect(loose()[1]).toBeLessThanOrEqual(225_000);
    expect(range(300).map((i) => textOf(node.answers.get(ask(node, get(`key-${i}`)))))).toEqual(
      range(300).map(String),
    );
  },
);

it('a leaf that is written all the time is not packed', () => {
  const node = startReadyNode({ maxKeyBytesInMemory: 800_000 });

  write(
    node,
    range(1_000, 1_000).map((i) => set(i % 50 === 0 ? 'hot' : `new-${i}`, 'v')),
  );

  const { root } = partitionOf(node).keys;
  expect(leafFor(root, 'hot').packed).toBeUndefined();
  expect(leafFor(root, 'new-1101').packed).toBeDefined();
});

const REVISIONS = 2_400;
const old = (key: string, number: number) => call({ type: 'Get', key, revision: revision(number) });

function withLongHistory(options: Partial<NodeOptions> = {}): TestNode {
  const node = startReadyNode({ maxKeyBytesInMemory: 1_000_000, ...options });
  write(
    node,
    range(REVISIONS).flatMap((i) => [set('a', `${i}`), set('b', `${i}`)]),
  );
  return node;
}

it('finished history leaves the memory in full pages, and can be read', () => {
  const node = withLongHistory();

  const { root } = PAST.of(partitionOf(node));
  const leaves: [boolean, number][] = [];
  forEachLeaf(root, '', (leaf) => leaves.push([isPage(leaf), countEntries(leaf)]) > 0);
  expect(leaves.filter(([isOnDisk]) => !isOnDisk)).toHaveLength(2);
  expect(leaves.filter(([isOnDisk]) => isOnDisk).map(([, count]) => count)).toEqual(Array(8).fill(32));
  expect(looseBytesOf(root)).toBeLessThan(memoryOf(root) / 2);
  expect([0, 700, 2_300].map((i) => textOf(read(node, old('a', i))))).toEqual(['0', '700', '2300']);
});

it('retention loads one leaf for each key while nothing is due, and later removes all that is', () => {
  const node = withLongHistory({
    persistentRevisionRetentionAgeMs: 20_000,
    persistentRevisionCleanupMs: 5_000,
  });

  expect(pass(node, 12_000)).toBe(2);
  pass(node, 20_000);

  expect(PAST.of(partitionOf(node)).size).toBe(2);
  expect(read(node, old('b', 2_300))?.code).toBe(KeyValueCode.errored);
});
