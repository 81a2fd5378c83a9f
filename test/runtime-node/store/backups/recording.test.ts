import { expect, it, vi } from 'vitest';

import { emptyOrderedMap } from '../../../../core/collections/ordered-map.js';
import { emptyRadixArray, radixSet } from '../../../../core/collections/radix-array.js';
import { KeyValueCode } from '../../../../core/operations/key-value-command.js';
import { META_GROUP } from '../../../../core/placement/roster.js';
import { createCutter } from '../../../../runtime-node/store/backups/cutter.js';

/** The warnings of a node whose first writes fail. */
async function warningsAfter(failures: number) {
  const warn = vi.fn();
  const request = async () => (failures-- > 0 ? { reason: 'no leader' } : { code: KeyValueCode.set });
  const cutter = createCutter({ node: 1, partitions: 1, request, log: { warn } } as never, 1_000);
  const groups = radixSet(emptyRadixArray(), META_GROUP, { partition: { keys: emptyOrderedMap() } });
  cutter.around({ start: () => ({ state: { groups } }) } as never).start({} as never);

  await cutter.record({ id: 'b1', format: 9, timeMs: 5 } as never, undefined, new AbortController().signal);

  return warn.mock.calls;
}

it('a node warns of a backup that the cluster has not recorded', async () => {
  expect(await warningsAfter(Infinity)).toEqual([
    [{ event: 'backup-not-recorded', backup: 'b1' }, expect.stringContaining('take a full backup')],
  ]);
});

it('a node does not warn if a later attempt records the backup', async () => {
  expect(await warningsAfter(2)).toEqual([]);
});
