/** Work that waits for pages keeps them in memory. That exceeds the key cache only by a share. */

import { expect, it } from 'vitest';
import { KeyValueCode } from '../../../core/index.js';
import { partitionOfKey } from '../../../core/keys/partition-of-key.js';
import { MAX_PAGE_BYTES } from '../../../core/partition/scan.js';
import { long } from '../../support/tiers.js';
import { ask, execute, pass } from './kept-apart.js';
import { call } from './operations.js';
import { get, limited, set, startReadyNode, type TestNode } from './support.js';

const NO_CACHE = { maxKeyBytesInMemory: 0, maxValueBytesInMemory: 0, snapshotChunkBytes: 64 << 10 };
const longKey = (start: string) => start.padEnd(8_000, '.');

function withKeys(
  count: number,
  keyOf: (i: number) => string,
  pinnedPageBytes = 1 << 30,
  partitions = 1,
): TestNode {
  const node = startReadyNode({ ...NO_CACHE, partitions, ...limited({ pinnedPageBytes }) });
  for (let from = 0; from < count; from += 50) execute(node, 50, (i) => set(keyOf(from + i), 'v').operation);
  pass(node, 100);
  return node;
}

/** Answers reads until the requests have their answers. Returns by how much the keys in memory have grown at most. */
function peakUntilAnswered(node: TestNode, tokens: readonly number[]): number {
  const before = node.state.keyBytes;
  let peak = 0;
  while (!tokens.every((token) => node.answers.has(token))) {
    node.now += 1;
    if (node.reading.length > 0) node.answerReads();
    else node.turn({ type: 'TimerFired' });
    peak = Math.max(peak, node.state.keyBytes - before);
  }
  return peak;
}

long.it('a scan of long names loads little more than the keys of its result page', () => {
  const node = withKeys(1_600, (i) => longKey(`k/${1_000 + i}`));

  const token = ask(node, call({ type: 'Scan', prefix: 'k/', limit: 4_096 }));

  // The cache counts a long name about twice.
  expect(peakUntilAnswered(node, [token])).toBeLessThan(2.2 * MAX_PAGE_BYTES);
  expect(node.answers.get(token)).toMatchObject({ code: KeyValueCode.got, hasMore: true });
});

it('scans that do not fit together take turns, and all get their keys', () => {
  // Each of these buckets is in another partition.
  const names = Array.from({ length: 50 }, (_, i) => `b${i}`);
  const buckets = [1, 2, 3, 4].map((group) => names.find((name) => partitionOfKey(`${name}/k`, 4) === group));
  const node = withKeys(1_200, (i) => longKey(`${buckets[Math.floor(i / 300)]}/${1_000 + i}`), 1_000_000, 4);

  const tokens = buckets.map((name) => ask(node, call({ type: 'Scan', prefix: `${name}/`, limit: 300 })));

  expect(peakUntilAnswered(node, tokens)).toBeLessThan(9_000_000);
  for (const token of tokens) expect(node.answers.get(token)).toHaveProperty('items.length', 300);
});

it('large pages are loaded a few at a time', () => {
  const node = withKeys(200, (i) => longKey(`${1_000 + i}`), 1_600_000);

  const tokens = Array.from({ length: 20 }, (_, i) => ask(node, get(longKey(`${1_000 + 10 * i}`))));
  const loads = node.reading.length;
  pass(node, 100);

  expect(loads).toBeLessThanOrEqual(3);
  expect(tokens.map((token) => node.answers.get(token)?.code)).toEqual(Array(20).fill(KeyValueCode.got));
});
