/** Records in plain files, through the storage that a node uses. */

import { randomBytes } from 'node:crypto';
import { appendFile, rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { describe, expect, it } from 'vitest';

import { FolderDamaged } from '../../../../runtime-node/adapter/storage/damage.js';
import { openStorage, type StorageOptions } from '../../../../runtime-node/adapter/storage/open.js';
import { recordFilesIn } from '../../../../runtime-node/adapter/storage/record-files.js';
import { temporaryFolder } from '../support/temporary-folder.js';
import { drop, FILED, filesWith, put, startWriting } from './filed-storage.js';

async function started(folder: string, options: Partial<StorageOptions<string>> = {}) {
  const storage = await openStorage({ ...FILED, folder, ...options });
  return { storage, loaded: await storage.load(), write: startWriting(storage) };
}

const unique = (): string => randomBytes(32).toString('hex');

describe('a record that never changes', () => {
  it('is stored once, outside LevelDB, and is there after a restart', async () => {
    const folder = await temporaryFolder();
    const [cold, warm] = [unique(), unique()];
    const first = await started(folder);

    await first.write(put('cold/1', cold), put('state/1', warm), put('log/1', 'entry'));
    await first.storage.compact?.();
    await first.storage.close();

    expect(await filesWith(folder, cold)).toEqual([join('records', '0000000001.cold')]);
    expect(await filesWith(folder, warm)).toEqual([join('records', '0000000002.warm')]);
    const { storage, loaded } = await started(folder);
    expect(loaded.map(({ value }) => value)).toEqual(['entry', warm]);
    expect(await storage.read('cold/1')).toBe(cold);
    expect(await storage.read('cold/2')).toBeUndefined();
    await storage.close();
  });

  it('leaves the disk with a compaction when it was dropped or replaced, and its neighbours stay', async () => {
    const folder = await temporaryFolder();
    const [dropped, replaced, inRange, kept] = [unique(), unique(), unique(), unique()];
    const first = await started(folder);
    await first.write(put('cold/a', dropped), put('cold/b', replaced));
    await first.write(put('cold/c/1', inRange), put('cold/d', kept));
    await first.write(drop('cold/a'), put('cold/b', 'new'), put('log/1', 'entry'));
    await first.write({ type: 'DropRange', from: 'cold/c/', before: 'cold/c0' });
    await first.storage.close();
    const { storage } = await started(folder);

    await storage.compact?.();

    for (const gone of [dropped, replaced, inRange]) expect(await filesWith(folder, gone)).toEqual([]);
    const values = await Promise.all(['a', 'b', 'c/1', 'd'].map((key) => storage.read(`cold/${key}`)));
    expect(values).toEqual([undefined, 'new', undefined, kept]);
    await storage.close();
  });

  it('stays readable through a pin until that is released', async () => {
    const folder = await temporaryFolder();
    const { storage, write } = await started(folder);
    await write(put('cold/a', 'pinned'));
    const pin = storage.pin();

    await write(drop('cold/a'));
    await storage.compact?.();

    expect([await pin.read('cold/a'), await storage.read('cold/a')]).toEqual(['pinned', undefined]);
    await pin.release();
    await storage.compact?.();
    expect(await recordFilesIn(folder)).toEqual([]);
    await storage.close();
  });

  it('is read and dropped correctly while files are cleaned', async () => {
    const { storage, write } = await started(await temporaryFolder());
    const keys = Array.from({ length: 30 }, (_, i) => `cold/${i}`);
    await write(...keys.map((key) => put(key, key)));

    for (const [i, key] of keys.entries()) {
      const cleaning = storage.compact?.();
      await write(drop(key));
      const values = await Promise.all(keys.map((each) => storage.read(each)));
      expect(values).toEqual(keys.map((each, at) => (at > i ? each : undefined)));
      if (i % 10 === 9) await cleaning;
    }
    await storage.close();
  });

  it('is read, replaced and removed where an earlier release has left it in LevelDB', async () => {
    const folder = await temporaryFolder();
    const old = await started(folder, { fileKindOf: undefined as never });
    await old.write(put('cold/a', 'value'), put('state/a', 'chunk'));
    await old.storage.compact?.();
    await old.storage.close();
    expect(await recordFilesIn(folder)).toEqual([]);

    const { storage, loaded, write } = await started(folder);
    expect([loaded[0]?.value, await storage.read('cold/a')]).toEqual(['chunk', 'value']);
    await write(put('cold/a', 'replaced'));
    await write(drop('cold/a'));

    expect(await storage.read('cold/a')).toBeUndefined();
    await storage.close();
  });
});

describe('a start', () => {
  async function withOneFile(): Promise<{ folder: string; file: string }> {
    const folder = await temporaryFolder();
    const { storage, write } = await started(folder);
    await write(put('cold/a', 'value'));
    await storage.close();
    return { folder, file: join(folder, 'records', '0000000001.cold') };
  }

  it('removes a file that a crash has left, and counts bytes behind the last batch as dead', async () => {
    const { folder, file } = await withOneFile();
    const left = unique();
    await appendFile(file, left);
    await writeFile(join(folder, 'records', '0000000002.cold'), left);

    const { storage } = await started(folder);

    expect(await recordFilesIn(folder)).toEqual(['0000000001.cold']);
    await storage.compact?.();
    expect(await filesWith(folder, left)).toEqual([]);
    expect(await storage.read('cold/a')).toBe('value');
    await storage.close();
  });

  it.each([
    ['is missing', (file: string) => rm(file)],
    ['has 3 bytes, but was written with 9', (file: string) => truncate(file, 3)],
    ['has a wrong checksum', (file: string) => writeFile(file, 'V', { flag: 'r+' })],
  ])('refuses a folder whose file of records %s', async (words, damage) => {
    const { folder, file } = await withOneFile();
    await damage(file);

    const refusal = await started(folder).catch((error: unknown) => error);

    expect(refusal).toBeInstanceOf(FolderDamaged);
    expect(String(refusal)).toContain(`records/0000000001.cold ${words}`);
  });
});
