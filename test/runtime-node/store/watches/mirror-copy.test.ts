import { expect, it } from 'vitest';

import { ZERO_TIMESTAMP, type Timestamp } from '../../../../core/clock/hybrid-clock.js';
import { nodeId, wallMs } from '../../../../core/machine/units.js';
import type { ChangeKind, KeyChange } from '../../../../core/watches/change.js';
import { addPage, applyFrame, emptyCopy } from '../../../../runtime-node/store/client/mirror-copy.js';

const at = (wall: number): Timestamp => ({ node: nodeId(1), wall: wallMs(wall), counter: 0 });
const newCopy = () => emptyCopy([{ partition: 1, timestamp: at(1), index: 1 }]);

function change(kind: ChangeKind, key: string, transactionId: Timestamp = ZERO_TIMESTAMP): KeyChange {
  const version = { value: null, revision: 1, expires: ZERO_TIMESTAMP, commitTimestamp: at(5) };
  return { type: 'Change', kind, key, ...version, transactionId, origin: null, partition: 1, index: 2 };
}

it('a page that arrives late does not undo what the watch has brought', () => {
  const copy = newCopy();
  for (const frame of [change('set', 'a'), change('deleted', 'b'), change('expired', 'c')])
    applyFrame(copy, frame);

  addPage(
    copy,
    ['a', 'b', 'c', 'd'].map((key) => ({ key, value: null, revision: 0, lastModified: at(1) })),
  );

  expect([...copy.rows.values()].map(({ key, revision }) => `${key}${revision}`)).toEqual(['a1', 'd0']);
});

it('the repeated end of an earlier transaction does not complete a later one of its entry', () => {
  const copy = newCopy();
  const end = (wall: number) =>
    applyFrame(copy, { type: 'TransactionEnd', partition: 1, transactionId: at(wall) });
  applyFrame(copy, change('set', 'a', at(3)));

  expect(end(2)).toEqual([]);
  applyFrame(copy, change('set', 'b', at(3)));
  expect(end(3)).toEqual(['a', 'b']);
});
