import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { Client, credentials, Metadata, status } from '@grpc/grpc-js';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { createAdminGuard, warnOfOpenAdmin } from '../../../../runtime-node/service/security/admin-guard.js';
import { readAdminKeys } from '../../../../runtime-node/service/security/admin-keys.js';
import { planCluster } from '../../../../runtime-node/cli/cluster/up-plan.js';
import { changeMembers } from '../../../../runtime-node/client/index.js';
import { codecs } from '../grpc/grpc-fake.js';
import { recordingLog } from '../../adapter/support/recording-log.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';
import { startService, type Service } from './services/start.js';

const [OLD, NEW, WRONG] = ['o'.repeat(32), 'n'.repeat(40), 'w'.repeat(32)];

describe('a node with admin keys', () => {
  const log = recordingLog();
  let service: Service;
  let client: Client;
  beforeAll(async () => {
    service = await startService({ adminApiKeys: [OLD, NEW], log });
    client = new Client(new URL(service.url).host, credentials.createInsecure());
  });
  afterAll(() => {
    client.close();
    return service.stop();
  });

  async function post(path: string, key?: string): Promise<number> {
    const headers = {
      'content-type': 'application/json',
      ...(key !== undefined && { 'X-Kahuna-Admin-Key': key }),
    };
    const response = await fetch(`${service.url}/v1/${path}`, { method: 'POST', headers, body: '{}' });
    await response.text();
    return response.status;
  }

  function call(method: string, key?: string): Promise<status> {
    const { path, encode, decode } = codecs(method);
    const metadata = new Metadata();
    if (key !== undefined) metadata.set('x-kahuna-admin-key', key);
    return new Promise((resolve) => {
      client.makeUnaryRequest(path, encode, decode, {}, metadata, (error) =>
        resolve(error?.code ?? status.OK),
      );
    });
  }

  it.each([
    ...['leave', 'leave/', 'replication-factor', 'change', 'transfer'].map((name) => `cluster/${name}`),
    ...['register', 'unregister', 'split', 'merge'].map((name) => `ranges/${name}`),
    ...['full', 'incremental', 'coordinated', 'gc', 'validate-chain'].map((name) => `backups/${name}`),
    ...['restore', '%72estore'],
  ])('takes POST %s only with one of them', async (path) => {
    expect([await post(path), await post(path, WRONG)]).toEqual([401, 401]);
    expect([await post(path, OLD), await post(path, NEW)]).not.toContain(401);
  });

  it.each([
    ...['Cluster.Leave', 'Cluster.SetReplicationFactor', 'Cluster.SplitRange', 'Cluster.MergeRanges'],
    ...['Backups.TakeFullBackup', 'Backups.TakeIncrementalBackup', 'Backups.TakeCoordinatedBackup'],
    ...['Backups.ValidateChain', 'Backups.Restore', 'Backups.RunBackupGarbageCollection'],
    ...['KeyValuer.RegisterKeyRange', 'KeyValuer.RemoveKeyRange'],
  ])('takes %s only with one of them', async (method) => {
    const refused = status.UNAUTHENTICATED;

    expect([await call(method), await call(method, WRONG)]).toEqual([refused, refused]);
    expect([await call(method, OLD), await call(method, NEW)]).not.toContain(refused);
  });

  it('serves data and views without a key', async () => {
    const views = ['membership', 'members', 'placement', 'routing', 'health'].map(
      (name) => `cluster/${name}`,
    );
    for (const path of [...views, 'ranges', 'backups', 'backups/1/chain']) {
      expect((await fetch(`${service.url}/v1/${path}`)).status).not.toBe(401);
    }
    for (const path of ['kv/try-set', 'kv/start-tx-session', 'kv/snapshot-hold/acquire', 'locks/try-lock']) {
      expect(await post(path)).toBe(200);
    }
    for (const method of ['Cluster.GetMembership', 'Cluster.GetRanges', 'KeyValuer.TrySetKeyValue']) {
      expect(await call(method)).toBe(status.OK);
    }
    expect(await call('Backups.ListBackups')).toBe(status.UNAVAILABLE);
  });

  it('logs the operation and address of a refusal, and no key', async () => {
    await post('restore', WRONG);

    expect(JSON.stringify(log.lines)).toContain('refused /v1/restore from 127.0.0.1');
    expect(JSON.stringify(log.lines)).not.toMatch(new RegExp([OLD, NEW, WRONG].join('|')));
  });

  it('lets our client change members with adminApiKey, and names the option without it', async () => {
    const ask = { endpoints: [service.url], timeoutMs: 30_000 };
    const change = { priorities: [{ nodeId: 1, priority: 5 }] };

    const refused = await changeMembers(ask, change);
    const done = await changeMembers({ ...ask, adminApiKey: `\uFEFF${NEW}\r\n` }, change);

    expect(refused).toMatchObject({
      answer: { refusal: 'Unauthorized', reason: expect.stringContaining('adminApiKey') },
    });
    expect(done).toMatchObject({ answer: { outcome: 'Done' } });
    await expect(changeMembers({ ...ask, adminApiKey: `${NEW}\n${NEW}` }, change)).rejects.toThrow(
      'printable',
    );
  });
});

describe('a file of admin keys', () => {
  async function keysIn(text: string | undefined): Promise<readonly string[]> {
    const file = join(await temporaryFolder(), 'keys');
    if (text !== undefined) writeFileSync(file, text);
    return readAdminKeys(file);
  }

  it('has one on each line, between comments and blank lines', async () => {
    expect(await keysIn(`# ours\r\n${OLD}\r\n\r\n ${NEW}`)).toEqual([OLD, NEW]);
  });

  it.each([
    [undefined, 'cannot be read'],
    ['# none\n', 'holds no admin key'],
    [`${OLD}\n${OLD.slice(1)}`, 'line 2: an admin key needs 32 characters'],
    ['é'.repeat(32), 'printable ASCII'],
  ])('with %j is refused: %s', async (text, reason) => {
    await expect(keysIn(text)).rejects.toThrow(reason);
  });

  it('is passed to the nodes of `up` by its path', () => {
    const adminApiKeyFile = { path: 'keys', keys: [OLD] } as const;

    const plan = JSON.stringify(
      planCluster({ nodes: 1, clientPort: 2_070, data: 'd', partitions: 1, adminApiKeyFile }),
    );

    expect(plan).toContain('"--admin-api-key-file","keys"');
    expect(plan).not.toContain(OLD);
  });
});

it.each([[[]], [['']]])('the keys %j of a program stop the start', (keys) => {
  expect(() => createAdminGuard(keys, recordingLog())).toThrow('adminApiKeys');
});

it('a node without keys warns unless it listens on loopback', () => {
  const log = recordingLog();

  for (const host of ['0.0.0.0', '127.0.0.1']) warnOfOpenAdmin({ host, port: 2_070 }, log);

  expect(log.lines.map(({ level }) => level)).toEqual(['warn', 'info']);
});
