import { chmodSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, it } from 'vitest';

import { openScrubbedData } from '../../../../runtime-node/adapter/storage/open-data.js';
import { SILENT_LOG } from '../../../../runtime-node/adapter/support/log.js';
import { temporaryFolder } from '../support/temporary-folder.js';
import { textCodec } from '../support/text-codec.js';

const identity = { cluster: 'test', node: 1, partitions: 1, voters: [1] };
const modeOf = (folder: string): number => statSync(folder).mode & 0o777;

async function openAndClose(folder: string): Promise<void> {
  const { storage } = await openScrubbedData(
    {
      folder,
      identity,
      codec: textCodec,
      hasOthers: false,
      log: SILENT_LOG,
    },
    'nothing',
  );
  await storage.close();
}

it('a data folder is private, whether it is new or was open before', async () => {
  const folder = join(await temporaryFolder(), 'data');

  await openAndClose(folder);
  const first = modeOf(folder);
  chmodSync(folder, 0o775);
  await openAndClose(folder);

  expect([first, modeOf(folder)]).toEqual([0o700, 0o700]);
});

it('a folder with other files keeps its mode', async () => {
  const folder = join(await temporaryFolder(), 'site');
  mkdirSync(folder);
  chmodSync(folder, 0o755);
  writeFileSync(join(folder, 'index.html'), '');

  await expect(openAndClose(folder)).rejects.toThrow('is not a Wavetank data folder');

  expect(modeOf(folder)).toBe(0o755);
});
