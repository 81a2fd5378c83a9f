/** The storage on the database of a simulated node, which loses each write without a sync, as LevelDB may at a power cut. */

import { expect, it } from 'vitest';

import { openStorage } from '../../../../runtime-node/adapter/storage/open.js';
import { JOURNAL_DATABASE } from '../../../../runtime-node/store/simulated/journal-database.js';
import { drop, FILED, put, startWriting } from '../../adapter/storage/filed-storage.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

const { fileKindOf: _, ...UNFILED } = FILED;

it('the simulated database loses a batch without a sync, although a later one was synced', async () => {
  const folder = await temporaryFolder();
  const before = await JOURNAL_DATABASE.open(folder, false);
  await before.put('first', Buffer.of(1), { sync: false });
  await before.put('second', Buffer.of(2), { sync: true });
  expect(await before.has('first')).toBe(true);
  await before.close();

  const after = await JOURNAL_DATABASE.open(folder, false);

  expect(await after.getMany(['first', 'second'])).toEqual([undefined, Buffer.of(2)]);
  await after.close();
});

const RANGE = { type: 'DropRange', from: 'state/o', before: 'state/p' } as const;

// A start repeats the removal of a single key, until a compaction retires the file of the log that has it.
it.each([
  { what: 'a key in the database', layout: UNFILED, removal: drop('state/old'), compacts: true },
  { what: 'a range in the database', layout: UNFILED, removal: RANGE, compacts: false },
  { what: 'a range in a record file', layout: FILED, removal: RANGE, compacts: false },
])('$what stays removed without the help of a later sync', async ({ layout, removal, compacts }) => {
  const options = { ...layout, folder: await temporaryFolder(), database: JOURNAL_DATABASE };
  const before = await openStorage(options);
  const write = startWriting(before);
  await write(put('state/kept', 'kept'), put('state/old', 'old'));
  await write(put('switch', 'done'), removal);
  await write(put('state/later', 'later'));
  if (compacts) await before.compact?.();
  await before.close();

  const after = await openStorage(options);
  const loaded = await after.load().finally(() => after.close());

  expect(loaded.map(({ key }) => key)).toEqual(['state/kept', 'state/later', 'switch']);
});
