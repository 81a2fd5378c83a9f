/** The keys of the store's rows: one bucket, in no order, with values of mixed lengths. */

import assert from 'node:assert/strict';

import { finish } from '../../../../core/data/digest.js';
import type { WavetankClient } from '../../../../runtime-node/client/index.js';

export const BUCKET = 'orders';
export const STORED_KEYS = 20_000;
const BATCH = 500;

export const keyOf = (n: number): string => `${BUCKET}/${finish(n).toString(36)}-${n}`;
export const valueOf = (n: number): string => `order ${n} `.repeat(1 + (n % 13));
export const numbers = (count: number, from = 0): number[] =>
  Array.from({ length: count }, (_, i) => from + i);

/** The function that it returns adds keys until the store has that many. */
export function fillerOf({ keys }: Pick<WavetankClient, 'keys'>): (size: number) => Promise<void> {
  let stored = 0;
  return async (size) => {
    while (stored < size) {
      const batch = numbers(Math.min(BATCH, size - stored), stored);
      const results = await keys.setMany(batch.map((n) => ({ key: keyOf(n), value: valueOf(n) })));
      assert(results.every(({ outcome }) => outcome === 'set'));
      stored += batch.length;
    }
  };
}

/** Works on the items with 32 callers, and gives the results in the order of the items. */
export async function mapConcurrently<Item, Result>(
  items: readonly Item[],
  work: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  const entries = items.entries();
  const caller = async (): Promise<void> => {
    for (const [i, item] of entries) results[i] = await work(item);
  };
  await Promise.all(Array.from({ length: 32 }, caller));
  return results;
}

export async function countOf(items: AsyncIterable<unknown>): Promise<number> {
  let count = 0;
  for (const iterator = items[Symbol.asyncIterator](); (await iterator.next()).done !== true;) count += 1;
  return count;
}
