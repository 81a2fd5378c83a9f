/** Backups in MinIO, in a bucket with Object Lock. */

import { spawn } from 'node:child_process';
import { join } from 'node:path';

import { CreateBucketCommand, PutObjectLockConfigurationCommand, S3Client } from '@aws-sdk/client-s3';
import { expect, it, onTestFinished } from 'vitest';

import { openStore } from '../../runtime-node/store/backups/store.js';
import { freePorts } from '../support/free-ports.js';
import { until } from '../runtime-node/store/api/services/start.js';
import { backedUp, restored } from '../runtime-node/store/backups/backed-up.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { needProgram } from './programs.js';

const credentials = { accessKeyId: 'wavetank', secretAccessKey: 'a secret of this test' };
const region = 'eu-west-1';

async function startMinio(): Promise<string> {
  const program = needProgram('minio-server', 'minio');
  const folder = await temporaryFolder();
  const [port, consolePort] = await freePorts(2);
  const env = {
    HOME: folder,
    MINIO_ROOT_USER: credentials.accessKeyId,
    MINIO_ROOT_PASSWORD: credentials.secretAccessKey,
    MINIO_SITE_REGION: region,
    MINIO_BROWSER: 'off',
    MINIO_UPDATE: 'off',
    MINIO_CALLHOME_ENABLE: 'off',
  };
  const addresses = ['--address', `127.0.0.1:${port}`, '--console-address', `127.0.0.1:${consolePort}`];
  const server = spawn(program, ['server', '--quiet', ...addresses, join(folder, 'data')], {
    env,
    stdio: 'ignore',
  });
  const ended = new Promise((resolve) => server.once('exit', resolve));
  onTestFinished(async () => void (server.kill('SIGKILL') && (await ended)));
  const endpoint = `http://127.0.0.1:${port}`;
  await until(
    () =>
      fetch(`${endpoint}/minio/health/cluster`).then(
        ({ ok }) => ok,
        () => false,
      ),
    Boolean,
  );
  return endpoint;
}

it(
  'takes, deletes and restores encrypted backups, and names a wrong key and a wrong region',
  { timeout: 300_000 },
  async () => {
    const endpoint = await startMinio();
    const admin = new S3Client({
      endpoint,
      region,
      // The SDK adds a field to this object.
      credentials: { ...credentials },
      forcePathStyle: true,
      defaultsMode: 'legacy',
    });
    await admin.send(new CreateBucketCommand({ Bucket: 'locked', ObjectLockEnabledForBucket: true }));
    const Rule = { DefaultRetention: { Mode: 'GOVERNANCE', Days: 1 } } as const;
    await admin.send(
      new PutObjectLockConfigurationCommand({
        Bucket: 'locked',
        ObjectLockConfiguration: { ObjectLockEnabled: 'Enabled', Rule },
      }),
    );
    const s3 = { endpoint, region, ...credentials };
    const store = 's3://locked/a=b/c';
    const node = await backedUp({
      store,
      s3,
      encryptionKeys: [Buffer.alloc(32, 1)],
      retention: { maxChains: 1 },
    });
    await node.client.keys.set('large', new Uint8Array(5 << 20).fill(7));
    await node.rest('backups/full', {});
    await node.rest('backups/full', {});
    await node.client.keys.set('small', 'v');
    const { backupId } = (await node.rest('backups/incremental', {})).body;
    const failureWith = async (other: object) =>
      (await openStore({ store, s3: { ...s3, ...other } })).list(new AbortController().signal).catch(String);

    const client = await restored(node, backupId);

    expect((await node.rest<unknown[]>('backups')).body).toMatchObject([
      { type: 'Full' },
      { type: 'Incremental' },
    ]);
    expect([(await client.keys.getBytes('large'))?.length, await client.keys.getText('small')]).toEqual([
      5 << 20,
      'v',
    ]);
    expect(await failureWith({ secretAccessKey: 'wrong' })).toContain(
      '403 SignatureDoesNotMatch ("The request signature',
    );
    expect(await failureWith({ region: 'us-west-2' })).toContain('The bucket is in the region "eu-west-1"');
  },
);
