import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { MAX_TAKEN } from '../../../../core/backup/taken.js';
import { long } from '../../../support/tiers.js';
import { backedUp, restored, startNode, told, type TestNode } from './backed-up.js';

const KEYS = ['a', 'b', 'c', 'd', 'e', 'f'];

function start({ folder }: TestNode, name: string): Promise<TestNode> {
  const backups = { store: join(folder, 'store'), restoreRoot: join(folder, 'restores') };
  return startNode(folder, { dataFolder: join(folder, name), backups });
}

it('an incremental backup does not build on writes that a start from an older copy has abandoned', async () => {
  const first = await backedUp();
  await first.client.keys.set('kept', 'yes');
  const shared = (await first.rest('backups/full', {})).body.backupId;
  await first.server.stop();
  await cp(join(first.folder, 'data'), join(first.folder, 'copy'), { recursive: true });
  const second = await start(first, 'data');
  await second.client.keys.set('abandoned', 'yes');
  const abandoned = (await second.rest('backups/incremental', { parentBackupId: shared })).body.backupId;
  await second.server.stop();

  const node = await start(first, 'copy');
  for (const key of KEYS) await node.client.keys.set(key, 'new');
  const refused = await node.rest('backups/incremental', { parentBackupId: abandoned });
  const { body: next } = await node.rest('backups/incremental', {});
  const { body: branch } = await node.rest('backups/incremental', { parentBackupId: shared });

  expect(told(refused)).toMatch(/NeedsFull: this cluster has no record of the backup .*: take a full backup/);
  expect([next.parentBackupId, branch.parentBackupId]).toEqual([null, shared]);
  const { keys } = await restored(node, next.backupId);
  expect([await keys.exists('abandoned'), await keys.exists('kept')]).toEqual([false, true]);
});

long.it('the cluster forgets a backup that it has not used for long, but not a parent in use', async () => {
  const node = await backedUp();
  const unused = (await node.rest('backups/full', {})).body.backupId;
  const parentBackupId = (await node.rest('backups/full', {})).body.backupId;

  const statuses = new Set<number>();
  for (let count = 0; count <= MAX_TAKEN; count += 1)
    statuses.add((await node.rest('backups/incremental', { parentBackupId })).status);

  expect(statuses).toEqual(new Set([200]));
  expect((await node.rest('backups/incremental', { parentBackupId: unused })).outcome).toBe('NeedsFull');
});
