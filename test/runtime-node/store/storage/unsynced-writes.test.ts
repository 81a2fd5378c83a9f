/** The storage on the database of a simulated node, which loses each write without a sync, as LevelDB may at a power cut. */

import { describe, expect, it } from 'vitest';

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

describe.each([
  { place: 'the database', layout: UNFILED },
  { place: 'a record file', layout: FILED },
])('a record in $place stays removed when the log no longer has its removal', ({ layout }) => {
  it.each([drop('state/old'), { type: 'DropRange', from: 'state/o', before: 'state/p' } as const])(
    'by a $type',
    async (removal) => {
      const options = { ...layout, folder: await temporaryFolder(), database: JOURNAL_DATABASE };
      const before = await openStorage(options);
      const write = startWriting(before);
      await write(put('state/kept', 'kept'), put('state/old', 'old'));
      await write(put('switch', 'done'), removal);
      await write(put('state/later', 'later'));
      await before.compact?.();
      await before.close();

      const after = await openStorage(options);
      const loaded = await after.load().finally(() => after.close());

      expect(loaded.map(({ key }) => key)).toEqual(['state/kept', 'state/later', 'switch']);
    },
  );
});
