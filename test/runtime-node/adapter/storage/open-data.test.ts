import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';

import { describe, expect, it } from 'vitest';

import { writeNumber } from '../../../../core/machine/units.js';
import { FolderDamaged } from '../../../../runtime-node/adapter/storage/damage.js';
import { openScrubbedData, type ScrubbedData } from '../../../../runtime-node/adapter/storage/open-data.js';
import { recordingLog } from '../support/recording-log.js';
import { temporaryFolder } from '../support/temporary-folder.js';
import { textCodec } from '../support/text-codec.js';

const identity = { cluster: 'test', node: 1, partitions: 8, voters: [1, 2, 3] };

function opened(folder: string, hasOthers: boolean, log = recordingLog()): Promise<ScrubbedData<string>> {
  return openScrubbedData(
    { folder, identity, codec: textCodec, isState: () => false, hasOthers, log },
    'nothing',
  );
}

/** A folder with one record, and without the file that says how far its log goes. */
async function damagedFolder(): Promise<string> {
  const folder = join(await temporaryFolder(), 'data');
  const { storage } = await opened(folder, false);
  storage.start({ completed: () => undefined, failed: () => undefined });
  const change = { type: 'Put', key: 'a', value: 'precious' } as const;
  storage.write({ type: 'Persist', write: writeNumber(1), changes: [change] });
  await storage.close();
  await rm(join(folder, 'wal/durable'));
  return folder;
}

describe('a node whose data are damaged', () => {
  it('starts with an empty folder when others have the data, and keeps the damaged ones', async () => {
    const folder = await damagedFolder();
    const log = recordingLog();

    const { storage, stored } = await opened(folder, true, log);
    await storage.close();

    expect(stored).toEqual([]);
    const aside = (await readdir(folder)).find((name) => name.startsWith('damaged-')) as string;
    expect((await readFile(join(folder, aside, 'wal/0000000001.wal'))).includes('precious')).toBe(true);
    expect(JSON.stringify(log.lines)).toContain('the durable mark of its log is missing');
    const again = await opened(folder, true);
    await again.storage.close();
  });

  it('does not start when it is alone', async () => {
    const folder = await damagedFolder();

    await expect(opened(folder, false)).rejects.toThrow(FolderDamaged);
    expect((await readdir(folder)).some((name) => name.startsWith('damaged-'))).toBe(false);
  });
});
