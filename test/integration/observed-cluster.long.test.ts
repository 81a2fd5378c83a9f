/** Three processes with `--page` and a redacted recording. */

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';

import { createClient, readRecording } from '../../runtime-node/index.js';
import type { LiveReport } from '../../sim/live/report.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { createRealCluster } from './real-cluster.js';

const MAIN = fileURLToPath(new URL('../../dist/runtime-node/cli/main.js', import.meta.url));
const LONG_TIMEOUT = { timeout: 120_000 };

test('the page shows a dead member, and a redacted recording has the story but no secret', async () => {
  const folder = await temporaryFolder();
  const cluster = await createRealCluster(3, 3, [
    '--page',
    '127.0.0.1:0',
    '--record',
    folder,
    '--record-redacted',
  ]);
  onTestFinished(() => cluster.destroy());
  for (const node of [1, 2, 3]) cluster.start(node);
  for (const endpoint of cluster.endpoints)
    await expect.poll(async () => (await fetch(`${endpoint}/readyz`)).ok, LONG_TIMEOUT).toBe(true);

  // Through every node, so that requests and answers are forwarded too.
  for (const endpoint of cluster.endpoints) {
    const client = createClient({ endpoints: [endpoint] });
    onTestFinished(() => client.close());
    await client.keys.set('SECRET-key', 'SECRET value');
    await client.keys.get('SECRET-key');
    await client
      .script('set @key "SECRET literal" set other @value let x = get other return x')
      .run({ key: 'SECRET-2', value: 'SECRET parameter' });
    await expect(client.script('throw "SECRET"').run()).rejects.toThrow('SECRET');
  }
  await cluster.kill(3);
  const pages = [...cluster.logs().matchAll(/"node":[12],"page":"([^"]+)"/g)].map(
    ([, url]) => `${url}live.json`,
  );
  const reachable = async (url: string): Promise<unknown> =>
    ((await (await fetch(url)).json()) as LiveReport).members.map(({ isReachable }) => isReachable);
  await expect
    .poll(() => Promise.all(pages.map(reachable)), LONG_TIMEOUT)
    .toEqual([
      [true, true, false],
      [true, true, false],
    ]);
  await Promise.all([1, 2].map((node) => cluster.kill(node)));
  const { stdout } = await promisify(execFile)(
    process.execPath,
    [MAIN, 'replay', folder, '--export', 'shiviz'],
    { maxBuffer: 1 << 28 },
  );

  expect(stdout).toMatch(/forward \S+: Set/);
  expect(stdout).toContain('RunScript');
  expect(Buffer.concat(readRecording([folder]).map(({ bytes }) => bytes)).indexOf('SECRET')).toBe(-1);
});
