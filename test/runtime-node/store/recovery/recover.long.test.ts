/** `wavetank recover` on the folders of real processes that were killed. */

import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { DEFAULT_NODE_OPTIONS } from '../../../../core/index.js';
import { createClient } from '../../../../runtime-node/client/index.js';
import { startEmbedded } from '../../../../runtime-node/embedded/index.js';
import { openRecovery } from '../../../../runtime-node/store/recovery/recovery.js';
import { createRealCluster, type RealCluster } from '../../../integration/real-cluster.js';
import { until } from '../../adapter/support/lone-server.js';

const MAIN = fileURLToPath(new URL('../../../../dist/runtime-node/cli/main.js', import.meta.url));
const FORMAT_2 = fileURLToPath(new URL('../storage/format-2', import.meta.url));
const root = fs.mkdtempSync(join(tmpdir(), 'wavetank-recover-test-'));
const scratch = join(root, 'tmp');
const env = {
  ...process.env,
  TMPDIR: scratch,
  NODE_OPTIONS: `${process.env['NODE_OPTIONS']} --max-semi-space-size=16`,
};
const SETTINGS = ['--set', 'snapshotEveryEntries=20,maxKeyBytesInMemory=0'];
const LONE = ['--peers', '1=127.0.0.1:2075'];
const LARGE = 'large'.repeat(1_000);
const LONG_TIMEOUT = { timeoutMs: 120_000 };
const children: ChildProcess[] = [];

let old: RealCluster;
let whileRunning: ReturnType<typeof recover>;
let lastValue: number;

const endpointOf = (node: number) => old.endpoints[node - 1] as string;

function recover(...args: string[]) {
  return spawnSync(process.execPath, [MAIN, 'recover', ...args], { encoding: 'utf8', env, cwd: root });
}

/** Opens a recovery directly, without the command and its process. */
function open(...folders: string[]) {
  const options = { tuning: DEFAULT_NODE_OPTIONS, skip: 0, isAtomic: false };
  return openRecovery(folders, fs.mkdtempSync(join(root, 'work-')), options);
}

function start(args: readonly string[]) {
  const child = spawn(process.execPath, [MAIN, ...args], {
    env,
    cwd: root,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  children.push(child);
  let log = '';
  child.stderr.on('data', (chunk) => (log += chunk));
  return { child, log: () => log };
}

function contentsOf(folder: string): string[] {
  return fs.readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => {
    const path = join(folder, name);
    const stat = fs.statSync(path);
    const digest = stat.isFile() ? createHash('sha1').update(fs.readFileSync(path)).digest('hex') : '';
    return `${name} ${stat.mtimeMs} ${digest}`;
  });
}

function copyOf(folder: string, name: string): string {
  fs.cpSync(folder, join(root, name), { recursive: true });
  return join(root, name);
}

async function expectOldData({ keys }: Pick<ReturnType<typeof createClient>, 'keys'>): Promise<void> {
  for (let i = 0; i < 60; i += 1) expect(await keys.getText(`b${i % 4}/${i}`)).toBe(`value ${i}`);
  for (let i = 0; i < 25; i += 1) expect(await keys.getText('history', { revision: i })).toBe(`${LARGE}${i}`);
  for (let i = 0; i < 4; i += 1) expect(await keys.getText(`b${i}/together`)).toBe('yes');
}

beforeAll(async () => {
  fs.mkdirSync(scratch);
  old = await createRealCluster(3, 3, ['--partitions', '2', ...SETTINGS]);
  for (const node of [1, 2, 3]) old.start(node);
  await using client = createClient({ endpoints: old.endpoints, ...LONG_TIMEOUT });
  await Promise.all(Array.from({ length: 60 }, (_, i) => client.keys.set(`b${i % 4}/${i}`, `value ${i}`)));
  whileRunning = recover(old.folderOf(1));
  while ((await old.status(3))?.groups.every(({ applied }) => applied > 0) !== true) await sleep(10);
  // From here on node 1 is part of every majority, so it has every acknowledged write.
  await old.stop(3);
  for (let i = 0; i < 25; i += 1) await client.keys.set('history', `${LARGE}${i}`);
  await client.transaction(async (tx) => {
    for (let i = 0; i < 4; i += 1) await tx.set(`b${i}/together`, 'yes');
  });
  await (await client.locks.acquire('lock', { expiresMs: 600_000 })).release();
  await client.sequences.create('ids');
  lastValue = await client.sequences.next('ids');
  for (const node of [1, 2]) await old.kill(node);
});

afterAll(async () => {
  for (const child of children) if (child.kill('SIGKILL')) await once(child, 'exit');
  await old.destroy();
  fs.rmSync(root, { recursive: true, force: true });
});

describe('without confirmation', () => {
  it('it reports, and changes nothing', () => {
    const before = contentsOf(old.folderOf(1));

    const { status, stdout, stderr } = recover(old.folderOf(1), '--to', 'unconfirmed', ...LONE);

    expect(stdout).toContain(
      'ACKNOWLEDGED WRITES MAY BE LOST: the folders are no majority. Missing are nodes 2 and 3.',
    );
    expect(stdout).toContain('grants no lock in its first 600000 ms');
    expect([status, stderr]).toEqual([1, expect.stringContaining('nothing was written')]);
    expect(contentsOf(old.folderOf(1))).toEqual(before);
    expect([fs.existsSync(join(root, 'unconfirmed')), fs.readdirSync(scratch)]).toEqual([false, []]);
  });
});

describe('it refuses', () => {
  it('a folder that is in use', () => {
    expect(whileRunning).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('is in use by another process'),
    });
  });

  it('a damaged folder, by its own name', async () => {
    const folder = copyOf(old.folderOf(2), 'damaged');
    for (const name of fs.readdirSync(join(folder, 'wal')))
      if (name.endsWith('.wal')) fs.truncateSync(join(folder, 'wal', name), 100);

    await expect(open(old.folderOf(1), folder)).rejects.toThrow(`the data folder ${folder} is damaged: `);
  });

  it.each([
    ['belong to different clusters', FORMAT_2],
    ['is no data folder', join(root, 'missing')],
    ['holds no data', scratch],
  ])('a second folder with "%s"', async (message, folder) => {
    await expect(open(old.folderOf(1), folder)).rejects.toThrow(message);
  });

  it.each([
    ['is not empty', 1, () => ['--to', old.folderOf(2), ...LONE, '--yes']],
    ['must stay as it is', 2, () => ['--to', join(old.folderOf(1), 'new'), ...LONE, '--yes']],
    ['Give another name', 2, () => ['--to', 'same', ...LONE, '--cluster', 'wavetank', '--yes']],
  ])('with "%s"', (message, status, args) => {
    expect(recover(old.folderOf(1), ...args())).toMatchObject({
      status,
      stderr: expect.stringContaining(message),
    });
  });
});

describe('the new cluster', () => {
  it('has every acknowledged write of a majority, also after a recovery that was killed', async () => {
    const parent = join(root, 'majority');
    fs.mkdirSync(parent);
    const args = [
      old.folderOf(3),
      old.folderOf(2),
      '--to',
      join(parent, 'new'),
      '--peers',
      `7=${old.peerAddress(3)}`,
      '--lock-wait',
      '0',
    ];
    const before = [2, 3].map((node) => contentsOf(old.folderOf(node)));
    const { child } = start(['recover', ...args, '--yes']);
    const watcher = fs.watch(parent, () => child.kill('SIGKILL'));
    await once(child, 'exit');
    watcher.close();
    // The signal may come after the last step. Then the result is whole, and is used.
    const isDone = fs.existsSync(join(parent, 'new'));
    if (!isDone) expect(recover(...args, '--yes').stdout).toContain('No acknowledged write is lost');
    const name = /"cluster":"([^"]+)"/.exec(
      fs.readFileSync(join(parent, 'new/node-7/wal/identity'), 'latin1'),
    )?.[1] as string;

    const node = start([
      ...['serve', '--id', '7', '--cluster', name, '--partitions', '2', '--data', join(parent, 'new/node-7')],
      ...['--peers', `7=${old.peerAddress(3)}`, '--client', new URL(endpointOf(3)).host],
    ]);
    await using client = createClient({ endpoints: [endpointOf(3)], ...LONG_TIMEOUT });

    await expectOldData(client);
    expect((await client.locks.acquire('lock', { expiresMs: 600_000 })).fencingToken).toBeGreaterThan(
      Date.now(),
    );
    expect([2, 3].map((id) => contentsOf(old.folderOf(id)))).toEqual(before);
    expect(fs.readdirSync(parent)).toEqual(['new']);
    node.child.kill('SIGKILL');
    await once(node.child, 'exit');
  });

  it('from one folder skips numbers, and is not harmed when the lost majority comes back', async () => {
    const peers = ['--peers', `1=${old.peerAddress(1)}`];
    const made = JSON.parse(recover(old.folderOf(1), '--to', 'minority', ...peers, '--yes', '--json').stdout);
    const node = start([...made.nodes[0].args, '--client', new URL(endpointOf(1)).host]);
    for (const id of [2, 3]) old.start(id);
    await using client = createClient({ endpoints: [endpointOf(1)], ...LONG_TIMEOUT });
    await using oldClient = createClient({ endpoints: old.endpoints.slice(1), ...LONG_TIMEOUT });

    await client.keys.set('side', 'new');
    await oldClient.keys.set('side', 'old');
    await until(() =>
      node.log().includes(`it is of cluster \\"wavetank\\", this node of \\"${made.cluster}\\"`),
    );

    expect(await client.keys.getText('side')).toBe('new');
    await expectOldData(client);
    expect((await client.locks.acquire('lock', { expiresMs: 600_000 })).reason).toContain(
      'no lock is granted',
    );
    expect(await client.sequences.next('ids')).toBeGreaterThan(lastValue + 1_000_000);
  });

  it('has the data of a folder in the format of 0.1.0, which stays as it is', async () => {
    const folder = copyOf(FORMAT_2, 'format-2');
    const before = contentsOf(folder);

    const recovery = await open(folder);
    await recovery.write(join(root, 'from-2'), 'renamed', [1]);
    await recovery.close();
    await using node = await startEmbedded({
      folder: join(root, 'from-2/node-1'),
      partitions: 2,
      cluster: 'renamed',
    });

    expect(recovery.report.isComplete).toBe(true);
    expect(await node.keys.getText('large-0', { revision: 0 })).toBe('0'.repeat(1_500));
    expect(await node.keys.getText('late-9')).toBe('late value 9');
    expect(contentsOf(folder)).toEqual(before);
  });
});
