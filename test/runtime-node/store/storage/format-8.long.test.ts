/**
 * A data folder of format 8, where LevelDB holds the whole state. An embedded node with two partitions and a checkpoint every 20 entries
 * wrote it: 45 times the key `often` and a key `keys/N`, with the values of `valueOf`.
 */

import { cp } from 'node:fs/promises';
import { extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { Level } from 'level';
import { expect, it } from 'vitest';

import { startEmbedded } from '../../../../runtime-node/embedded/index.js';
import { readLogIdentity } from '../../../../runtime-node/adapter/storage/log-folder.js';
import { readIdentity } from '../../../../runtime-node/adapter/storage/identity.js';
import { recordFilesIn } from '../../../../runtime-node/adapter/storage/record-files.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

const valueOf = (i: number): string => `value ${i}`.padEnd(i % 8 === 0 ? 600 : 0, '.');

async function copyOfFormat8(): Promise<string> {
  const folder = join(await temporaryFolder(), 'data');
  await cp(fileURLToPath(new URL('format-8', import.meta.url)), folder, { recursive: true });
  return folder;
}

const identityOf = async (folder: string) =>
  readIdentity(folder, ((await readLogIdentity(folder)) as Uint8Array).subarray(0, -4));

it('opens completely, and its state moves from LevelDB to files', async () => {
  const folder = await copyOfFormat8();
  const kinds = async () => new Set((await recordFilesIn(folder)).map((name) => extname(name)));

  for (let start = 0; start < 2; start += 1) {
    await using node = await startEmbedded({ folder, partitions: 2 });
    for (let i = 0; i < 45; i += 1) {
      expect(await node.keys.getText(`keys/${i}`)).toBe(valueOf(i));
      expect(await node.keys.getText('often', { revision: i })).toBe(valueOf(i));
    }
    await expect.poll(kinds, { timeout: 60_000 }).toEqual(new Set(['.history', '.snapshot', '.values']));
  }

  const database = new Level(folder);
  expect(await database.keys({ gte: 'data/', lt: 'data0' }).all()).toEqual([]);
  await database.close();
  expect((await identityOf(folder)).format).toBe(17);
});
