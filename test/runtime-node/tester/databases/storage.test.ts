import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { Disk } from '../../../../runtime-node/tester/databases/disk.js';
import {
  addCached,
  findCached,
  MAX_CACHED_FILES,
} from '../../../../runtime-node/tester/databases/real/cache.js';
import { DataFolder } from '../../../../runtime-node/tester/databases/real/data-folder.js';
import { cachedTemplate } from '../../../../runtime-node/tester/databases/template.js';
import { writeProject } from '../programs/projects.js';

let folder = '';
beforeEach(() => void vi.stubEnv('XDG_CACHE_HOME', (folder = writeProject({ 'steps/1.sql': 'one' }))));
afterEach(() => void vi.unstubAllEnvs());

it('a data folder goes back to its image after writes, renames and new files', () => {
  const data = new DataFolder(join(folder, 'data'), undefined);
  const image = new Map([
    ['/d', null],
    ...['a', 'b', 'c'].map((name) => [`/d/${name}`, Buffer.from(name)] as const),
  ]);
  data.write(image);
  writeFileSync(join(data.path, 'd/c'), 'x');
  renameSync(join(data.path, 'd/a'), join(data.path, 'd/b'));
  writeFileSync(join(data.path, 'new'), '');

  data.write(image);

  expect(readdirSync(data.path)).toEqual(['d']);
  expect(['a', 'b', 'c'].map((name) => readFileSync(join(data.path, 'd', name), 'utf8'))).toEqual([
    'a',
    'b',
    'c',
  ]);
  expect(data.read()).toEqual(image);
});

it('the cache has a bound, and leaves nothing of a failed write', () => {
  for (let i = 0; i < MAX_CACHED_FILES + 5; i += 1) addCached(`data-${i}`, (path) => writeFileSync(path, ''));

  expect(() => addCached('data-bad', (path) => (writeFileSync(path, ''), JSON.parse('')))).toThrow();
  expect(readdirSync(join(folder, 'wavetank'))).toHaveLength(MAX_CACHED_FILES);
  expect(findCached(`data-${MAX_CACHED_FILES + 4}`)).toBeDefined();
});

it('a template is made again only when what it has read changes, or its file is damaged', () => {
  let made = 0;
  const reads = [
    ['list', join(folder, 'steps')],
    ['read', join(folder, 'steps/1.sql')],
  ] as const;
  const count = () => (cachedTemplate('key', () => ((made += 1), { image: new Map(), reads })), made);
  const damage = () =>
    readdirSync(join(folder, 'wavetank')).forEach((name) =>
      writeFileSync(join(folder, 'wavetank', name), 'x'),
    );
  const write = (name: string) => () => writeFileSync(join(folder, name), 'new');

  const counts = [write('a'), write('b'), write('steps/1.sql'), write('steps/2.sql'), damage].map(
    (change) => (change(), count()),
  );

  expect(counts).toEqual([1, 1, 2, 3, 4]);
});

it('a failover goes back to the last sync that is old enough, and no further than the lag', () => {
  const after = (lostMs: number) => {
    const disk = new Disk([], 300, () => undefined);
    for (let atMs = 0; atMs <= 1_000; atMs += 100) disk.sync(`at ${atMs}`, atMs, () => undefined);
    disk.goBack(1_050, lostMs);
    return disk.state;
  };

  expect([0, 200, 900].map(after)).toEqual(['at 1000', 'at 800', 'at 700']);
});

it('without a home, the cache lies in the project', () => {
  vi.stubEnv('XDG_CACHE_HOME', '').stubEnv('HOME', '');
  const path = addCached('data-without-home', (file) => writeFileSync(file, ''));
  rmSync(path);

  expect(path).toBe(join(process.cwd(), 'node_modules/.cache/wavetank/data-without-home'));
});
