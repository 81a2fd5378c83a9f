import { expect, it } from 'vitest';
import { describeMs, entryAt, rowsOf } from '../../../sim/story/rows.js';

it.each([
  [3_599_999, '3599999 ms'],
  [78_272_519, '21 h 44 min 32 s 519 ms'],
  [172_800_000.5, '2 d 1 ms'],
])('%d ms are printed as %s', (ms, text) => {
  expect(describeMs(ms)).toBe(text);
});

it('a row without a time is a failed assertion', () => {
  expect(() => rowsOf([entryAt(NaN, 1, 'node 1', [])])).toThrow('cannot be ordered');
});
