import { expect, it } from 'vitest';
import { splitKeyOf } from '../../../core/placement/split-key.js';

const SIZE = { middle: 'middle', upperQuarter: 'upper quarter' };

function writes(keyOf: (i: number) => string | number): string[] {
  return Array.from({ length: 100 }, (_, i) => `k/${keyOf(i)}`);
}

it.each([
  ['few writes: in the middle of the keys', writes((i) => i % 10).slice(0, 20), 'middle'],
  ['even writes: in their middle', writes((i) => i % 10), 'k/5'],
  ['appends: below the last quarter of the keys', writes((i) => 1_000 + i), 'upper quarter'],
  ['a hot key above the others: at that key', writes((i) => (i % 10 < 6 ? 9 : (i % 10) - 6)), 'k/9'],
  ['a hot key below the others: after that key', writes((i) => (i % 10 < 6 ? 0 : i % 10)), 'k/6'],
  ['one key with 80 % of the writes: nowhere', writes((i) => (i % 10 < 8 ? 5 : i % 10)), undefined],
  ['one key with all writes: nowhere', writes(() => 5), undefined],
])('%s', (_, written, expected) => {
  expect(splitKeyOf(SIZE, written)).toBe(expected);
});
