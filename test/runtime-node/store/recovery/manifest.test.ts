/** A recovery from the only folder of a cluster, whose manifest or `CURRENT` is damaged. */

import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { Level } from 'level';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { DEFAULT_NODE_OPTIONS } from '../../../../core/index.js';
import { startEmbedded } from '../../../../runtime-node/embedded/index.js';
import { rebuildDatabase } from '../../../../runtime-node/adapter/storage/leveldb-rebuild.js';
import { LEVELDB } from '../../../../runtime-node/adapter/storage/leveldb.js';
import { openRecovery } from '../../../../runtime-node/store/recovery/recovery.js';

const root = fs.mkdtempSync(join(tmpdir(), 'wavetank-manifest-'));
const fresh = () => fs.mkdtempSync(join(root, 'folder-'));
const [original, earlier] = [fresh(), fresh()];
const SETTINGS = {
  partitions: 1,
  timeoutMs: 120_000,
  tuning: { snapshotEveryEntries: 5, keepEntries: 0, maxKeyBytesInMemory: 0 },
};
const KEYS = Array.from({ length: 90 }, (_, i) => `key-${i}`);
const valueOf = (i: number, round: number) => `${i} in ${round};`.repeat(i % 10 === 1 ? 800 : 1);
const filesOf = (folder: string, name: RegExp) =>
  fs
    .readdirSync(folder)
    .filter((one) => name.test(one))
    .map((one) => join(folder, one));
const manifestOf = (folder: string) => filesOf(folder, /^MANIFEST/)[0] as string;
const bytesOf = (folder: string) =>
  filesOf(folder, /^[\dA-Z]/).map((file) => [file, fs.readFileSync(file, 'base64')]);

async function compact(folder: string) {
  const database = await LEVELDB.open(folder, false);
  await database.compactRange('a', 'z');
  await database.close();
}

function copy() {
  const folder = fresh();
  fs.cpSync(original, folder, { recursive: true });
  return folder;
}

function overwrite(file: string) {
  fs.writeFileSync(file, fs.readFileSync(file).fill(0x55, 20, 36));
}

const open = (folder: string) =>
  openRecovery([folder], fresh(), { tuning: DEFAULT_NODE_OPTIONS, skip: 0, isAtomic: false });

beforeAll(async () => {
  for (const round of [0, 1, 2]) {
    const node = await startEmbedded({ ...SETTINGS, folder: original });
    await Promise.all(KEYS.map((key, i) => node.keys.set(key, valueOf(i, round))));
    if (round === 2)
      await Promise.all(KEYS.filter((_, i) => i % 3 === 0).map((key) => node.keys.delete(key)));
    for (let i = 0; i < 30; i += 1) await node.keys.set('often', String(30 * round + i));
    await node.close();
    if (round < 2) await compact(original);
    if (round === 0) fs.cpSync(original, earlier, { recursive: true });
  }
});

afterAll(() => fs.rmSync(root, { recursive: true, force: true }));

it.each<[string, (folder: string) => void]>([
  ['an overwritten manifest', (folder) => overwrite(manifestOf(folder))],
  [
    'a shortened manifest',
    (folder) => fs.truncateSync(manifestOf(folder), fs.statSync(manifestOf(folder)).size - 3),
  ],
  ['a missing CURRENT', (folder) => fs.rmSync(join(folder, 'CURRENT'))],
  [
    'an empty CURRENT, an outdated table with a high number, and an unfinished one',
    (folder) => {
      const table = fs.readFileSync(filesOf(earlier, /ldb$/)[0] as string);
      fs.writeFileSync(join(folder, 'CURRENT'), '');
      fs.writeFileSync(join(folder, '000900.ldb'), table);
      fs.writeFileSync(join(folder, '000901.ldb'), table.subarray(0, 100));
    },
  ],
])('values, deletions and history survive %s', async (_, damage) => {
  const folder = copy();
  damage(folder);
  await expect(startEmbedded({ ...SETTINGS, folder })).rejects.toThrow(`wavetank recover ${folder}`);
  const before = bytesOf(folder);

  const recovery = await open(folder);
  const [recovered] = await recovery.write(fresh(), 'new', [1]).finally(() => recovery.close());

  const leftOut = fs.readdirSync(folder).filter((name) => name === '000901.ldb');
  expect(recovery).toMatchObject({ rebuilt: [{ name: folder, leftOut }], report: { isComplete: true } });
  expect(bytesOf(folder)).toEqual(before);
  await using node = await startEmbedded({ ...SETTINGS, folder: recovered as string, cluster: 'new' });
  expect(await Promise.all(KEYS.map((key) => node.keys.getText(key)))).toEqual(
    KEYS.map((_key, i) => (i % 3 === 0 ? undefined : valueOf(i, 2))),
  );
  for (let revision = 0; revision < 90; revision += 1)
    expect(await node.keys.getText('often', { revision })).toBe(String(revision));
});

it.each<[string, RegExp, (file: string) => void]>([
  ['tables are missing', /ldb$/, fs.rmSync],
  ['tables are damaged', /ldb$/, overwrite],
  ['journal is missing', /\.log$/, fs.rmSync],
  ['journal is damaged', /\.log$/, overwrite],
])('a folder is refused if its %s too', async (_, name, damage) => {
  const folder = copy();
  overwrite(manifestOf(folder));
  for (const file of filesOf(folder, name)) damage(file);

  await expect(open(folder)).rejects.toThrow(`the data folder ${folder} is damaged`);
});

it('the report is refused if a value is lost that the log does not need', async () => {
  const folder = copy();
  const database = new Level(folder);
  await database.del((await database.keys().all()).find((key) => /.data\/cold\//.test(key)) as string);
  await database.close();
  overwrite(manifestOf(folder));

  await expect(open(folder)).rejects.toThrow(/the record "cold.*" is missing/);
});

it('a rebuild takes the newest version of a row, although an older one is in a later file', async () => {
  const [from, to] = [fresh(), fresh()];
  const database = new Level(from);
  const flush = () => database.close().then(() => database.open());
  await database.open();
  await database.batch().put('changed', 'old').put('deleted', 'old').write().then(flush);
  await database.batch().put('changed', 'new').del('deleted').write().then(flush);
  await database.close();
  fs.renameSync(filesOf(from, /ldb$/).toSorted()[0] as string, join(from, '000900.ldb'));

  await rebuildDatabase({ from, to });

  await using rebuilt = new Level(to);
  expect(await rebuilt.getMany(['changed', 'deleted'])).toEqual(['new', undefined]);
  // LevelDB's repair alone gives the old rows.
  await using repaired = new Level(from);
  expect(await repaired.getMany(['changed', 'deleted'])).toEqual(['old', 'old']);
});
