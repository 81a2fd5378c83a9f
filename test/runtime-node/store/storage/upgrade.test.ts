/**
 * A data folder that the release before the log files wrote (commit d69ba8f), as it was on the disk while the node ran: an
 * embedded node with two partitions, of which snapshots were taken every 20 entries and values of 1,000 bytes kept apart.
 */

import { cp, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { Level } from 'level';
import { describe, expect, it } from 'vitest';

import { writeNumber } from '../../../../core/index.js';
import { isStateKey } from '../../../../core/actors/background-writer/journal.js';
import type { Stored } from '../../../../core/messages/disk.js';
import { CLUSTER_VERSION_RECORD } from '../../../../core/versions/cluster-version.js';
import { decodeStored, encodeStored } from '../../../../core/wire/records/stored.js';
import { openStorage } from '../../../../runtime-node/adapter/storage/open.js';
import { startEmbedded } from '../../../../runtime-node/embedded/index.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';
import { textCodec } from '../../adapter/support/text-codec.js';
import { cacheLogIdentity } from '../../../../runtime-node/adapter/storage/log-folder.js';
import { IDENTITY_KEY, sealRecord } from '../../../../runtime-node/adapter/storage/record.js';

const WRITTEN = fileURLToPath(new URL('format-2', import.meta.url));

async function copyOfFormat2(): Promise<string> {
  const folder = join(await temporaryFolder(), 'data');
  await cp(WRITTEN, folder, { recursive: true });
  return folder;
}

async function filesOf(folder: string): Promise<Record<string, string>> {
  const names = (await readdir(folder)).sort();
  return Object.fromEntries(
    await Promise.all(
      names.map(async (name) => [name, (await readFile(join(folder, name))).toString('hex')]),
    ),
  );
}

describe('a data folder of format 2', () => {
  it('opens with all that is in it, and again afterwards', async () => {
    const folder = await copyOfFormat2();

    for (const start of [1, 2]) {
      await using node = await startEmbedded({ folder, partitions: 2 });
      const { keys, sequences, locks } = node;

      for (let i = 0; i < 12; i += 1)
        expect(await keys.getText(`key-${i}`)).toBe(i === 3 ? undefined : `value of key-${i}`);
      for (let i = 0; i < 10; i += 1) expect(await keys.getText(`late-${i}`)).toBe(`late value ${i}`);
      expect(await keys.getText('versions')).toBe('version 14');
      for (let i = 0; i < 15; i += 1)
        expect(await keys.getText('versions', { revision: i })).toBe(`version ${i}`);
      expect(await keys.getText('unicode/ключ')).toBe('значение');
      expect(await keys.getText('empty')).toBe('');
      expect(await keys.getText('large-0')).toBe('again'.repeat(300));
      expect(await keys.getText('large-0', { revision: 0 })).toBe('0'.repeat(1_500));
      expect(await keys.getText('large-1')).toBe('1'.repeat(1_500));
      expect(await keys.getText('large-2')).toBe('2'.repeat(1_500));
      expect(await keys.getText('by-transaction/a')).toBe('1');
      expect(await keys.getText('by-transaction/b')).toBe('2');
      expect(await keys.getText('gone with the process', { ephemeral: true })).toBeUndefined();
      expect((await sequences.get('invoice'))?.increment).toBe(5);
      expect(await sequences.next('invoice')).toBeGreaterThan(105);
      expect(await locks.info('jobs/nightly')).toBeDefined();
      await keys.set('since', `start ${start}`);
    }
  });

  it('is left as it was found when it is refused', async () => {
    const folder = await copyOfFormat2();
    const before = await filesOf(folder);

    const starting = startEmbedded({ folder, partitions: 3 });

    await expect(starting).rejects.toThrow('its number of partitions is 2, but this node was started with 3');
    const { LOCK, ...after } = await filesOf(folder);
    expect(LOCK ?? '').toBe('');
    expect(after).toEqual(before);
  });
});

it.each([
  [3, 3],
  [4, 4],
  [5, 5],
  [6, 6],
  [7, 7],
  [7, 8],
  [8, 8],
  [8, 9],
])(
  'a folder whose log has format %d and whose database has format %d gets format 16 in both',
  async (ofLog, format) => {
    const folder = await copyOfFormat2();
    const greeting = async () => {
      await using node = await startEmbedded({ folder, partitions: 2 });
      return await node.keys.getText('late-9');
    };
    await greeting();
    const database = new Level(folder);
    const identity = await database.get(IDENTITY_KEY);
    await database.put(IDENTITY_KEY, identity.replace('"format":17', `"format":${format}`));
    await database.close();
    const identityFile = await cacheLogIdentity(folder);
    await identityFile.replace(
      sealRecord(IDENTITY_KEY, Buffer.from(identity.replace('"format":17', `"format":${ofLog}`))),
    );

    expect(await greeting()).toBe('late value 9');

    await database.open();
    expect(await database.get(IDENTITY_KEY)).toContain('"format":17');
    await database.close();
    expect(await readFile(join(folder, 'wal/identity'), 'latin1')).toContain('"format":17');
  },
);

it('a folder of format 16 keeps it until a cluster version is stored, and leaves that version to the record', async () => {
  const folder = await temporaryFolder();
  const open = () =>
    openStorage<Stored>({
      folder,
      identity: { cluster: 'c', node: 1, partitions: 1, voters: [1] },
      codec: { encode: encodeStored, decode: decodeStored },
      isState: isStateKey,
      keepsOldFormat: true,
      versionOfNewFolder: () => Promise.resolve(9),
      storesVersion: true,
    });
  const write = async (key: string, value: Stored): Promise<string> => {
    const storage = await open();
    await new Promise((completed, failed) => {
      storage.start({ completed, failed });
      storage.write({ type: 'Persist', write: writeNumber(1), changes: [{ type: 'Put', key, value }] });
    });
    await storage.close();
    return readFile(join(folder, 'wal/identity'), 'latin1');
  };
  const value = { type: 'ClusterVersion', version: 10 } as const;

  expect(await write('other', value)).toContain('"format":16');
  expect(await write(CLUSTER_VERSION_RECORD, value)).toContain('"format":17');
  expect(await write('after a restart', value)).toContain('"format":17');

  // After a crash between the two writes, the node must still know that its cluster has an upgrade.
  const storage = await open();
  await storage.close();
  expect(storage.clusterVersion).toBe(9);
});

it("the key of the store's version means nothing in the folder of another machine", async () => {
  const folder = await temporaryFolder();
  const storage = await openStorage({
    folder,
    identity: { cluster: 'c', node: 1, partitions: 1, voters: [1] },
    codec: textCodec,
    versionOfNewFolder: () => Promise.resolve(9),
  });

  await new Promise((completed, failed) => {
    storage.start({ completed, failed });
    const changes = [{ type: 'Put', key: CLUSTER_VERSION_RECORD, value: 'mine' }] as const;
    storage.write({ type: 'Persist', write: writeNumber(1), changes });
  });
  await storage.close();

  expect(await readFile(join(folder, 'wal/identity'), 'latin1')).toContain('"format":16');
});
