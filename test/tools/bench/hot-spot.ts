/**
 * Five processes and a hot spot that moves. At first the key space is hashed, so one partition serves it. Then it is registered, and
 * the cluster splits and balances it without further commands. In the end a sixth node joins.
 *
 * More leaders help only if each node brings its own processor. So every node gets the same fixed share of a core (cpu-quota.ts).
 * With the nemesis, nodes are killed and paused from the first measurement to the last (fault-cycle.ts).
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { PlacementReport } from '../../../runtime-node/store/protocol/placement-report.js';
import { drawBelow } from '../../../sim/index.js';
import { streamOf } from '../../../sim/world/chance.js';
import { joinCluster } from '../../integration/join.js';
import { canLimitCpu, startCpuQuota, type CpuQuota } from './cpu-quota.js';
import { CYCLE_MS, describeFaults, startFaults, type Faults } from './fault-cycle.js';
import { createPutHistory, type PutHistory } from '../nemesis/put-history.js';
import { startPutLoad, type PutLoad } from './put-load.js';
import {
  fill,
  followLeaders,
  keyOf,
  SPACE,
  startRangeCluster,
  until,
  type RangeCluster,
} from './range-cluster.js';
import type { Section } from './table.js';

const NODES = 5;
const KEYS = 2_000;
const HOT_KEYS = 200;
const HOT_PERCENT = 90;
const CLIENTS = 400;
const CORE_SHARE = 0.3;
const WARM_UP_MS = 7_000;
/** The cluster has adapted when it has split, and its map has then stayed the same for this long. */
const STEADY_MS = 11_000;
const MAX_ADAPT_MS = 50_000;
const MAX_SHARE_MS = 90_000;
const MEASURED_MS = 8_000;

/** The intervals are shorter than the defaults, so that the run takes minutes. Old revisions go, or each split would copy all writes so far. */
const SETTINGS = {
  placementRebalancer: 1,
  leaderBalancer: 1,
  persistentRevisionRetentionCount: 16,
  persistentRevisionCleanupMs: 2_000,
  // Well below what one node serves. A range gets no more writes than that, because each client waits for its answer.
  rangeSplitLoadThreshold: 500,
  rangeSplitLoadMinQueueDepth: 0,
  rangeSplitLoadWindowMs: 2_000,
  rangeSplitLoadPollIntervalMs: 1_000,
  rangeSplitSettleWindowMs: 2_000,
};

const TITLE = 'Hot spot: five processes, three replicas, rebalancer and splits by load';

interface Phase {
  readonly name: string;
  readonly share: number;
  readonly perSecond: number;
  readonly cells: readonly (string | number)[];
}

export async function benchHotSpot({ nemesis = false } = {}): Promise<Section> {
  const title = nemesis ? `${TITLE}, under the nemesis` : TITLE;
  if (!canLimitCpu()) return { title, columns: [], rows: [], notes: ['This part needs Linux.'] };
  await using cluster = await startRangeCluster(NODES, SETTINGS);
  using quota = startCpuQuota(cluster.processes);
  const history = createPutHistory();
  await fill(cluster, KEYS, history);
  await using leaders = followLeaders(cluster);
  const keys = hotSpotKeys();
  const load = startPutLoad(cluster.processes.endpoints, CLIENTS, keys.next, { nodeOf: leaders.of, history });
  const phases: Phase[] = [];
  // Any time of this length has each fault of the cycle once.
  const measuredMs = nemesis ? CYCLE_MS : MEASURED_MS;
  const phase = async (name: string, share: number): Promise<void> =>
    void phases.push(await measure({ cluster, quota, load, measuredMs }, name, share));
  const adaptedMs: number[] = [];
  let faults: Faults | undefined;
  let shareNote: string;
  try {
    await sleep(WARM_UP_MS);
    if (nemesis) faults = startFaults(quota.cluster);
    else await phase('one partition, no CPU limit', Infinity);
    await phase('one partition', CORE_SHARE);
    await until(
      'the key space is registered',
      async () => (await cluster.client.registerKeyRange(SPACE)).success,
    );
    adaptedMs.push(await untilAdapted(cluster));
    await phase('split and balanced', CORE_SHARE);
    keys.move();
    adaptedMs.push(await untilAdapted(cluster));
    await phase('after the hot spot has moved', CORE_SHARE);
    if (!nemesis) await phase('the same, no CPU limit', Infinity);
    quota.set(CORE_SHARE);
    shareNote = await addNode(cluster);
    if (!nemesis) await phase('six nodes', CORE_SHARE);
  } finally {
    quota.set(Infinity);
    await faults?.stop();
    await load.stop();
  }
  const historyNote = await checkHistory(cluster, history);
  const before = (share: number): number => phases.find((first) => first.share === share)?.perSecond ?? NaN;
  return {
    title,
    columns: [
      '',
      'puts a second',
      'times before',
      'ranges',
      'replicas of each node',
      'puts % that it leads',
      'CPU % of each node',
      'longest put ms',
      'refused',
    ],
    rows: phases.map(({ name, share, perSecond, cells }) => [
      name,
      Math.round(perSecond),
      (perSecond / before(share)).toFixed(2),
      ...cells,
    ]),
    notes: [
      `Each node may use ${100 * CORE_SHARE} % of one core: it is stopped when it has used more. Without that limit all nodes share the cores`,
      'of this machine, so more leaders add no capacity. Aim with the limit: 1.5 times the puts of one partition.',
      `${CLIENTS} clients ask the leaders of their keys; ${HOT_PERCENT} % of their puts go to ${HOT_KEYS} adjacent keys of ${KEYS}.`,
      `It is measured when the map has not changed for ${STEADY_MS / 1_000} s, or after ${MAX_ADAPT_MS / 1_000} s: here after ${adaptedMs.map((ms) => Math.round(ms / 1_000)).join(' and ')} s.`,
      shareNote,
      ...(faults === undefined ? [] : [describeFaults(faults)]),
      historyNote,
    ],
  };
}

/** @throws Error if a put was lost or applied twice. */
async function checkHistory({ client }: RangeCluster, history: PutHistory): Promise<string> {
  const revisions = new Map<string, number>();
  for await (const { key, revision } of client.keys.iterate(SPACE)) revisions.set(key, revision);
  const problems = history.problems(revisions);
  if (problems.length > 0)
    throw new Error(`${problems.length} keys are wrong:\n${problems.slice(0, 10).join('\n')}`);
  return `None of the ${history.acknowledged()} acknowledged puts was lost.`;
}

/** @returns how long it has waited. */
async function untilAdapted({ client }: RangeCluster): Promise<number> {
  const startedAt = performance.now();
  const first = await client.getPlacementReport();
  let version = first.mapVersion;
  let changedAt = startedAt;
  while (performance.now() - changedAt < STEADY_MS && performance.now() - startedAt < MAX_ADAPT_MS) {
    await sleep(1_000);
    const { mapVersion, moves, ranges } = await client.getPlacementReport();
    const hasSplit = ranges.length > Math.max(1, first.ranges.length);
    if (mapVersion !== version || moves.length > 0 || !hasSplit) changedAt = performance.now();
    version = mapVersion;
  }
  return performance.now() - startedAt;
}

function hotSpotKeys(): { readonly next: () => string; move(): void } {
  const stream = streamOf(1, 'hot spot');
  let first = KEYS / 5;
  let count = 0;
  return {
    next() {
      count += 1;
      const isHot = drawBelow(stream, 100, count) < HOT_PERCENT;
      return keyOf(isHot ? first + drawBelow(stream, HOT_KEYS, count, 1) : drawBelow(stream, KEYS, count, 1));
    },
    move: () => void (first += KEYS / 2),
  };
}

async function measure(
  {
    cluster,
    quota,
    load,
    measuredMs,
  }: { cluster: RangeCluster; quota: CpuQuota; load: PutLoad; measuredMs: number },
  name: string,
  share: number,
): Promise<Phase> {
  quota.set(share);
  await sleep(1_000);
  const nodes = (await cluster.client.getPlacementReport()).nodes.map(({ nodeId }) => nodeId);
  const cpuBefore = nodes.map((node) => quota.usedMs(node));
  const end = load.measure();
  await sleep(measuredMs);
  const { perSecond, longestMs, refused } = end();
  const cpu = nodes.map((node, i) =>
    Math.round((100 * (quota.usedMs(node) - (cpuBefore[i] ?? 0))) / measuredMs),
  );
  const report = await cluster.client.getPlacementReport();
  const replicas = nodes.map((node) => votesOf(report, node));
  const led = nodes.map((node) => percentLedBy(report, node));
  return {
    name,
    share,
    perSecond,
    cells: [
      report.ranges.length,
      replicas.join(' '),
      led.join(' '),
      cpu.join(' '),
      Math.round(longestMs),
      refused,
    ],
  };
}

function percentLedBy({ partitions }: PlacementReport, node: number): number {
  const writesOf = (some: typeof partitions): number =>
    some.reduce((sum, one) => sum + one.writesPerSecond, 0);
  return Math.round(
    (100 * writesOf(partitions.filter(({ leader }) => leader === node))) / Math.max(1, writesOf(partitions)),
  );
}

/** The share of a node is the mean number of replicas, rounded down, less one: the planner also weighs their load. */
async function addNode({ processes, client }: RangeCluster): Promise<string> {
  const node = NODES + 1;
  const startedAt = performance.now();
  await joinCluster(processes, node);
  let seen = '';
  const hasShare = async (): Promise<boolean> => {
    const report = await client.getPlacementReport();
    const mean = (3 * report.partitions.length) / node;
    const leads = report.partitions.filter(({ leader }) => leader === node).length;
    seen = `${votesOf(report, node)} replicas (mean ${mean.toFixed(1)}), of which it leads ${leads}`;
    return votesOf(report, node) >= Math.floor(mean) - 1 && leads > 0;
  };
  let isShared = await hasShare();
  for (; !isShared && performance.now() - startedAt < MAX_SHARE_MS; isShared = await hasShare())
    await sleep(500);
  const seconds = Math.round((performance.now() - startedAt) / 1_000);
  return `${seconds} s after its start the sixth node has ${isShared ? 'its share' : 'only'}: ${seen}. Aim: its share within 60 s.`;
}

function votesOf({ partitions }: PlacementReport, node: number): number {
  return partitions.filter(({ replicas }) =>
    replicas.some(({ nodeId, role }) => nodeId === node && role === 'Voter'),
  ).length;
}
