/** Damage to the files of a folder whose machine repairs records. */

import { appendFile, copyFile, open, readdir, readFile, rename, rm, stat, truncate } from 'node:fs/promises';
import { join } from 'node:path';

import { Level } from 'level';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { CLUSTER_VERSION_RECORD } from '../../../../core/versions/cluster-version.js';
import { decodeStored, encodeStored } from '../../../../core/wire/records/stored.js';
import { cachedFile } from '../../../../runtime-node/adapter/storage/cached-file.js';
import { openDamageList, MAX_DAMAGED_RECORDS } from '../../../../runtime-node/adapter/storage/damage-list.js';
import type { Database } from '../../../../runtime-node/adapter/storage/database.js';
import { LEVELDB } from '../../../../runtime-node/adapter/storage/leveldb.js';
import { openScrubbedData } from '../../../../runtime-node/adapter/storage/open-data.js';
import { openScrubbedStorage, type Repairs } from '../../../../runtime-node/adapter/storage/open.js';
import { paced } from '../../../../runtime-node/adapter/storage/scrubber.js';
import { SILENT_LOG } from '../../../../runtime-node/adapter/support/log.js';
import { defined } from '../../../support/defined.js';
import { temporaryFolder } from '../support/temporary-folder.js';
import { drop, FILED, filesWith, put, startWriting } from './filed-storage.js';

const [ONE, TWO] = ['0123456789abcdefghij', 'KLMNOPQRSTUVWXYZ-+=!'];

async function started(folder: string, repairs: Repairs = 'from memory') {
  const { storage, stored } = await openScrubbedData(
    { ...FILED, folder, hasOthers: repairs === 'from peers', log: SILENT_LOG },
    repairs,
  );
  const write = startWriting(storage);
  let closing: Promise<void> | undefined;
  const close = () => (closing ??= storage.close());
  onTestFinished(close);
  const scrubber = defined(storage.scrubber());
  const scrub = async () => {
    await scrubber.pass(Infinity);
    await scrubber.heal();
    return scrubber.heal();
  };
  return { storage, stored, write, close, scrubber, scrub };
}

async function flip(folder: string, name: string, at: number, mask = 1) {
  const path = join(folder, name);
  const file = await open(path, 'r+');
  await file.write(Uint8Array.of(defined((await readFile(path))[at]) ^ mask), 0, 1, at);
  await file.close();
}

async function damage(folder: string, text: string, mask = 0xff) {
  const [name = ''] = await filesWith(folder, text);
  await flip(folder, name, (await readFile(join(folder, name))).indexOf(text), mask);
  return name;
}

const SOUND = { damagedRecords: 0, damagedFiles: [] };

it.each(['cold', 'log'])(
  'a damaged record under %s/ is named until it is written again, and then its file goes',
  async (prefix) => {
    const folder = await temporaryFolder();
    const { write, scrub, scrubber } = await started(folder);
    await write(put(`${prefix}/1`, ONE));
    await write(put(`${prefix}/2`, TWO));
    expect([await scrub(), scrubber.status()]).toMatchObject([[], { ...SOUND, repaired: 0 }]);

    const name = await damage(folder, ONE);
    expect(await scrub()).toEqual([`${prefix}/1`]);
    expect(scrubber.status()).toMatchObject({ damagedRecords: 1, damagedFiles: [name] });
    await write(put(`${prefix}/1`, ONE));

    expect([await scrub(), scrubber.status()]).toMatchObject([[], SOUND]);
    expect(await readdir(folder, { recursive: true })).not.toContain(name);
    expect(await filesWith(folder, TWO)).toHaveLength(1);
  },
);

it('damage is still known after a compaction has copied the record, and after a restart', async () => {
  const folder = await temporaryFolder();
  const first = await started(folder);
  await first.write(put('cold/1', ONE), put('cold/2', TWO));
  await first.write(drop('cold/2'));
  await damage(folder, ONE);

  await first.storage.compact?.();
  await first.close();
  const { scrubber, storage } = await started(folder);

  expect(await filesWith(folder, TWO)).toEqual([]);
  expect(await scrubber.heal()).toEqual(['cold/1']);
  await expect(storage.read('cold/1')).rejects.toThrow('checksum');
});

it('a compaction says so if a damaged log keeps removed records', async () => {
  const folder = await temporaryFolder();
  const { write, storage } = await started(folder);
  await write(put('log/1', ONE), put('log/2', TWO));
  await write(drop('log/2'));
  await damage(folder, ONE);

  await expect(storage.compact?.()).rejects.toThrow('still has removed records');
});

it('a missing file refuses the start only of a node without peers', async () => {
  const folder = await temporaryFolder();
  const first = await started(folder);
  await first.write(put('cold/1', ONE), put('state/1', TWO), put('log/1', 'entry'));
  await first.close();
  await rm(join(folder, 'records'), { recursive: true });

  await expect(started(folder)).rejects.toThrow('is missing');
  const { stored, scrub } = await started(folder, 'from peers');

  expect(stored).toEqual([{ key: 'log/1', value: 'entry' }]);
  expect((await scrub()).toSorted()).toEqual(['cold/1', 'state/1']);
});

it.each(['place/data/cold/1', 'batch/0000000001.cold/0'])(
  'a damaged row %s keeps no removed record on the disk',
  async (row) => {
    const folder = await temporaryFolder();
    const first = await started(folder);
    await first.write(put('cold/1', ONE), put('cold/2', TWO));
    await first.close();
    const database = new Level(folder);
    expect(await database.has(row)).toBe(true);
    await database.put(row, 'something else');
    await database.close();
    const { write, storage, scrub } = await started(folder);

    expect(await scrub()).toEqual(row.startsWith('place') ? ['cold/1'] : []);
    await write(drop('cold/1'));
    await storage.compact?.();

    expect(await filesWith(folder, ONE)).toEqual([]);
    expect(await storage.read('cold/2')).toBe(TWO);
  },
);

it('a flipped bit in a table of LevelDB is corrected while it is open', async () => {
  const folder = await temporaryFolder();
  const { write, storage, scrub, scrubber } = await started(folder);
  await write(put('cold/1', ONE));
  await storage.compact?.();
  const name = defined((await readdir(folder)).find((one) => one.endsWith('.ldb')));
  const good = await readFile(join(folder, name));

  await flip(folder, name, 20);
  await scrub();

  expect(await readFile(join(folder, name))).toEqual(good);
  expect(scrubber.status()).toMatchObject(SOUND);
});

const sizeOf = async (folder: string, name: string) => (await stat(join(folder, name))).size;
const DAMAGES = {
  changed: async (folder: string, name: string) => flip(folder, name, (await sizeOf(folder, name)) - 2, 0xff),
  cut: async (folder: string, name: string) => truncate(join(folder, name), (await sizeOf(folder, name)) - 1),
  missing: (folder: string, name: string) => rm(join(folder, name)),
};

async function fileLike(folder: string, pattern: RegExp) {
  return defined((await readdir(folder)).find((name) => pattern.test(name)));
}

/** An open folder in which the last edit of the manifest adds a table. */
async function startedWithTable(key = 'cold/1') {
  const folder = await temporaryFolder();
  const running = await started(folder);
  await running.write(put(key, ONE));
  await running.storage.compact?.();
  return { ...running, folder, manifest: await fileLike(folder, /^MANIFEST/) };
}

describe.each(Object.entries(DAMAGES))('a %s file', (_, spoil) => {
  it.each(['wal/identity', 'CURRENT'])('%s is reported, and written again from memory', async (name) => {
    const { folder, scrubber, close } = await startedWithTable();
    await spoil(folder, name);

    await scrubber.pass(Infinity);
    expect(scrubber.status().damagedFiles).toEqual([name]);
    await scrubber.heal();
    await close();

    expect(scrubber.status()).toMatchObject({ ...SOUND, repaired: 1 });
    expect(await (await started(folder)).storage.read('cold/1')).toBe(ONE);
  });

  it.each(['wal/identity', 'CURRENT'])(
    '%s is written again at a stop, and the next start reports it',
    async (name) => {
      const { folder, close } = await startedWithTable();
      await spoil(folder, name);

      await close();
      const next = await started(folder);

      expect(await next.storage.read('cold/1')).toBe(ONE);
      expect(next.scrubber.status().damagedFiles).toEqual([name]);
    },
  );

  it.each([/^CURRENT/, /^MANIFEST/])('%s does not hide a damaged table', async (pattern) => {
    const { folder, scrubber } = await startedWithTable();
    const names = [await fileLike(folder, pattern), await fileLike(folder, /\.ldb$/)] as const;
    await spoil(folder, names[0]);
    await DAMAGES.changed(folder, names[1]);

    await scrubber.pass(Infinity);

    expect(scrubber.status().damagedFiles).toEqual(names);
  });

  it('MANIFEST stays reported until a restart', async () => {
    const { folder, manifest, scrub, scrubber, close } = await startedWithTable();
    await spoil(folder, manifest);

    await scrub();
    await close();
    const next = await started(folder, 'from peers');
    await next.scrub();

    expect(scrubber.status().damagedFiles).toEqual([manifest]);
    expect(next.scrubber.status()).toMatchObject(SOUND);
  });
});

it('the manifest of another folder is damage, although its tables have the same numbers', async () => {
  const { folder, manifest, scrub, scrubber } = await startedWithTable();
  const other = await startedWithTable('cold/a-longer-key');
  await copyFile(join(other.folder, other.manifest), join(folder, manifest));

  await scrub();

  expect(await fileLike(other.folder, /\.ldb$/)).toBe(await fileLike(folder, /\.ldb$/));
  expect(scrubber.status().damagedFiles).toEqual([manifest]);
});

it('a manifest that is replaced by its copy is damage, because later edits do not reach the copy', async () => {
  const { folder, manifest, scrub, scrubber } = await startedWithTable();
  await copyFile(join(folder, manifest), join(folder, 'copy'));
  await rename(join(folder, 'copy'), join(folder, manifest));

  await scrub();

  expect(scrubber.status().damagedFiles).toEqual([manifest]);
});

it('a stop writes nothing into another folder that has taken the place of its own', async () => {
  const { folder, close } = await startedWithTable();
  const other = await startedWithTable('cold/2');
  await other.close();
  await (await started(other.folder)).close();
  await rename(folder, join(await temporaryFolder(), 'moved'));
  await rename(other.folder, folder);

  await close();

  expect(await (await started(folder)).storage.read('cold/2')).toBe(ONE);
});

it('a flipped bit in the manifest is corrected in place, so that later edits reach it', async () => {
  const { folder, manifest, scrub, scrubber, write, storage, close } = await startedWithTable();
  await flip(folder, manifest, 20);

  await scrub();
  await write(put('cold/2', TWO));
  await storage.compact?.();
  await close();

  expect(scrubber.status()).toMatchObject({ ...SOUND, repaired: 1 });
  expect(await (await started(folder)).storage.read('cold/2')).toBe(TWO);
});

it('a damaged manifest is no longer reported when a start has replaced it', async () => {
  const first = await startedWithTable();
  await flip(first.folder, first.manifest, 20);
  await first.scrubber.pass(Infinity);
  await first.close();
  const { scrubber } = await started(first.folder);

  await scrubber.heal();

  expect(scrubber.status()).toMatchObject({ ...SOUND, repaired: 1 });
});

it('an incomplete edit at the end of the manifest is damage only if it was complete before', async () => {
  const { folder, manifest, scrub, scrubber } = await startedWithTable();
  const bytes = await readFile(join(folder, manifest));
  // The first edit only names the comparator, so a copy of it changes nothing.
  for (const byte of bytes.subarray(0, 7 + bytes.readUInt16LE(4))) {
    await appendFile(join(folder, manifest), Uint8Array.of(byte));
    await scrub();
  }
  expect(scrubber.status()).toMatchObject({ ...SOUND, repaired: 0 });

  await DAMAGES.cut(folder, manifest);
  await scrub();

  expect(scrubber.status().damagedFiles).toEqual([manifest]);
});

it('passes during compactions find no damage', async () => {
  const { write, storage, scrubber } = await startedWithTable();
  const done = new AbortController();
  const passes = (async () => {
    while (!done.signal.aborted) await scrubber.pass(Infinity);
  })();

  for (let round = 0; round < 10; round += 1) {
    await write(put(`state/${round}`, ONE));
    await storage.compact?.();
  }
  done.abort();
  await passes;

  expect(scrubber.status()).toMatchObject(SOUND);
});

it('a raised format is no damage, and a repair keeps it', async () => {
  const folder = await temporaryFolder();
  const storage = await openScrubbedStorage(
    {
      folder,
      identity: FILED.identity,
      codec: { encode: encodeStored, decode: decodeStored },
      versionOfNewFolder: () => Promise.resolve(9),
      storesVersion: true,
    },
    'from memory',
  );
  onTestFinished(() => storage.close());
  const write = startWriting(storage);
  const scrubber = defined(storage.scrubber());

  await write({ type: 'Put', key: CLUSTER_VERSION_RECORD, value: { type: 'ClusterVersion', version: 10 } });
  await scrubber.pass(Infinity);
  expect(scrubber.status()).toMatchObject(SOUND);
  await rm(join(folder, 'wal/identity'));
  await scrubber.pass(Infinity);
  await scrubber.heal();

  expect(await readFile(join(folder, 'wal/identity'), 'latin1')).toContain('"format":17');
});

it('a check and a repair do not overlap with the replacement of their file', async () => {
  const folder = await temporaryFolder();
  const file = cachedFile(folder, 'identity', Buffer.from('old'));
  await file.restore();

  const [before, , , after] = await Promise.all([
    file.isWhole(),
    file.restore(),
    file.replace(Buffer.from('new')),
    file.isWhole(),
  ]);

  expect([before, after, await readFile(join(folder, 'identity'), 'utf8')]).toEqual([true, true, 'new']);
});

it.each([/\.wal$/, /identity$/, /\.ldb$/, /\d\.log$/, /^MANIFEST/, /^CURRENT$/])(
  'a start corrects a flipped bit in %s',
  async (pattern) => {
    const folder = await temporaryFolder();
    const records = ['log/1', 'log/2', 'state/1', 'state/2'].map((key) => ({ key, value: key.repeat(9) }));

    for (const at of [-1, -1, 2, 4, 9, 30, 70, 100]) {
      if (at >= 0) {
        const name = defined((await readdir(folder, { recursive: true })).find((one) => pattern.test(one)));
        await flip(folder, name, at % (await readFile(join(folder, name))).length, 1 << (at % 8));
      }
      const { stored, write, close } = await started(folder);
      if (at >= 0) expect(stored).toEqual(records);
      for (const { key, value } of records) await write(put(key, value));
      await close();
    }
  },
);

/** A log of 2 MB. Its records end at uneven offsets, and one is larger than a read of the scrubber. */
async function withLongLog() {
  const folder = await temporaryFolder();
  const node = await started(folder);
  for (let i = 0; i < 20; i += 1)
    await node.write(put(`log/${i}`, `${'.'.repeat(i === 10 ? 400_000 : 87_300)}end of ${i};`));
  return { ...node, folder };
}

it.each([2, 10, 19])('a pass finds damage at the end of record %i of a long log', async (record) => {
  const { folder, scrubber } = await withLongLog();
  await scrubber.pass(Infinity);
  expect(scrubber.status()).toMatchObject(SOUND);

  const name = await damage(folder, `end of ${record};`);
  await scrubber.pass(Infinity);

  expect(scrubber.status().damagedFiles).toEqual([name]);
});

it.each([-1, 1])('a pass finds a segment whose size has changed by %i byte', async (change) => {
  const folder = await temporaryFolder();
  const { write, scrubber } = await started(folder);
  await write(put('log/1', ONE));
  const [name = ''] = await filesWith(folder, ONE);

  await truncate(join(folder, name), (await stat(join(folder, name))).size + change);
  await scrubber.pass(Infinity);

  expect(scrubber.status().damagedFiles).toEqual([name]);
});

it('a pass does not load a whole segment into memory', async () => {
  const { scrubber } = await withLongLog();
  const allocate = vi.spyOn(Buffer, 'allocUnsafeSlow');
  onTestFinished(() => allocate.mockRestore());

  await scrubber.pass(Infinity);

  const largest = Math.max(...allocate.mock.calls.map(([bytes]) => bytes));
  expect(largest).toBeGreaterThan(400_000);
  expect(largest).toBeLessThan(401_000);
});

it('a pass pauses in proportion to the bytes that it reads', async () => {
  const pauses: number[] = [];
  const pace = paced(1_000_000, async (ms) => void pauses.push(ms));

  for (const bytes of [250_000, 4_000, 4_000, 4_000, 1_000_000]) await pace(bytes);

  expect(pauses).toEqual([250, 12, 1_000]);
});

it('the list of damaged records has a bound', async () => {
  const database = await LEVELDB.open(await temporaryFolder(), false);
  const list = await openDamageList(database);
  await database.close();

  const taken = Array.from({ length: MAX_DAMAGED_RECORDS + 1 }, (_, i) => list.noteRecord(`data/${i}`));

  expect([taken.at(-2), taken.at(-1), list.records.size]).toEqual([true, false, MAX_DAMAGED_RECORDS]);
});

it('a pass leaves at most one row in the native memory of each iterator', async () => {
  const { write, scrubber } = await started(await temporaryFolder());
  await write(...Array.from({ length: 1_200 }, (_, i) => put(`cold/${i}`, ONE)));
  const reads: number[][] = [];
  const iterator = Reflect.get(Level.prototype, 'iterator') as Database['iterator'];
  const spy = vi.spyOn(Level.prototype as unknown as Database, 'iterator');
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(function (this: Database, range) {
    const real = iterator.call(this, range);
    const counts: number[] = [];
    reads.push(counts);
    return {
      close: () => real.close(),
      async nextv(count) {
        const rows = await real.nextv(count);
        counts.push(rows.length);
        return rows;
      },
    };
  });

  await scrubber.pass(Infinity);

  expect(reads.flat().reduce((sum, count) => sum + count)).toBeGreaterThanOrEqual(1_200);
  expect(Math.max(...reads.map((counts) => defined(counts.at(-1))))).toBe(1);
});
