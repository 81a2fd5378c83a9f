/** A cluster of the store that the real program of a release has used as a long-lived cluster is used. */

import { existsSync, readdirSync } from 'node:fs';
import { expect, onTestFailed, onTestFinished } from 'vitest';

import { logFolder, segmentFile } from '../../../runtime-node/adapter/storage/log-folder.js';
import type { WavetankClient } from '../../../runtime-node/client/index.js';
import { createRealCluster, UNHURRIED_FLAGS, type RealCluster } from '../../integration/real-cluster.js';
import { temporaryFolder } from '../../runtime-node/adapter/support/temporary-folder.js';
import { untilLevel } from '../level.js';
import { run } from '../program.js';
import { releaseProgram, type ReleaseNumber } from '../release.js';
import { createReleasedClient } from '../released-client.js';
import {
  emptyLedger,
  inBatches,
  LOCKS,
  put,
  remove,
  SEQUENCE,
  takeLock,
  takeNumber,
  transact,
  type Ledger,
} from './ledger.js';

export interface UsedStore {
  readonly cluster: RealCluster;
  readonly ledger: Ledger;
  /** The token of the lock `HELD`. */
  readonly heldToken: number;
  /** A store with a chain of three backups, and what was acknowledged before the last. */
  readonly backups: { readonly store: string; readonly ledger: Ledger } | undefined;
}

export const PARTITIONS = 2;
/** Node 4 has replaced node 3. */
export const MEMBERS: readonly number[] = [1, 2, 4];
export const HELD = { name: 'held', owner: 'the holder', expiresMs: 3_600_000 } as const;
export const SPLIT = { keySpace: 'users', key: 'users/5' } as const;
export const TIMEOUT_MS = 120_000;

/** Below `SPLIT.key`, and from it on. Only `fillLog` writes to the upper range after the split. */
const [LOWER, UPPER] = ['users/1', 'users/7'];
const BULK = 'x'.repeat(100_000);
const OF_ALL_RELEASES =
  'snapshotEveryEntries=60,snapshotPercentOfRecords=0,snapshotEveryValueBytes=500000,keepEntries=5,maxKeepEntries=20,' +
  'snapshotChunkBytes=8000,maxValueBytesInMemory=1000000,sequenceBlockSize=3,quiesceAfterMs=500,heartbeatIntervalMs=300';
const OF_LATER_RELEASES = 'maxKeyBytesInMemory=40000,rangeMergeMinSize=0';

const keysOf = (prefix: string, count: number): readonly string[] =>
  Array.from({ length: count }, (_, i) => `${prefix}${i}`);
const MANY = keysOf('many-', 6).flatMap((bucket) => keysOf(`${bucket}/`, 80));
const OFTEN = keysOf('often-', 4);

/** The first release has no log files, pages of keys, key ranges or backups. */
export function isFirst(release: ReleaseNumber): boolean {
  return release === 1;
}

export function clientOf({ endpoints }: RealCluster, nodes: readonly number[]): WavetankClient {
  const chosen = endpoints.filter((_, at) => nodes.includes(at + 1));
  return createReleasedClient({ endpoints: chosen, timeoutMs: TIMEOUT_MS, routed: false });
}

/** The settings make a little data as much work as the defaults make of a lot. */
export async function smallCluster(founders: number, more: readonly string[]): Promise<RealCluster> {
  const flags = ['--partitions', `${PARTITIONS}`, ...UNHURRIED_FLAGS, '--set', OF_ALL_RELEASES, ...more];
  const cluster = await createRealCluster(founders, founders + 1, flags);
  onTestFinished(() => cluster.destroy());
  onTestFailed(() => void process.stderr.write(cluster.logs() + cluster.describeProcesses()));
  return cluster;
}

export function startNodes(cluster: RealCluster, nodes: readonly number[], program: string): void {
  for (const node of nodes) {
    cluster.setProgram(node, program);
    cluster.start(node, program === releaseProgram(1) ? [] : ['--set', OF_LATER_RELEASES]);
  }
}

/** Runs a command of that program against node 1, and returns its output. */
export async function operate(cluster: RealCluster, program: string, ...words: string[]): Promise<string> {
  const flags = ['--endpoints', `${cluster.endpoints[0]}`, '--timeout', `${TIMEOUT_MS}`];
  const { code, text } = await run([...words, ...flags], program);
  expect(code, text).toBe(0);
  return text;
}

/** All nodes are dead afterwards. */
export async function usedStore(release: ReleaseNumber): Promise<UsedStore> {
  const program = releaseProgram(release);
  const store = isFirst(release) ? undefined : await temporaryFolder();
  const cluster = await smallCluster(3, store === undefined ? [] : ['--backup-store', store]);
  const ledger = emptyLedger();
  await using client = clientOf(cluster, [1, 2]);
  const backUp = (kind: 'full' | 'incremental') => store !== undefined && takeBackup(cluster, kind);
  startNodes(cluster, [1, 2, 3], program);
  await untilLevel(cluster, [1, 2, 3]);

  const heldToken = await beginUse(client, ledger);
  await backUp('full');
  if (!isFirst(release)) await split(cluster, program);
  await cluster.kill(3);
  await useOnce(client, ledger);
  startNodes(cluster, [4], program);
  await operate(
    cluster,
    program,
    'members',
    'replace',
    '3',
    '--with',
    '4',
    '--address',
    cluster.peerAddress(4),
  );
  await backUp('incremental');
  await fillLog(client, ledger, isFirst(release) ? [] : MEMBERS.map((node) => cluster.folderOf(node)));
  await useOnce(client, ledger);
  await backUp('incremental');
  const backups = store === undefined ? undefined : { store, ledger: structuredClone(ledger) };

  await killUnderLoad(cluster, MEMBERS, ledger);
  return { cluster, ledger, heldToken, backups };
}

/** Returns the token of the lock `HELD`. */
export async function beginUse(client: WavetankClient, ledger: Ledger): Promise<number> {
  await client.sequences.create(SEQUENCE);
  const held = await client.locks.acquire(HELD.name, { owner: HELD.owner, expiresMs: HELD.expiresMs });
  if (!held.isAcquired) throw new Error('the free lock is not granted');
  await inBatches([...MANY, ...keysOf(LOWER, 12), ...keysOf(UPPER, 12)], (key) => put(client, ledger, key));
  await useOnce(client, ledger);
  return held.fencingToken;
}

/** Changes, deletes and revives some of the many keys, and gives a few keys a long history. */
export async function useOnce(client: WavetankClient, ledger: Ledger): Promise<void> {
  const some = (every: number) => MANY.filter((_, at) => (at + ledger.numbers.size) % every === 0);
  await inBatches([...some(5), `${LOWER}0`], (key) => put(client, ledger, key));
  await inBatches(some(23), (key) => remove(client, ledger, key));
  for (let round = 0; round < 20; round += 1) await inBatches(OFTEN, (key) => put(client, ledger, key));
  for (let round = 0; round < 4; round += 1) await takeNumber(client, ledger);
  await inBatches(LOCKS, (name) => takeLock(client, ledger, name));
  await transact(client, ledger);
}

export async function split(cluster: RealCluster, program: string): Promise<void> {
  await operate(cluster, program, 'ranges', 'register', SPLIT.keySpace);
  await operate(cluster, program, 'ranges', 'split', SPLIT.keySpace, SPLIT.key);
}

async function takeBackup({ endpoints }: RealCluster, kind: string): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  const answer = await fetch(`${endpoints[0]}/v1/backups/${kind}`, { method: 'POST', headers, body: '{}' });
  expect(answer.status, await answer.text()).toBe(200);
}

/**
 * One key fills the log, until each of the folders has retired the files that it has now. No setting makes these files smaller. The
 * upper range gets one write for each new file, so it takes no checkpoint, and the log must copy its entries.
 */
export async function fillLog(
  client: WavetankClient,
  ledger: Ledger,
  folders: readonly string[],
): Promise<void> {
  const filesOf = (folder: string): readonly number[] =>
    readdirSync(logFolder(folder)).flatMap((name) =>
      name.endsWith('.wal') ? Number.parseInt(name, 10) : [],
    );
  await put(client, ledger, `${UPPER}0`);
  const newest = folders.map((folder) => segmentFile(folder, Math.max(...filesOf(folder))));
  for (let round = 1; round < 20 || newest.some((file) => existsSync(file)); round += 1) {
    await inBatches([1, 2, 3], () => client.keys.set('bulk', BULK, { noRevision: true }));
    if (round % 10 === 0) await put(client, ledger, `${UPPER}1`);
  }
}

/** Kills all nodes at once, while clients write and a partition is quiescent. */
export async function killUnderLoad(
  cluster: RealCluster,
  nodes: readonly number[],
  ledger: Ledger,
): Promise<void> {
  const client = clientOf(cluster, nodes);
  let isKilled = false;
  const repeat = async (work: (round: number) => Promise<void>): Promise<void> => {
    try {
      for (let round = 0; ; round += 1) await work(round);
    } catch (error) {
      if (!isKilled) throw error;
    }
  };
  const load = Promise.all([
    ...OFTEN.map((key) => repeat(() => put(client, ledger, key))),
    repeat((round) => put(client, ledger, `load-${round % 7}/${ledger.writes}`)),
    repeat(() => takeNumber(client, ledger)),
    repeat(() => takeLock(client, ledger, `${LOCKS[0]}`)),
    repeat(() => transact(client, ledger)),
  ]);
  const metrics = async (): Promise<string> => (await fetch(`${cluster.endpoints[0]}/metrics`)).text();
  async function untilUnderWay(): Promise<void> {
    const { transactions } = ledger;
    await expect.poll(() => transactions.committed).toBeGreaterThan(transactions.committed + 2);
    await expect.poll(metrics).toMatch(/^wavetank_raft_asleep\{.*\} 1$/m);
  }
  try {
    await Promise.race([load, untilUnderWay()]);
    isKilled = true;
    await Promise.all(nodes.map((node) => cluster.kill(node)));
  } finally {
    isKilled = true;
    await client.close();
  }
  await load;
}
