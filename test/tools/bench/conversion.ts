/**
 * The first start on a folder to which an earlier release has written 1 GB, with default settings. The release is killed after its
 * last write. Linux only.
 */

import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdtempSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { releaseOf } from '../../../core/versions/cluster-version.js';
import { RECORDS_FOLDER } from '../../../runtime-node/adapter/storage/record-files.js';
import { createClient, type WavetankClient } from '../../../runtime-node/client/index.js';
import { createRealCluster, MAIN, type RealCluster } from '../../integration/real-cluster.js';
import { ALL_RELEASES, releaseProgram, type ReleaseNumber } from '../../upgrades/release.js';
import { cpuMsOf } from './cpu-quota.js';
import { forEachNumber, peakMegabytes } from './lone-node.js';
import type { Section } from './table.js';

export const CONVERSION_OPTIONS = {
  /** By their cluster versions, with commas. */
  releases: { type: 'string', default: '1,7' },
  /** The folders of the releases are kept here, and used again by the next run. */
  folders: { type: 'string' },
} as const;

const SMALL = { count: 100_000, bytes: 100 };
const LARGE = { count: 61_000, bytes: 16_384 };
const KEYS = SMALL.count + LARGE.count;
const POLL_MS = 50;

const keyOf = (number: number): string => `bucket-${number % 100}/${number}`;

/** Bytes that do not compress. */
function valueOf(number: number): Buffer {
  const { bytes } = number < SMALL.count ? SMALL : LARGE;
  return createHash('shake128', { outputLength: bytes }).update(`${number}`).digest();
}

export async function benchConversion(options: { releases: string; folders?: string }): Promise<Section> {
  const releases = options.releases.split(',').map((text) => {
    const release = ALL_RELEASES.find((each) => `${each}` === text);
    if (release !== undefined) return release;
    throw new Error(`--releases has "${text}", but the releases are ${ALL_RELEASES.join(', ')}`);
  });
  const folders = options.folders ?? mkdtempSync(join(tmpdir(), 'wavetank-bench-'));
  const rows: Section['rows'][number][] = [];
  try {
    for (const release of releases) {
      const folder = join(folders, `version-${release}`);
      if (!existsSync(folder)) await write(release, folder);
      rows.push([releaseOf(release), Math.round(bytesIn(folder) / 1e6), ...(await convert(folder))]);
    }
  } finally {
    if (options.folders === undefined) rmSync(folders, { recursive: true, force: true });
  }
  return {
    title: 'The first start on a folder of an earlier release',
    columns: ['written by', 'MB', 'ready, s', 'CPU, s', 'peak MB', 'values in files, s', 'CPU, s', 'peak MB'],
    rows,
    notes: [
      `${SMALL.count} values of ${SMALL.bytes} bytes, and ${LARGE.count} of ${LARGE.bytes}. All are read and compared afterwards.`,
      'Values from before 0.2.0 move from LevelDB into files while the node serves. All times count from the start of its process.',
    ],
  };
}

async function write(release: ReleaseNumber, folder: string): Promise<void> {
  await withNode(async (cluster, { keys }) => {
    await start(cluster, releaseProgram(release));
    await forEachNumber(0, KEYS, async (number) => void (await keys.set(keyOf(number), valueOf(number))));
    await cluster.kill(1);
    cpSync(cluster.folderOf(1), `${folder}.tmp`, { recursive: true });
    renameSync(`${folder}.tmp`, folder);
  });
}

function convert(folder: string): Promise<readonly (string | number)[]> {
  return withNode(async (cluster, { keys }) => {
    cpSync(folder, cluster.folderOf(1), { recursive: true });
    const began = performance.now();
    const soFar = (): readonly (string | number)[] => [
      ((performance.now() - began) / 1_000).toFixed(1),
      (cpuMsOf(cluster, 1) / 1_000).toFixed(1),
      peakMegabytes({ pid: cluster.pidOf(1) }),
    ];
    await start(cluster, MAIN);
    const untilReady = soFar();
    // The newest values are in the log, until the next checkpoint.
    const records = join(cluster.folderOf(1), RECORDS_FOLDER);
    await until(cluster, () => existsSync(records) && bytesIn(records) > 0.9 * LARGE.count * LARGE.bytes);
    const untilMoved = soFar();
    await forEachNumber(0, KEYS, async (number) => {
      const value = await keys.getBytes(keyOf(number));
      if (!valueOf(number).equals(value ?? Buffer.of())) throw new Error(`${keyOf(number)} is wrong`);
    });
    return [...untilReady, ...untilMoved];
  });
}

async function withNode<Result>(
  work: (cluster: RealCluster, client: WavetankClient) => Promise<Result>,
): Promise<Result> {
  const cluster = await createRealCluster(1);
  const client = createClient({ endpoints: cluster.endpoints, timeoutMs: 120_000 });
  try {
    return await work(cluster, client);
  } finally {
    await client.close();
    await cluster.destroy();
  }
}

/** Waits until the node leads all partitions, and has applied their logs. */
async function start(cluster: RealCluster, program: string): Promise<void> {
  cluster.setProgram(1, program);
  cluster.start(1);
  await until(cluster, async () => {
    const { groups = [] } = (await cluster.status(1)) ?? {};
    return (
      groups.length > 0 && groups.every((group) => group.leader === 1 && group.applied === group.lastIndex)
    );
  });
}

async function until(cluster: RealCluster, isDone: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await isDone())) {
    if (cluster.pidOf(1) === undefined) throw new Error(`the node has stopped:\n${cluster.logs()}`);
    await sleep(POLL_MS);
  }
}

function bytesIn(folder: string): number {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' }).reduce(
    (sum, name) => sum + (statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0),
    0,
  );
}
