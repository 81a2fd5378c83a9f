/** The guides to members, lost folders, backups and recovery, one after another on the same cluster of real processes. */

import { execFile } from 'node:child_process';
import { cpSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFailed, onTestFinished, test } from 'vitest';

import type { MembersAnswer } from '../../runtime-node/adapter/support/member-answers.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { createCheckingClient } from './checking-client.js';
import { createRealCluster, MAIN, UNHURRIED_FLAGS } from './real-cluster.js';

interface Ended {
  readonly code: number | string;
  readonly output: string;
  readonly stdout: string;
}

const PARTITIONS = 2;

async function openSite() {
  const folder = await temporaryFolder();
  const store = ['--backup-store', join(folder, 'backups')];
  const flags = ['--partitions', `${PARTITIONS}`, '--threads', '1', ...store, ...UNHURRIED_FLAGS];
  const cluster = await createRealCluster(1, 4, flags);
  const client = createCheckingClient();
  onTestFailed(() => console.log(cluster.logs() + cluster.describeProcesses()));
  onTestFinished(async () => {
    await client.close();
    await cluster.destroy();
  });
  let members: readonly number[] = [1];
  let name: readonly string[] = [];
  const endpointsOf = (nodes: readonly number[]): readonly string[] =>
    nodes.map((node) => cluster.endpoints[node - 1] as string);
  const peersOf = (nodes: readonly number[]): string =>
    nodes.map((node) => `${node}=${cluster.peerAddress(node)}`).join();

  const run = (...args: readonly string[]): Promise<Ended> =>
    new Promise((resolve) => {
      const env = { ...process.env, WAVETANK_ENDPOINTS: endpointsOf(members).join() };
      execFile(process.execPath, [MAIN, ...args], { cwd: folder, env }, (error, stdout, stderr) =>
        resolve({ code: error?.code ?? 0, output: stdout + stderr, stdout }),
      );
    });
  async function wavetank(...args: readonly string[]): Promise<string> {
    const { code, output, stdout } = await run(...args);
    expect(code, `wavetank ${args.join(' ')}: ${output}`).toBe(0);
    return stdout;
  }
  /** The members that run, vote in all partitions and lack no entry. */
  async function wholeMembers(): Promise<readonly number[]> {
    const { members: listed = [] } = JSON.parse(
      (await run('members', '--json')).stdout,
    ) as Partial<MembersAnswer>;
    return listed
      .filter(({ alive, votesIn, lag }) => alive && votesIn === PARTITIONS + 1 && lag === 0)
      .map(({ nodeId }) => nodeId);
  }
  const start = (node: number): void => cluster.start(node, name);

  return {
    cluster,
    client,
    folder,
    store,
    run,
    wavetank,
    start,
    peersOf,
    endpointsOf,
    beginJob: (): Promise<void> => client.beginJob(endpointsOf(members)),
    /** Waits until the cluster is whole with these members, and has the application check it. */
    async check(step: string, nodes: readonly number[] = members): Promise<void> {
      members = nodes;
      await client.check(step, endpointsOf(nodes));
      await expect
        .poll(wholeMembers, { message: `the members after "${step}"`, interval: 500 })
        .toEqual(nodes);
    },
    async killAll(): Promise<void> {
      for (const node of members) await cluster.kill(node);
    },
    /** Moves each node's new folder to its computer, and starts the new cluster. */
    startNew(newName: string, nodes: readonly number[], folderOf: (node: number) => string): void {
      name = ['--cluster', newName];
      for (const node of nodes) {
        rmSync(cluster.folderOf(node), { recursive: true, force: true });
        renameSync(join(folder, folderOf(node)), cluster.folderOf(node));
        cluster.setPeers(node, peersOf(nodes));
        start(node);
      }
    },
  };
}

type Site = Awaited<ReturnType<typeof openSite>>;

interface Copy {
  /** The id of a backup, or the path of a folder. */
  readonly source: string;
  readonly keys: readonly string[];
}

const PATIENT = ['--timeout', '120000'];

async function grow({ cluster, run, wavetank, start, check, beginJob }: Site): Promise<void> {
  const add = (node: number): readonly string[] => [
    'members',
    'add',
    `${node}`,
    '--address',
    cluster.peerAddress(node),
    ...PATIENT,
  ];
  await beginJob();
  start(2);
  const refused = await run(...add(2));
  expect(refused.code).toBe(1);
  expect(refused.output).toMatch(/node 1 would create a second cluster .*--join/);

  await cluster.stop(1);
  cluster.joinFromNowOn(1, 2);
  start(1);
  await wavetank(...add(2));
  start(3);
  await wavetank(...add(3));
  await check('grow to three nodes', [1, 2, 3]);
}

async function loseFolder({ cluster, start, check, beginJob }: Site, node: number): Promise<void> {
  await beginJob();
  await cluster.kill(node);
  rmSync(cluster.folderOf(node), { recursive: true });
  start(node);
  await check(`lose the folder of node ${node}`);
}

async function replace({ cluster, client, wavetank, start, check, endpointsOf }: Site): Promise<void> {
  const command = ['members', 'replace', '2', '--with', '4', '--address', cluster.peerAddress(4), ...PATIENT];
  await wavetank(...command, '--no-wait');
  await client.check('wait for the successor of node 2', endpointsOf([2]));
  expect(await wavetank('members', ...PATIENT)).toContain(cluster.peerAddress(2));

  start(4);
  await wavetank(...command);
  await cluster.stop(2);
  await check('replace node 2 with node 4', [1, 3, 4]);
}

/** No lock is held during the backup. */
async function backUp({ client, wavetank, check }: Site, step: string): Promise<Copy> {
  const keys = client.keys();
  const [source = ''] = /[\da-f]{8}-[\da-f-]{27}/.exec(await wavetank('backup', 'create')) ?? [];
  await check(step);
  return { source, keys };
}

async function restoreOnEachComputer(site: Site, name: string, { source, keys }: Copy): Promise<void> {
  const nodes = [1, 3, 4];
  const same = [
    'restore',
    source,
    ...site.store,
    '--peers',
    site.peersOf(nodes),
    '--restore-token',
    name,
    '--cluster',
    name,
  ];
  await site.beginJob();
  await site.killAll();
  for (const node of nodes) await site.wavetank(...same, '--id', `${node}`, '--to', `${name}-${node}`);
  site.startNew(name, nodes, (node) => `${name}-${node}`);
  site.client.goBackTo(keys);
  await site.check(name, nodes);
}

async function loseMajority({ cluster, client, folder, beginJob, killAll }: Site): Promise<Copy> {
  await beginJob();
  await killAll();
  const source = join(folder, 'last-folder');
  cpSync(cluster.folderOf(3), source, { recursive: true });
  return { source, keys: client.keys() };
}

async function recover(
  site: Site,
  name: string,
  { source, keys }: Copy,
  nodes: readonly number[],
): Promise<void> {
  await site.wavetank(
    'recover',
    source,
    '--to',
    name,
    '--peers',
    site.peersOf(nodes),
    '--cluster',
    name,
    '--yes',
  );
  site.startNew(name, nodes, (node) => `${name}/node-${node}`);
  site.client.goBackTo(keys);
  await site.check(name, nodes);
}

test('an operator follows the guides, and the application keeps its keys, locks and sequence', async () => {
  const site = await openSite();

  site.start(1);
  await site.check('start one node');
  await grow(site);
  await loseFolder(site, 1);
  await replace(site);

  const first = await backUp(site, 'back up');
  await restoreOnEachComputer(site, 'restored', first);
  await loseFolder(site, 4);
  await backUp(site, 'back up the restored cluster');
  await restoreOnEachComputer(site, 'restored-again', first);

  const last = await loseMajority(site);
  await recover(site, 'recovered', last, [1, 2, 3]);
  await site.beginJob();
  await site.killAll();
  await recover(site, 'recovered-again', last, [2]);

  expect(site.client.keys()).toEqual([...first.keys, 'restored-again', 'recovered-again']);
  await site.wavetank('status', ...PATIENT);
});
