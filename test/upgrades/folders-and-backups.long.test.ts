/**
 * This version reads the folders and backups that the real programs of all releases have written. The newest release reads what
 * it writes, until the upgrade is finalized.
 */

import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { extname, join } from 'node:path';
import { expect, test } from 'vitest';

import { startEmbedded } from '../../runtime-node/embedded/index.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { expectAll, fill, oneNode, post, restart } from './one-node.js';
import { CURRENT, run } from './program.js';
import { ALL_RELEASES, NEWEST_RELEASE, releaseProgram } from './release.js';

test.each(ALL_RELEASES)(
  'a folder of the release with cluster version %d opens completely: embedded, pending and finalized',
  async (release) => {
    const { cluster, client } = await oneNode([]);
    await restart(cluster, client, releaseProgram(release));
    await fill(client);
    await cluster.kill(1);
    const copy = await temporaryFolder();
    cpSync(cluster.folderOf(1), copy, { recursive: true });

    await using embedded = await startEmbedded({ folder: copy, partitions: 2, cluster: 'wavetank' });
    await expectAll(embedded);
    await restart(cluster, client, CURRENT);
    await expectAll(client);
    await restart(cluster, client, releaseProgram(NEWEST_RELEASE));
    await expectAll(client);
    await restart(cluster, client, CURRENT);
    await post(cluster, '/v1/cluster/upgrade/finalize');
    await restart(cluster, client, CURRENT);
    await expectAll(client);
    expect(readFileSync(join(cluster.folderOf(1), 'wal/identity'), 'latin1')).toContain('"format":17');
    await expect.poll(() => readdirSync(cluster.folderOf(1)), { timeout: 60_000 }).toContain('records');
    const kinds = () => readdirSync(join(cluster.folderOf(1), 'records')).map((name) => extname(name));
    await expect.poll(kinds, { timeout: 60_000 }).toContain('.history');
    await restart(cluster, client, CURRENT);
    await expectAll(client);
  },
);

test.each([
  { version: 2, format: 1 },
  { version: 3, format: 3 },
  { version: 4, format: 4 },
  { version: 5, format: 5 },
  { version: 6, format: 6 },
  { version: 7, format: 7 },
  { version: 8, format: 8 },
  { version: 9, format: 9 },
] as const)(
  'a backup of cluster version $version is restored, alone and with the backups that build on it',
  async ({ version, format }) => {
    const store = await temporaryFolder();
    const { cluster, client } = await oneNode(['--backup-store', store]);
    const release = releaseProgram(NEWEST_RELEASE);
    const formats = (): readonly number[] =>
      readdirSync(store)
        .filter((name) => name !== 'restores.json')
        .map((id) => JSON.parse(readFileSync(join(store, id, 'manifest.json'), 'utf8')) as { format: number })
        .map(({ format }) => format)
        .sort((a, b) => a - b);
    const verify = (program: string) => run(['backup', 'verify', '--backup-store', store], program);
    await restart(cluster, client, releaseProgram(version));
    await fill(client);
    await post(cluster, '/v1/backups/full');
    await using first = await restore(store);
    await expectAll(first);

    await restart(cluster, client, CURRENT);
    await client.keys.set('pending', 'yes');
    await client.keys.delete('pending');
    await post(cluster, '/v1/backups/incremental');
    expect(await verify(release)).toMatchObject({ code: 0 });

    await post(cluster, '/v1/cluster/upgrade/finalize');
    await client.keys.set('finalized', 'yes');
    await post(cluster, '/v1/backups/incremental');
    expect(formats()).toEqual([format, 9, 10]);
    expect((await verify(release)).text).toContain('has format 10');

    await using node = await restore(store);
    await expectAll(node);
    expect(await node.keys.getText('pending', { revision: 0 })).toBe('yes');
    expect(await node.keys.getText('finalized')).toBe('yes');
  },
);

async function restore(store: string) {
  const target = join(await temporaryFolder(), 'new');
  const flags = ['--backup-store', store, '--to', target, '--nodes', '1', '--cluster', 'wavetank-new'];
  // Only the earlier release has granted a lock, and it did not record the lease.
  expect(await run(['restore', ...flags])).toMatchObject({
    code: 1,
    text: expect.stringContaining('--lock-wait'),
  });
  expect(await run(['restore', ...flags, '--lock-wait', '0'])).toMatchObject({ code: 0 });
  return startEmbedded({ folder: join(target, 'node-1'), partitions: 2, cluster: 'wavetank-new' });
}
