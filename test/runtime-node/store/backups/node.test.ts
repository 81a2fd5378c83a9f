import { chmod, mkdir, readdir, readFile, stat, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Client, credentials, status, type ServiceError } from '@grpc/grpc-js';
import { describe, expect, it, onTestFinished } from 'vitest';

import { defineEntity } from '../../../../core/index.js';
import type { GarbageReport } from '../../../../runtime-node/store/backups/garbage.js';
import { startServer } from '../../../../runtime-node/index.js';
import { codecs } from '../grpc/grpc-fake.js';
import { ANY_PORT, loneOptions, until } from '../../adapter/support/lone-server.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';
import { backedUp, restored, startNode, told } from './backed-up.js';
import { mockS3 } from './mock-s3.js';
import { long } from '../../../support/tiers.js';

const counter = defineEntity<{ count: number }, number, number>({
  name: 'counter',
  initial: { count: 0 },
  receive(state, more, { reply }) {
    state.count += more;
    reply(state.count);
  },
});

describe('a restored node', () => {
  it('has keys, history, expiries, entities, sequences and locks, but no ephemeral keys', async () => {
    const node = await backedUp({}, { entities: [counter] });
    const { keys, locks, sequences } = node.client;
    await keys.set('kept', 'first');
    await keys.set('deleted', 'x');
    await keys.set('timed', 'x', { expiresMs: 3_600_000 });
    await sequences.create('ids');
    const full = await node.rest('backups/full', {});
    await keys.set('kept', 'second');
    await keys.delete('deleted');
    await keys.extend('timed', 7_200_000);
    await keys.set('ephemeral', 'x', { ephemeral: true });
    await node.client.entity(counter, 'a').ask(5);
    const { fencingToken } = await locks.acquire('lock', { expiresMs: 3_600_000 });
    const given = await sequences.next('ids');
    const { body } = await node.rest('backups/incremental', {
      parentBackupId: full.body.backupId.toUpperCase(),
    });
    await keys.set('kept', 'too late');

    const client = await restored(node, body.backupId, 0, { entities: [counter] });

    expect([await client.keys.getText('kept'), await client.keys.getText('kept', { revision: 0 })]).toEqual([
      'second',
      'first',
    ]);
    expect(await client.keys.get('timed')).toEqual(await keys.get('timed'));
    expect([
      await client.keys.exists('deleted'),
      await client.keys.exists('ephemeral', { ephemeral: true }),
    ]).toEqual([false, false]);
    expect((await client.keys.set('deleted', 'again')).revision).toBeGreaterThan(2);
    expect(await client.entity(counter, 'a').ask(1)).toBe(6);
    expect(await client.sequences.next('ids')).toBeGreaterThan(given);
    expect(await client.locks.release('lock', 'after-restore')).toBe(true);
    expect((await client.locks.acquire('lock', { expiresMs: 1_000 })).fencingToken).toBeGreaterThan(
      fencingToken + 1_000_000_000,
    );
  });

  it('is at the time that was asked for', async () => {
    const node = await backedUp();
    const full = await node.rest('backups/coordinated', {});
    const { lastModified } = await node.client.keys.set('a', 'good');
    await until(() => Date.now() > lastModified.wall + 1);
    await node.client.keys.set('a', 'mistake');
    const { backupId: leafBackupId } = (await node.rest('backups/incremental', {})).body;

    const client = await restored(node, leafBackupId, lastModified.wall);
    const early = await node.rest('restore', {
      leafBackupId,
      targetDir: 'early',
      targetTimeMs: (full.body.minRecoverablePhysicalMs ?? 0) - 1,
    });

    expect(await client.keys.getText('a')).toBe('good');
    expect(told(early)).toMatch(/^422 TargetOutsideCoverage: the chain covers 2/);
  });

  long.it(
    'has cold keys and large values as they were, although they were overwritten and dropped during the backup',
    async () => {
      const s3 = await mockS3();
      const cold = {
        maxKeyBytesInMemory: 0,
        maxValueBytesInMemory: 0,
        snapshotEveryEntries: 10,
        keepEntries: 0,
      };
      const node = await backedUp(
        { store: 's3://bucket/a=b', s3: s3.options },
        { partitions: 1, tuning: { ...loneOptions('').tuning, ...cold } },
      );
      const names = Array.from({ length: 80 }, (_, i) => `key-${i}`);
      const writeAll = (fill: string): Promise<unknown> =>
        Promise.all(
          names.map((name) => node.client.keys.set(name, name.padEnd(600, fill), { noRevision: true })),
        );
      // It fills the first part, so the other keys are read after that is stored.
      await node.client.keys.set('a-large', new Uint8Array(5 << 20).fill(7));
      await writeAll('old');
      let overwriting: Promise<unknown> | undefined;
      s3.intercept = (request, response) => {
        if (request.method !== 'PUT' || overwriting !== undefined) return false;
        overwriting = writeAll('new')
          .then(() => writeAll('newer'))
          .then(() => response.writeHead(503).end());
        return true;
      };

      const { body } = await node.rest('backups/full', {});
      const client = await restored(node, body.backupId, 0, { partitions: 1 });

      expect(await node.client.keys.getText('key-9')).toContain('newer');
      expect(await Promise.all(names.map((name) => client.keys.getText(name)))).toEqual(
        names.map((name) => name.padEnd(600, 'old')),
      );
      expect(
        Buffer.from((await client.keys.getBytes('a-large')) ?? []).equals(Buffer.alloc(5 << 20, 7)),
      ).toBe(true);
    },
  );
});

describe('a node', () => {
  it('lists, verifies and deletes backups, and counts them in its metrics', async () => {
    const node = await backedUp();
    const store = join(node.folder, 'store');
    const first = (await node.rest('backups/incremental', {})).body;
    await node.client.keys.set('a', 'b');
    const second = (await node.rest('backups/incremental', {})).body;
    const part = join(store, second.backupId, 'part-000001');
    await writeFile(part, (await readFile(part)).reverse());

    expect(first).toMatchObject({ type: 'Full', requestedKind: 'Incremental', actualKind: 'Full' });
    expect((await node.rest(`backups/${second.backupId}/chain`)).body).toEqual([first, second]);
    expect([(await stat(store)).mode & 0o777, (await stat(part)).mode & 0o777]).toEqual([0o700, 0o600]);
    for (const path of ['backups/validate-chain', 'restore']) {
      const answer = await node.rest(path, { leafBackupId: second.backupId, targetDir: 'drill' });
      expect(told(answer)).toContain(`422 CorruptArtifact: ${second.backupId}/part-000001 was changed`);
    }
    expect(await readdir(node.folder)).not.toContain('restores');
    expect(told(await node.rest('backups/incremental', { parentBackupId: '0'.repeat(32) }))).toMatch(
      /^404 ParentMissing/,
    );
    expect(await (await fetch(`${node.url}/metrics`)).text()).toMatch(
      /backups_total{type="Incremental"} 1\n[^]*failures_total{outcome="ParentMissing"} 1\n/,
    );

    const third = (await node.rest('backups/full', {})).body;
    await node.server.stop();
    const again = await startNode(node.folder, { backups: { store, retention: { maxChains: 1 } } });
    const dry = await again.rest<GarbageReport>('backups/gc?dryRun=true', {});

    expect(dry.body.retentionDeletions.map(({ backupId }) => backupId)).toEqual([
      second.backupId,
      first.backupId,
    ]);
    expect(await readdir(store)).toHaveLength(4);
    expect(await (await fetch(`${again.url}/metrics`)).text()).toContain(
      `success_timestamp_seconds ${Date.parse(third.createdAtUtc) / 1_000}\n`,
    );
    expect((await again.rest('backups/gc?dryRun=false', {})).body).toEqual({ ...dry.body, applied: true });
    expect((await readdir(store)).sort()).toEqual(['.gitignore', third.backupId]);
    expect(told(await again.rest('restore', { leafBackupId: third.backupId, targetDir: 'drill' }))).toMatch(
      /^403 NotConfigured/,
    );
  });

  it('restores only into a new folder below its root, and only backups of its own cluster', async () => {
    const folder = await temporaryFolder();
    const store = join(folder, 'store');
    const node = await startNode(folder, { backups: { store, restoreRoot: folder } });
    const leafBackupId = (await node.rest('backups/full', {})).body.backupId;
    await mkdir(join(folder, 'full/inner'), { recursive: true });
    await symlink(await temporaryFolder(), join(folder, 'link'));
    const other = await backedUp({ store });

    for (const [targetDir, why] of [
      ['../outside', 'is not below'],
      ['.', 'is not below'],
      ['link/new', 'symbolic link'],
      ['data/new', 'overlaps'],
      ['store', 'overlaps'],
      ['full', 'is not empty'],
    ])
      expect(told(await node.rest('restore', { leafBackupId, targetDir }))).toMatch(
        new RegExp(`^409 TargetConflict: .*${why}`),
      );
    for (const path of ['restore', 'backups/incremental']) {
      const answer = await other.rest(path, {
        leafBackupId,
        parentBackupId: leafBackupId,
        targetDir: 'drill',
      });
      expect(told(answer)).toMatch(
        /^422 CorruptChain: the backup .* is of the cluster "test" \(id \w+\), but this is/,
      );
    }
    await chmod(store, 0o777);
    expect(told(await node.rest('backups/full', {}))).toMatch(/^503 InsecureRoot: other users may write/);
  });

  it('without a majority takes no backup, and says why', async () => {
    const folder = await temporaryFolder();
    const peers = new Map([1, 2].map((id) => [id, ANY_PORT]));
    const backups = { store: join(folder, 'store'), cutTimeoutMs: 50 };
    const server = await startServer({ ...loneOptions(folder), peers, backups });
    onTestFinished(() => server.stop());

    const answer = await fetch(`http://127.0.0.1:${server.clientAddress.port}/v1/backups/full`, {
      method: 'POST',
    });

    expect(answer.status).toBe(503);
    expect(await answer.text()).toMatch(/PartitionCaptureFailed.*the leader of partition 0 did not answer/);
    expect(await readdir(folder)).toEqual(['data']);
  });

  it('answers the same by gRPC', async () => {
    const node = await backedUp();
    const client = new Client(new URL(node.url).host, credentials.createInsecure());
    onTestFinished(() => client.close());
    const call = (name: string, request: Record<string, unknown> = {}): Promise<Record<string, unknown>> => {
      const { path, encode, decode } = codecs(`Backups.${name}`);
      return new Promise((resolve, reject) => {
        client.makeUnaryRequest(path, encode, decode, request, (error, got) =>
          error === null ? resolve(got ?? {}) : reject(error),
        );
      });
    };

    const full = await call('TakeCoordinatedBackup');
    const next = await call('TakeIncrementalBackup', { ParentBackupId: full['BackupId'] });
    const leaf = { LeafBackupId: next['BackupId'], TargetDir: 'drill' };

    expect(next).toMatchObject({
      Type: 'Incremental',
      ParentBackupId: full['BackupId'],
      PartitionCount: 2,
      HasCoverage: true,
      HasSnapshotTime: true,
    });
    expect([
      await call('ListBackups'),
      await call('GetBackupChain', leaf),
      await call('ValidateChain', leaf),
    ]).toEqual(Array(3).fill({ Backups: [full, next] }));
    expect(await call('Restore', leaf)).toMatchObject({
      Outcome: 'Ok',
      PartitionsRestored: 2,
      Chain: [full, next],
    });
    expect(await call('RunBackupGarbageCollection', { DryRun: true })).toMatchObject({ Applied: false });
    const { code, metadata } = (await call('Restore', leaf).catch((error: unknown) => error)) as ServiceError;
    expect([code, metadata.get('kahuna-backup-outcome')]).toEqual([
      status.ALREADY_EXISTS,
      ['TargetConflict'],
    ]);
  });
});
