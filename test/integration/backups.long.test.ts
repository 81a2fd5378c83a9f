/** The commands of backups as processes, and `kill -9` in the middle of a backup and of a restore. */

import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';

import { createClient } from '../../runtime-node/client/index.js';
import { startNode } from '../runtime-node/store/backups/backed-up.js';
import { mockS3 } from '../runtime-node/store/backups/mock-s3.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { createRealCluster } from './real-cluster.js';

const MAIN = join(import.meta.dirname, '../../dist/runtime-node/cli/main.js');

test('a backup or a restore that is killed leaves nothing visible, and the next one works', async () => {
  const s3 = await mockS3();
  const folder = await temporaryFolder();
  const before = { ...process.env };
  Object.assign(process.env, {
    AWS_ACCESS_KEY_ID: 'mock',
    AWS_SECRET_ACCESS_KEY: s3.options.secretAccessKey,
    AWS_SESSION_TOKEN: '',
  });
  onTestFinished(() => {
    for (const name of ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN'])
      Reflect.deleteProperty(process.env, name);
    Object.assign(process.env, before);
  });
  const store = ['--backup-store', 's3://bucket/test', '--backup-s3-endpoint', s3.options.endpoint];
  const cluster = await createRealCluster(1, 1, [...store, '--partitions', '2']);
  onTestFinished(() => cluster.destroy());
  let child: ChildProcess | undefined;
  async function wavetank(...args: readonly string[]): Promise<string> {
    const own = spawn(process.execPath, [MAIN, ...args], {
      cwd: folder,
      env: { ...process.env, WAVETANK_ENDPOINTS: cluster.endpoints[0] },
    });
    child = own;
    const [[code], out, errors] = await Promise.all([once(own, 'exit'), text(own.stdout), text(own.stderr)]);
    return `${String(code)} ${out}${errors}`;
  }
  cluster.start(1);
  await using client = createClient({ endpoints: cluster.endpoints, timeoutMs: 120_000 });
  await client.keys.set('a', 'b');

  let killed: Promise<void> | undefined;
  s3.intercept = ({ url }) => url?.endsWith('manifest.json') === true && Boolean((killed = cluster.kill(1)));
  expect(await wavetank('backup', 'create')).toMatch(/^3 error: Unknown: /);
  await killed;
  s3.intercept = () => false;
  cluster.start(1);
  await client.keys.set('a', 'c');

  expect(await wavetank('backup', 'create', '--incremental')).toMatch(
    /^0 full backup .*: 1 key, .*\nIt is a full one/,
  );
  expect(await wavetank('backup', 'list')).toMatch(/^0 id .*\n.* full .*\n.* it has no manifest/);
  await cluster.kill(1);
  expect(await wavetank('backup', 'verify', ...store)).toMatch(/^0 \S+: intact\n$/);

  const restore = ['restore', ...store, '--to', 'new', '--nodes', '1', '--cluster', 'test'];
  // The part is read twice: to verify it, and while the folders are built.
  let reads = 0;
  s3.intercept = ({ url }) =>
    url?.endsWith('part-000001') === true && (reads += 1) === 2 && child?.kill('SIGKILL') === true;
  expect(await wavetank(...restore)).toBe('null ');
  expect(readdirSync(folder)).toEqual([expect.stringMatching(/^\.new\.unfinished-/)]);

  expect(await wavetank(...restore)).toContain(
    'npx wavetank up --data new --nodes 1 --cluster test --partitions 2',
  );
  expect(readdirSync(folder)).toEqual(['new']);
  const restored = await startNode(folder, { dataFolder: join(folder, 'new/node-1') });
  expect(await wavetank(...restore)).toMatch(/^1 error: TargetConflict: .*new is not empty/);
  expect(await restored.client.keys.getText('a')).toBe('c');
});
