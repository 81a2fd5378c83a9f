/** Stores with other programs' files and unreadable ones, and restores that must not repeat values that were handed out since. */

import { randomUUID } from 'node:crypto';
import { mkdir, readdir, rm, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { leafOf } from '../../../../core/backup/catalog.js';
import { chooseChain } from '../../../../core/backup/choose-chain.js';
import { restore } from '../../../../runtime-node/store/backups/restore.js';
import { openStore } from '../../../../runtime-node/store/backups/store.js';
import { until } from '../api/services/start.js';
import { recordingLog } from '../../adapter/support/recording-log.js';
import { backedUp, restored } from './backed-up.js';
import { mockS3, refuse } from './mock-s3.js';

const { signal } = new AbortController();

async function moment(): Promise<number> {
  const now = Date.now() + 5;
  await until(
    () => Promise.resolve(Date.now()),
    (ms) => ms > now + 5,
  );
  return now;
}

it("deletes and logs its own left-overs, and leaves other programs' files", async () => {
  const log = recordingLog();
  const node = await backedUp({}, { log });
  const store = join(node.folder, 'store');
  const { backupId } = (await node.rest('backups/full', {})).body;
  await rm(join(store, backupId, 'manifest.json'));
  const [job, file] = [randomUUID(), randomUUID()];
  await mkdir(join(store, job));
  for (const path of [join(job, 'part-000001'), join(job, 'part-00000'), file])
    await writeFile(join(store, path), 'a\t1\n');
  for (const path of [join(job, 'part-000001'), join(job, 'part-00000'), join(backupId, 'part-000001')])
    await utimes(join(store, path), 1, 1);

  await node.rest('backups/gc?dryRun=false', {});

  expect((await readdir(store)).sort()).toEqual(['.gitignore', job, file].sort());
  expect(await readdir(join(store, job))).toHaveLength(2);
  expect(JSON.stringify(log)).toContain(`deleting the backup ${backupId}`);
});

it('an archived backup and a foreign manifest block neither the list, nor new backups, nor a restore', async () => {
  const s3 = await mockS3();
  const options = { store: 's3://bucket', s3: s3.options };
  const node = await backedUp(options);
  const archived = (await node.rest('backups/full', {})).body.backupId;
  await node.rest('backups/full', {});
  s3.objects.set(`${randomUUID()}/manifest.json`, Buffer.from('{"name":"a web app"}'));
  s3.intercept = ({ url }, response) =>
    String(url).includes(`/${archived}/`) && refuse(response, 403, 'InvalidObjectState');

  const { type, backupId, clusterSnapshotPhysical } = (await node.rest('backups/incremental', {})).body;
  const listed = await node.rest<{ invalidReason: string | null }[]>('backups');
  const catalog = await (await openStore(options)).catalog(signal);

  expect(type).toBe('Incremental');
  expect(listed.body.map(({ invalidReason }) => invalidReason)).toContainEqual(
    expect.stringContaining('is archived'),
  );
  expect(leafOf(chooseChain(catalog, undefined, Number(clusterSnapshotPhysical), String)).id).toBe(backupId);
  expect(await (await restored(node, backupId)).keys.exists('a')).toBe(false);
});

it('no restore gives a token or a value again, also for a lock that the backup does not know', async () => {
  const node = await backedUp();
  await node.client.sequences.create('invoice', { blockSize: 1 });
  const { backupId, clusterSnapshotPhysical: end } = (await node.rest('backups/full', {})).body;
  const given = await node.client.sequences.next('invoice');
  await node.rest('backups/full', {});
  const tokens = [(await node.client.locks.acquire('new', { expiresMs: 1_000 })).fencingToken];

  // Both mean the backup's own time.
  for (const time of [0, Number(end)]) {
    const client = await restored(node, backupId, time);
    tokens.push((await client.locks.acquire('new', { expiresMs: 1_000 })).fencingToken);
    expect(await client.sequences.next('invoice')).toBeGreaterThan(given);
  }

  expect(tokens[1]).toBeGreaterThan(Number(tokens[0]));
  expect(tokens[2]).toBeGreaterThan(Number(tokens[1]));
});

it('a restore takes back the extensions after its time, also of keys that are newer than the parent', async () => {
  const node = await backedUp();
  const { keys } = node.client;
  await keys.set('lasting', 'v');
  await node.rest('backups/full', {});
  await keys.set('timed', 'v', { expiresMs: 3_600_000 });
  await keys.extend('timed', 7_200_000);
  const before = await Promise.all(['lasting', 'timed'].map((key) => keys.get(key)));
  const time = await moment();
  await keys.extend('lasting', 60_000);
  await node.client.transaction((transaction) => transaction.extend('timed', 60_000));
  await keys.set('timed', 'replaced');

  const client = await restored(node, (await node.rest('backups/incremental', {})).body.backupId, time);

  expect(await Promise.all(['lasting', 'timed'].map((key) => client.keys.get(key)))).toEqual(before);
});

it('a backup warns of keys without history, and a restore that accepts them lists them', async () => {
  const node = await backedUp();
  await node.rest('backups/full', {});
  for (const value of ['1', '2']) await node.client.keys.set('plain', value);
  await node.client.keys.set('counter', '1', { noRevision: true });
  const timeMs = await moment();
  await node.client.keys.set('counter', '2', { noRevision: true });
  const { warning } = (await node.rest('backups/incremental', {})).body;
  const store = await openStore({ store: join(node.folder, 'store') });
  const catalog = await store.catalog(signal);
  const chain = chooseChain(catalog, undefined, timeMs, String);
  const request = { catalog, chain, timeMs, target: join(node.folder, 'new'), voters: [1] };

  expect(warning).toMatch(/^1 key was written without revisions.*\("counter"\)/);
  await expect(restore(store, request, signal)).rejects.toThrow('--unknown-keys');
  expect(await restore(store, { ...request, unknownKeys: 'newer' }, signal)).toMatchObject({
    keys: 2,
    unknownKeys: ['counter'],
  });
});
