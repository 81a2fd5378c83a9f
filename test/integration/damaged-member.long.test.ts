/** Real nodes find their files damaged, and repair them. */

import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { closeSync, existsSync, openSync, readdirSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import { createClient } from '../../runtime-node/client/index.js';
import { defined } from '../support/defined.js';
import { createRealCluster, type RealCluster } from './real-cluster.js';

const NODES = [1, 2, 3];
const KEYS = Array.from({ length: 12 }, (_, i) => `b${i}/key`);
const REVISIONS = 40;
const LONG_TIMEOUT = { timeout: 120_000, interval: 200 };

/** Even revisions are separated values. Odd ones are in blocks, and the last one is in the snapshot. */
const valueOf = (key: string, revision: number) =>
  createHash('shake256', { outputLength: revision % 2 === 0 ? 400 : 20 })
    .update(`${key}@${revision}`)
    .digest('hex');

let cluster: RealCluster;
let client: ReturnType<typeof createClient>;

beforeAll(async () => {
  cluster = await createRealCluster();
  for (const node of NODES) cluster.start(node);
  client = createClient({ endpoints: cluster.endpoints, timeoutMs: 60_000 });
  for (let revision = 0; revision < REVISIONS; revision += 1)
    await Promise.all(KEYS.map((key) => client.keys.set(key, valueOf(key, revision))));
  await expectHealed();
  execFileSync(process.execPath, [
    'dist/runtime-node/cli/main.js',
    'compact',
    '--endpoints',
    cluster.endpoints.join(),
  ]);
});

afterAll(async () => {
  await client.close();
  await cluster.destroy();
});

function filesOf(node: number, pattern: RegExp) {
  const names = readdirSync(cluster.folderOf(node), { recursive: true }) as string[];
  return names
    .filter((name) => pattern.test(name) && !name.startsWith('damaged-'))
    .map((name) => join(cluster.folderOf(node), name));
}

/** Flips the lowest bit of some bytes in each file that has the text, and returns these files. */
function damage(node: number, pattern: RegExp, text: string, bytes = 1) {
  const paths = filesOf(node, pattern).filter((path) => readFileSync(path).includes(text));
  expect(paths).not.toEqual([]);
  for (const path of paths) {
    const flipped = Buffer.from(text).map((byte) => byte ^ 1);
    const file = openSync(path, 'r+');
    writeSync(file, flipped, 0, bytes, readFileSync(path).lastIndexOf(text));
    closeSync(file);
  }
  return paths;
}

async function metric(node: number, name: string) {
  const page = await (await fetch(`${cluster.endpoints[node - 1]}/metrics`)).text();
  const lines = page.split('\n').filter((line) => line.startsWith(`wavetank_${name}`));
  expect(lines).not.toEqual([]);
  return lines.reduce((sum, line) => sum + Number(line.split(' ')[1]), 0);
}

/** Every node has the same state, knows of no damage, and answers for every revision itself. */
async function expectHealed() {
  const digestsOf = async (node: number) =>
    (await cluster.status(node))?.groups.map(({ digest }) => digest).join();
  for (const node of NODES) {
    await vi.waitFor(async () => {
      expect([await metric(node, 'damaged_'), await metric(node, 'ready')]).toEqual([0, 1]);
      expect(new Set(await Promise.all(NODES.map(digestsOf))).size).toBe(1);
    }, LONG_TIMEOUT);
    await using own = createClient({ endpoints: [defined(cluster.endpoints[node - 1])], timeoutMs: 60_000 });
    for (const key of KEYS) {
      const all = Array.from({ length: REVISIONS }, (_, revision) => valueOf(key, revision));
      expect(
        await Promise.all(all.map((_, revision) => own.keys.getText(key, { revision, read: 'stale' }))),
      ).toEqual(all);
    }
  }
}

async function restartAfter(change: () => void) {
  await Promise.all(NODES.map((node) => cluster.kill(node)));
  change();
  for (const node of NODES) cluster.start(node);
  await expectHealed();
}

async function putIntoLogs(text: string) {
  await client.keys.set('logged', text);
  await client.keys.set('later', 'so that it is not the last record');
  await expectHealed();
}

const setAside = () =>
  NODES.map(
    (node) => readdirSync(cluster.folderOf(node)).filter((name) => name.startsWith('damaged-')).length,
  );

test('every node has damaged values and history, and two have the same snapshot damaged', async () => {
  await restartAfter(() => {
    for (const node of NODES) damage(node, /\.values$/, valueOf('b0/key', 2 * node), 100);
    for (const node of [2, 3]) damage(node, /\.history$/, valueOf('b0/key', 1));
    for (const node of [1, 2]) damage(node, /\.snapshot$/, valueOf('b0/key', REVISIONS - 1));
  });

  expect(setAside()).toEqual([0, 0, 0]);
});

test('two nodes have lost all files of records', async () => {
  await restartAfter(() => {
    for (const node of [1, 3]) rmSync(join(cluster.folderOf(node), 'records'), { recursive: true });
  });

  expect(setAside()).toEqual([0, 0, 0]);
});

test('every node has a flipped bit in its log and in LevelDB', async () => {
  await putIntoLogs('one flipped bit');

  await restartAfter(() => {
    for (const node of NODES) damage(node, /\.wal$/, 'one flipped bit');
    for (const node of NODES) damage(node, /\.ldb$/, 'batch');
  });

  expect(await client.keys.getText('logged')).toBe('one flipped bit');
  expect(setAside()).toEqual([0, 0, 0]);
});

test('running nodes find and repair damage that no request meets', async () => {
  await putIntoLogs('found in the background');

  const files = [1, 2].flatMap((node) => [
    ...damage(node, /\.wal$/, 'found in the background', 20),
    ...damage(node, /\.snapshot$/, valueOf('b1/key', REVISIONS - 1), 20),
    ...damage(node, /\.values$/, valueOf('b2/key', 0), 20),
  ]);

  await expect.poll(() => files.filter(existsSync), LONG_TIMEOUT).toEqual([]);
  expect(await metric(1, 'damage_repairs_total')).toBeGreaterThan(0);
  await expectHealed();
  await restartAfter(() => undefined);
  expect(await Promise.all(NODES.map((node) => metric(node, 'damage_repairs_total')))).toEqual([0, 0, 0]);
  expect(setAside()).toEqual([0, 0, 0]);
});

test('two nodes have lost LevelDB, and keep their logs', async () => {
  await restartAfter(() => {
    for (const node of [1, 2]) damage(node, /\.ldb$/, 'batch', 5);
  });

  expect(setAside()).toEqual([1, 1, 0]);
  expect(cluster.logs()).not.toContain('starts with an empty folder');
});

test('a node whose log cannot be corrected starts with an empty folder', async () => {
  await putIntoLogs('many flipped bits');

  await restartAfter(() => damage(3, /\.wal$/, 'many flipped bits', 10));

  expect(setAside()[2]).toBe(1);
  expect(cluster.logs()).toContain('starts with an empty folder');
  expect(await client.keys.getText('logged')).toBe('many flipped bits');
});
