import { expect, it } from 'vitest';
import type { Persist } from '../../../../core/machine/machine.js';
import { nodeId, writeNumber, type Term } from '../../../../core/machine/units.js';
import type { Stored } from '../../../../core/messages/disk.js';
import { createLogModel, type LogModel } from '../../../../sim/store/processes/log-model.js';

const record = (key: string, term: number) =>
  ({ key, value: { type: 'HardState', term: term as Term, vote: nodeId(1) } }) as const;
const put = (write: number, ...keys: string[]): Persist<Stored> => ({
  type: 'Persist',
  write: writeNumber(write),
  changes: keys.map((key) => ({ type: 'Put', ...record(key, write) })),
});

/** Write 1 is acknowledged. Writes 2 and 3 are not. */
function model(): LogModel {
  const log = createLogModel(1);
  for (const write of [put(1, 'a'), put(2, 'a', 'b'), put(3, 'c')]) log.write(write);
  expect(log.sync(1)).toEqual([put(1, 'a')]);
  return log;
}

it.each([
  [[record('a', 1)], []],
  [[record('a', 2), record('b', 2)], [2]],
  [
    [record('a', 2), record('b', 2), record('c', 3)],
    [2, 3],
  ],
])('tells which unacknowledged writes have survived', (found, survivors) => {
  expect(
    model()
      .recover(found)
      .map(({ write }) => write),
  ).toEqual(survivors);
});

it.each([
  ['an acknowledged write is lost', [], 'a is missing'],
  ['half of a write is there', [record('a', 2)], 'a is not the one that was written last'],
  ['a write is there without the one before', [record('a', 1), record('c', 3)], 'c should not be there'],
])('fails when %s', (_what, found, words) => {
  expect(() => model().recover(found)).toThrow(words);
});

const inBackground = (write: number, key: string): Persist<Stored> => ({
  ...put(write),
  changes: [{ type: 'Put', ...record(key, write), inBackground: true }],
});
const CHUNK = 'group/00000001/snapshot/0000000000000001/00000000';

it('a background Put is durable only when its lane says so', () => {
  const log = createLogModel(1);
  for (const write of [inBackground(1, CHUNK), put(2, 'a'), put(3, 'b')]) log.write(write);

  expect(log.sync(2, 0)).toEqual([put(1), put(2, 'a')]);
  expect(log.sync(3)).toEqual([inBackground(1, CHUNK), put(3, 'b')]);
});

it('a background Put that was not acknowledged does not outlast a restart', () => {
  const log = createLogModel(1);
  for (const write of [inBackground(1, CHUNK), inBackground(2, CHUNK), put(3, 'a')]) log.write(write);
  log.sync(1, 0);

  expect(log.recover([record('a', 3)])).toEqual([put(2), put(3, 'a')]);
  expect(log.sync(9)).toEqual([]);
});
