import { join } from 'node:path';
import { expect, it } from 'vitest';

import { startServer } from '../../../../runtime-node/index.js';
import { ANY_PORT, loneOptions } from '../../adapter/support/lone-server.js';
import { run } from '../../../upgrades/program.js';
import { backedUp, startNode } from './backed-up.js';

async function restoreOf(...args: string[]) {
  const { folder, client, ...old } = await backedUp();
  await client.keys.set('a', 'kept');
  await old.rest('backups/full', {});
  const dataFolder = join(folder, 'restored');
  const common = ['--backup-store', join(folder, 'store'), '--to', dataFolder, '--cluster', 'new'];
  const result = await run(['restore', ...common, '--restore-token', 't', '--id', '4', ...args]);
  return { folder, result, options: { dataFolder, cluster: 'new', node: 4 } };
}

const peers = new Map([[4, ANY_PORT]]);

it('a restore makes a cluster of the nodes in --peers, whatever their ids', async () => {
  const { folder, result, options } = await restoreOf('--peers', '4=127.0.0.1:2075');
  const { client, server } = await startNode(folder, { ...options, peers });

  expect(result.text).toMatch(/serve --id 4 .*4=127\.0\.0\.1:2075/);
  expect(server.status().voters).toEqual([4]);
  expect(await client.keys.getText('a')).toBe('kept');
});

it('a restore refuses an id that is not among the nodes, and names --peers', async () => {
  const { result } = await restoreOf('--nodes', '3');

  expect(result).toMatchObject({ code: 2, text: expect.stringContaining('--peers') });
});

it('a restored node refuses --peers that lack a voter of its folder', async () => {
  const { folder, options } = await restoreOf('--nodes', '4');

  await expect(startServer({ ...loneOptions(folder), ...options, peers })).rejects.toThrow(
    'a cluster of nodes 1, 2, 3 and 4, but --peers names node 4',
  );
});
