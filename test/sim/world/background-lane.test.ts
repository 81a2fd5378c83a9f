import { expect, it } from 'vitest';

import type { StorageChange } from '../../../core/machine/machine.js';
import { writeNumber } from '../../../core/machine/units.js';
import { durableInBackground } from '../../../sim/world/background-lane.js';
import {
  beginSync,
  createDisk,
  enqueueWrite,
  finishBackground,
  finishSync,
} from '../../../sim/world/disk.js';

const put = (key: string, value = 'now') => ({ type: 'Put', key, value }) as const;
const later = (key: string) => ({ ...put(key, 'later'), inBackground: true }) as const;

function synced(...writes: readonly StorageChange<string>[][]) {
  const disk = createDisk<string>();
  writes.forEach((changes, i) => enqueueWrite(disk, { type: 'Persist', write: writeNumber(i + 1), changes }));
  beginSync(disk);
  finishSync(disk);
  return disk;
}

it('makes background Puts durable after the rest of their writes', () => {
  const disk = synced([put('a')], [later('b'), put('c')], [later('d')]);

  expect([[...disk.durable.keys()], durableInBackground(disk.lane)]).toEqual([['a', 'c'], 1]);
  finishBackground(disk, 1);
  expect([[...disk.durable.keys()], durableInBackground(disk.lane)]).toEqual([['a', 'c', 'b'], 2]);
  finishBackground(disk, 1);
  expect(durableInBackground(disk.lane)).toBeUndefined();
});

it('keeps the order of the changes of a key', () => {
  const disk = synced(
    [later('a'), later('b'), later('c'), later('d')],
    [{ type: 'Drop', key: 'a' }, put('b'), { type: 'DropRange', from: 'c', before: 'e' }, later('d')],
  );

  finishBackground(disk, 2);

  expect(Object.fromEntries(disk.durable)).toEqual({ b: 'now', d: 'later' });
});
