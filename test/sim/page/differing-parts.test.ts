import { expect, it } from 'vitest';
import { differingParts, MAX_PARTS_OF_FIELD } from '../../../sim/page/differing-parts.js';
import { unfold } from '../../../sim/system/plain-subject.js';

const cell = (value: string) => ({ tag: { time: 1, writer: 2, round: 3 }, padding: 'x'.repeat(80), value });

it('a long field is shown by the part in which the nodes differ', () => {
  expect(differingParts('cell', [cell('a'), cell('a'), cell('b')], unfold)).toEqual([
    ['cell.value', ['"a"', '"a"', '"b"']],
  ]);
});

it('a short field is shown whole, and an equal one has no parts', () => {
  expect(differingParts('votes', [[1], [1, 2]], unfold)).toEqual([['votes', ['[1]', '[1, 2]']]]);
  expect(differingParts('cell', [cell('a'), cell('a')], unfold)).toEqual([]);
});

it('the parts of a field are bounded', () => {
  const logs = [0, 1].map((first) => Array.from({ length: 50 }, (_, i) => first + i));

  expect(differingParts('log', logs, unfold)).toHaveLength(MAX_PARTS_OF_FIELD);
});
