/** What today's code must do with the used cluster of a release: open its folders, recover them, and restore its backups. */

import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';

import { CLUSTER_VERSIONS } from '../../../core/versions/cluster-version.js';
import type { MembersAnswer } from '../../../runtime-node/adapter/support/member-answers.js';
import type { RealCluster } from '../../integration/real-cluster.js';
import { temporaryFolder } from '../../runtime-node/adapter/support/temporary-folder.js';
import { untilLevel, untilSame } from '../level.js';
import { pause } from '../load.js';
import { CURRENT, run } from '../program.js';
import type { ReleaseNumber } from '../release.js';
import { expectCounters, expectKeys, type Ledger } from './ledger.js';
import { tracesOfUse } from './traces-of-use.js';
import {
  clientOf,
  HELD,
  isFirst,
  MEMBERS,
  operate,
  PARTITIONS,
  smallCluster,
  SPLIT,
  startNodes,
  usedStore,
  useOnce,
  type UsedStore,
} from './used-store.js';

export const OPENS_WHOLE =
  'a used cluster of version %i opens, is recovered and is restored with all its data';

export async function opensWhole(release: ReleaseNumber): Promise<void> {
  const used = await usedStore(release);
  const { cluster, ledger, backups } = used;
  const folders = MEMBERS.map((node) => cluster.folderOf(node));
  const isLater = !isFirst(release);
  for (const folder of folders) {
    expect(await tracesOfUse(folder), folder).toEqual({
      hasRetiredLogFile: isLater,
      hasLogOutOfOrder: isLater,
      hasCheckpoints: true,
      hasSeparatedValues: true,
      hasArchivedRevisions: true,
      hasColdPages: isLater,
      partitions: isLater ? PARTITIONS + 1 : PARTITIONS,
      members: MEMBERS,
    });
  }

  await expectNewCluster(
    (address) => ['recover', '--yes', '--lock-wait', '0', '--peers', `1=${address}`, ...folders],
    structuredClone(ledger),
    isLater,
  );
  if (backups !== undefined) {
    expect(chainIn(backups.store)).toEqual({
      backups: 3,
      full: 1,
      format: CLUSTER_VERSIONS[release].backupFormat,
    });
    const restore = ['restore', '--backup-store', backups.store, '--nodes', '1', '--lock-wait', '0'];
    await expectNewCluster(() => restore, backups.ledger, isLater);
  }

  await expectToOpen(used, MEMBERS);
  await untilSame(cluster, MEMBERS);
  expect(await membersOf(cluster)).toEqual(MEMBERS);
  if (isLater) await expectSplit(cluster);
  await operate(cluster, CURRENT, 'upgrade', 'finalize');
  await using client = clientOf(cluster, MEMBERS);
  await useOnce(client, ledger);
  await cluster.kill(4);
  await expectToOpen(used, [4]);
  await untilSame(cluster, MEMBERS);
}

/** Starts today's program on the folders. */
export async function expectToOpen(
  { cluster, ledger, heldToken }: Omit<UsedStore, 'backups'>,
  nodes: readonly number[],
): Promise<void> {
  const logged = cluster.logs().length;
  startNodes(cluster, nodes, CURRENT);
  await untilUp(cluster, nodes);
  for (const node of nodes) {
    await using client = clientOf(cluster, [node]);
    await expectKeys(client, ledger);
  }
  await using client = clientOf(cluster, nodes);
  await expectCounters(client, ledger);
  expect(await client.locks.extend(HELD.name, HELD.owner, HELD.expiresMs)).toBe(heldToken);
  // A node that takes its folder for damaged would get all data from the others.
  expect(cluster.logs().slice(logged)).not.toMatch(/damage|"level":"(error|fatal)"/);
}

/** Fails at once if a node does not start. */
async function untilUp(cluster: RealCluster, nodes: readonly number[]): Promise<void> {
  for (const node of nodes) {
    for (; (await cluster.status(node)) === undefined; await pause())
      expect(cluster.pidOf(node), `node ${node} does not start`).toBeDefined();
  }
  await untilLevel(cluster, nodes);
}

/** @param command makes the folder of a new cluster, whose only node has this address. */
async function expectNewCluster(
  command: (address: string) => readonly string[],
  ledger: Ledger,
  hasSplit: boolean,
): Promise<void> {
  const target = join(await temporaryFolder(), 'new');
  const cluster = await smallCluster(1, ['--cluster', 'again']);
  const flags = ['--to', target, '--cluster', 'again'];
  const { code, text } = await run([...command(cluster.peerAddress(1)), ...flags]);
  expect(code, text).toBe(0);
  cpSync(join(target, 'node-1'), cluster.folderOf(1), { recursive: true });

  startNodes(cluster, [1], CURRENT);

  await untilUp(cluster, [1]);
  await using client = clientOf(cluster, [1]);
  await expectKeys(client, ledger);
  await expectCounters(client, ledger);
  if (hasSplit) await expectSplit(cluster);
  await cluster.kill(1);
}

async function membersOf({ endpoints }: RealCluster): Promise<readonly number[]> {
  const { members } = (await (await fetch(`${endpoints[0]}/v1/cluster/members`)).json()) as MembersAnswer;
  return members.map(({ nodeId }) => nodeId);
}

export async function expectSplit({ endpoints }: RealCluster): Promise<void> {
  expect(await (await fetch(`${endpoints[0]}/v1/ranges`)).text()).toContain(`"${SPLIT.key}"`);
}

/** `format` is the newest one among the backups. */
function chainIn(store: string): { backups: number; full: number; format: number } {
  const manifests = readdirSync(store).map(
    (id) =>
      JSON.parse(readFileSync(join(store, id, 'manifest.json'), 'utf8')) as {
        format: number;
        parent: unknown;
      },
  );
  return {
    backups: manifests.length,
    full: manifests.filter(({ parent }) => parent === null).length,
    format: Math.max(...manifests.map(({ format }) => format)),
  };
}
