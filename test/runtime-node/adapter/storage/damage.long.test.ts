/** How a node handles a damaged data folder. */

import {
  copyFile,
  cp,
  mkdir,
  open,
  readdir,
  readFile,
  rename,
  rm,
  truncate,
  writeFile,
} from 'node:fs/promises';
import { join } from 'node:path';

import { describe, expect, it } from 'vitest';

import type { StorageChange } from '../../../../core/machine/machine.js';
import { writeNumber } from '../../../../core/machine/units.js';
import { FolderDamaged } from '../../../../runtime-node/adapter/storage/damage.js';
import type { DataIdentity } from '../../../../runtime-node/adapter/storage/identity.js';
import { openStorage, type Storage } from '../../../../runtime-node/adapter/storage/open.js';
import { setAside } from '../../../../runtime-node/adapter/storage/set-aside.js';
import { temporaryFolder } from '../support/temporary-folder.js';
import { textCodec } from '../support/text-codec.js';

const identity: DataIdentity = { cluster: 'test', node: 1, partitions: 8, voters: [1] };

function opened(folder: string): Promise<Storage<string>> {
  return openStorage({ folder, identity, codec: textCodec, isState: (key) => key.startsWith('state/') });
}

async function write(folder: string, writes: readonly (readonly StorageChange<string>[])[]): Promise<void> {
  const storage = await opened(folder);
  await storage.load();
  for (const [i, changes] of writes.entries()) {
    if (i === 0) storage.start({ completed: () => undefined, failed: () => undefined });
    storage.write({ type: 'Persist', write: writeNumber(i + 1), changes });
    // The pause puts each write into its own record.
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  await storage.close();
}

async function load(folder: string): Promise<Record<string, string>> {
  const storage = await opened(folder);
  try {
    return Object.fromEntries((await storage.load()).map(({ key, value }) => [key, value]));
  } finally {
    await storage.close();
  }
}

const put = (key: string, value: string): StorageChange<string> => ({ type: 'Put', key, value });

/** Records in the log, in a journal of LevelDB and in a table. */
async function folderWithData(): Promise<string> {
  const folder = join(await temporaryFolder(), 'data');
  await write(folder, [[put('log/1', 'first'), put('state/1', 'in a table')], [put('log/2', 'second')]]);
  await write(folder, [
    [put('state/2', 'in the journal')],
    [put('log/3', 'third'), put('state/3', 'behind it')],
    [put('log/4', 'fourth')],
  ]);
  return folder;
}

const ALL = {
  'log/1': 'first',
  'log/2': 'second',
  'log/3': 'third',
  'log/4': 'fourth',
  'state/1': 'in a table',
  'state/2': 'in the journal',
  'state/3': 'behind it',
};

async function contentsOf(folder: string): Promise<Record<string, string>> {
  const files = await readdir(folder, { recursive: true, withFileTypes: true });
  const found = files
    // LevelDB's lock has no contents, and is made anew where it is missing.
    .filter((file) => file.isFile() && file.name !== 'LOCK')
    .map(async (file) => {
      const path = join(file.parentPath, file.name);
      return [path.slice(folder.length), (await readFile(path)).toString('latin1')] as const;
    });
  return Object.fromEntries((await Promise.all(found)).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** The file whose name matches; the last one if several do. */
async function fileOf(folder: string, pattern: RegExp): Promise<string> {
  const names = (await readdir(folder, { recursive: true })).filter((name) => pattern.test(name)).sort();
  return join(folder, names[names.length - 1] as string);
}

async function flip(file: string, text: string): Promise<void> {
  const bytes = await readFile(file);
  const at = bytes.indexOf(text);
  expect(at).toBeGreaterThan(-1);
  bytes[at] = (bytes[at] as number) ^ 1;
  await writeFile(file, bytes);
}

const SEGMENT = /^wal.\d+\.wal$/;
const JOURNAL = /^\d+\.log$/;
const TABLE = /^\d+\.ldb$/;

const DAMAGES: readonly (readonly [string, (folder: string) => Promise<void>, RegExp])[] = [
  [
    'a bit of a record',
    async (folder) => flip(await fileOf(folder, SEGMENT), 'second'),
    /record 2 in .* cannot be read/,
  ],
  [
    'a bit of the last record',
    async (folder) => flip(await fileOf(folder, SEGMENT), 'fourth'),
    /but record 4 was durable/,
  ],
  [
    'a log file that is gone',
    async (folder) => rm(await fileOf(folder, SEGMENT)),
    /all files of its log are missing/,
  ],
  [
    'a log file without its end',
    async (folder) => truncate(await fileOf(folder, SEGMENT), 1_000),
    /has 1000 bytes, but/,
  ],
  [
    'a log file of zeros',
    async (folder) => writeFile(await fileOf(folder, SEGMENT), Buffer.alloc(1 << 20)),
    /header/,
  ],
  [
    'no durable mark',
    async (folder) => rm(join(folder, 'wal/durable')),
    /durable mark of its log is missing/,
  ],
  ['no identity', async (folder) => rm(join(folder, 'wal/identity')), /wal\/identity is missing/],
  [
    'a bit of the identity',
    (folder) => flip(join(folder, 'wal/identity'), 'test'),
    /wal\/identity is missing or damaged/,
  ],
  ['no log', async (folder) => rm(join(folder, 'wal'), { recursive: true }), /folder "wal" is missing/],
  [
    'a bit of the journal',
    async (folder) => flip(await fileOf(folder, JOURNAL), 'in the journal'),
    /journal .* is damaged/,
  ],
  [
    'a bit of the last batch in the journal',
    async (folder) => flip(await fileOf(folder, JOURNAL), 'behind it'),
    /ends with batch 2, but batch 3 was durable/,
  ],
  ['no journal', async (folder) => rm(await fileOf(folder, JOURNAL)), /journal \d+\.log is missing/],
  ['no table', async (folder) => rm(await fileOf(folder, TABLE)), /table \d+\.ldb is missing/],
  [
    'a table without its end',
    async (folder) => truncate(await fileOf(folder, TABLE), 50),
    /has 50 bytes, but/,
  ],
  ['no CURRENT', async (folder) => rm(join(folder, 'CURRENT')), /CURRENT is missing/],
  ['no manifest', async (folder) => rm(await fileOf(folder, /^MANIFEST/)), /MANIFEST-\d+ is missing/],
  [
    'an empty manifest',
    async (folder) => writeFile(await fileOf(folder, /^MANIFEST/), ''),
    /MANIFEST-\d+ cannot be understood/,
  ],
  [
    'a bit of the manifest',
    async (folder) => flip(await fileOf(folder, /^MANIFEST/), 'leveldb'),
    /MANIFEST-\d+ is damaged/,
  ],
];

describe('a data folder', () => {
  it('that is whole has all that was written', async () => {
    expect(await load(await folderWithData())).toEqual(ALL);
  });

  it.each(DAMAGES)('with %s is refused and left as it is', async (_, damage, words) => {
    const folder = await folderWithData();
    const whole = join(await temporaryFolder(), 'copy');
    await cp(folder, whole, { recursive: true });
    await damage(folder);
    const before = await contentsOf(folder);

    const refusal = await load(folder).catch((error: unknown) => error);

    expect(refusal).toBeInstanceOf(FolderDamaged);
    expect(String(refusal)).toMatch(words);
    expect(await contentsOf(folder)).toEqual(before);
    expect(await load(whole)).toEqual(ALL);
  });

  it('in which the last write was cut off has all but that one', async () => {
    const folder = await folderWithData();
    const segment = await fileOf(folder, SEGMENT);
    const bytes = await readFile(segment);
    const end = bytes.findLastIndex((byte) => byte !== 0);
    // Writes only the beginning of a record.
    const file = await open(segment, 'r+');
    await file.write(bytes, 64, 50, (end + 8) & -8);
    await file.close();

    expect(await load(folder)).toEqual(ALL);
  });

  it('with log files of another one is refused', async () => {
    const folder = await folderWithData();
    const other = await folderWithData();
    await copyFile(await fileOf(other, SEGMENT), await fileOf(folder, SEGMENT));

    await expect(load(folder)).rejects.toThrow('belongs to another data folder');
  });

  it('whose LevelDB was replaced by an older copy is refused', async () => {
    const folder = await folderWithData();
    const older = join(await temporaryFolder(), 'older');
    await cp(folder, older, { recursive: true });
    await write(folder, [[put('state/4', 'new')], [put('log/5', 'fifth')]]);
    await rename(join(folder, 'wal'), join(older, 'wal.now'));
    await rm(join(older, 'wal'), { recursive: true });
    await rename(join(older, 'wal.now'), join(older, 'wal'));

    await expect(load(older)).rejects.toThrow(/ends with batch \d, but batch \d was durable/);
  });

  it('that is damaged can be set aside, and is a new one then', async () => {
    const folder = await folderWithData();
    const before = await contentsOf(folder);

    const aside = await setAside(folder, new Date('2026-01-02T03:04:05Z'));

    expect(aside).toBe(join(folder, 'damaged-2026-01-02T03-04-05-000Z'));
    expect(await load(folder)).toEqual({});
    expect(await contentsOf(aside)).toEqual(before);
    expect(await load(aside)).toEqual(ALL);
  });

  it('whose first start ended early is a new one', async () => {
    const folder = await temporaryFolder();
    await mkdir(join(folder, 'wal.new'));
    await writeFile(join(folder, 'MANIFEST-000001'), 'not finished');

    expect(await load(folder)).toEqual({});
  });
});
