/**
 * An operator who splits and merges ranges and moves replicas while the nemesis injects faults. The cluster does the same by
 * itself. The changes are counted from the maps and reports of the nodes, because an answer may be lost.
 */

import { createClient, WavetankError } from '../../../runtime-node/client/index.js';
import type { RangeDescriptor } from '../../../runtime-node/store/protocol/range-answers.js';
import type { PlacementReport } from '../../../runtime-node/store/protocol/placement-report.js';
import { drawBelow, drawOne } from '../../../sim/index.js';
import { streamOf } from '../../../sim/world/chance.js';
import { RANGE_NAMES, RANGE_SPACE } from './key-names.js';
import type { Holders } from './replicas.js';
import { pause } from './inject.js';

const REPLICATION_FACTOR = 3;

/** Thresholds and intervals are small, so that the light load of a nemesis causes splits, merges and repairs. */
export const RANGE_FLAGS: readonly string[] = Object.entries({
  replicationFactor: REPLICATION_FACTOR,
  placementRebalancer: 1,
  leaderBalancer: 1,
  rebalanceIntervalMs: 1_000,
  deadNodeAfterMs: 5_000,
  rangeSplitThreshold: 200,
  rangeSplitMinRangeSize: 1,
  rangeMergeMinSize: 50,
  rangeCollectionIntervalMs: 3_000,
  rangeSplitSettleWindowMs: 2_000,
  rangeSplitLoadThreshold: 15,
  rangeSplitLoadMinQueueDepth: 0,
  rangeSplitLoadWindowMs: 1_500,
  rangeSplitLoadPollIntervalMs: 500,
  rangeMoveBatchKeys: 32,
  rangeRetireAfterMs: 5_000,
  rangeMaxRangesPerKeySpace: 10,
}).flatMap(([name, value]) => ['--set', `${name}=${value}`]);

export interface RangeCounts {
  splits: number;
  /** The number of splits at a key that the operator never named. */
  automaticSplits: number;
  merges: number;
  replicaMoves: number;
}

export interface RangeWork {
  counts(): RangeCounts;
  /** Ends the commands; the cluster goes on by itself. */
  stop(): Promise<void>;
  readonly holders: () => Promise<Holders>;
  /** Waits until the node has at least three quarters of the mean number of replicas. False after `withinMs`. */
  untilShare(node: number, withinMs: number): Promise<boolean>;
  problems(): readonly string[];
  close(): Promise<void>;
}

const LOOK_EVERY_MS = 250;
const LONGEST_THOUGHT_MS = 1_500;

/** Returns when the key space is registered. @param epoch that of the clients on keys. */
export async function startRangeWork(
  endpoints: readonly string[],
  seed: number,
  epoch: () => number,
): Promise<RangeWork> {
  const client = createClient({ endpoints, timeoutMs: 5_000 });
  const registered = await client.registerKeyRange(RANGE_SPACE, { timeoutMs: 60_000 });
  if (!registered.success) throw new Error(`the key space was not registered: ${JSON.stringify(registered)}`);
  const stream = streamOf(seed, 'ranges');
  const namedKeys = new Set<string>();
  const history = createHistory(namedKeys);
  const problems = new Set<string>();
  let isStopping = false;

  /** A call may find no node that answers. Any other error is a fault. */
  async function attempt<T>(call: () => Promise<T>): Promise<T | undefined> {
    try {
      return await call();
    } catch (error) {
      const isPassing =
        error instanceof WavetankError && ['unavailable', 'mustRetry', 'closed'].includes(error.code);
      if (!isPassing) problems.add(`ranges: ${String(error)}`);
      return undefined;
    }
  }

  async function look(): Promise<PlacementReport | undefined> {
    const report = await attempt(() => client.getPlacementReport());
    if (report === undefined) return undefined;
    const wrong = wrongRanges(report.ranges);
    if (wrong !== undefined) problems.add(`ranges: ${wrong} in ${JSON.stringify(report.ranges)}`);
    history.add(report);
    return report;
  }

  async function command(count: number): Promise<unknown> {
    const chance = drawBelow(stream, 100, count);
    if (chance < 40) {
      const i = drawBelow(stream, 4, count, 1);
      const key = drawOne(
        stream,
        [RANGE_NAMES.account(2 * i + 1), RANGE_NAMES.register(epoch(), i)],
        count,
        2,
      );
      namedKeys.add(key);
      return client.splitRange(RANGE_SPACE, key);
    }
    if (chance < 60) return client.mergeRanges();
    // Only this merges ranges that are busy.
    if (chance < 68) return client.removeKeyRange(RANGE_SPACE);
    const { partitions, nodes } = await client.getPlacementReport();
    const { partitionId, replicas } = drawOne(stream, partitions, count, 3);
    const others = nodes.filter((node) => replicas.every(({ nodeId }) => nodeId !== node.nodeId));
    if (others.length === 0 || replicas.length === 0) return undefined;
    const fromNodeId = drawOne(stream, replicas, count, 4).nodeId;
    return client.moveReplica({
      partitionId,
      fromNodeId,
      toNodeId: drawOne(stream, others, count, 5).nodeId,
    });
  }

  async function operate(): Promise<void> {
    for (let count = 1; !isStopping; count += 1) {
      await attempt(() => command(count));
      await attempt(() => client.registerKeyRange(RANGE_SPACE));
      await pause(drawBelow(stream, LONGEST_THOUGHT_MS, count, 6));
    }
  }

  async function observe(): Promise<void> {
    for (; !isStopping; await pause(LOOK_EVERY_MS)) await look();
  }

  const running = Promise.all([operate(), observe()]);
  const stop = async (): Promise<void> => {
    isStopping = true;
    await running;
  };
  return {
    counts: () => history.counts,
    stop,
    holders: async () => holdersIn(await look()),
    async untilShare(node, withinMs) {
      const deadline = performance.now() + withinMs;
      for (; performance.now() < deadline; await pause(LOOK_EVERY_MS)) {
        const { partitions = [], nodes = [] } = (await look()) ?? {};
        const held = partitions.filter(({ replicas }) =>
          replicas.some(({ nodeId, role }) => nodeId === node && role === 'Voter'),
        );
        const mean = (REPLICATION_FACTOR * partitions.length) / nodes.length;
        if (held.length >= Math.max(1, Math.floor(0.75 * mean))) return true;
      }
      return false;
    },
    problems: () => [...problems],
    async close() {
      isStopping = true;
      await client.close();
      await running;
    },
  };
}

/** Undefined unless every partition has a leader and its number of voters, and nothing moves. */
function holdersIn(report: PlacementReport | undefined): Holders {
  if (report === undefined || report.moves.length > 0) return undefined;
  const isSettled = report.partitions.every(
    ({ state, leader, replicas }) =>
      state !== 'Moving' &&
      leader !== null &&
      replicas.length === REPLICATION_FACTOR &&
      replicas.every(({ role }) => role === 'Voter'),
  );
  if (!isSettled) return undefined;
  return new Map(
    report.partitions.map(({ partitionId, replicas }) => [
      partitionId,
      replicas.map(({ nodeId }) => nodeId).sort((a, b) => a - b),
    ]),
  );
}

/** The ranges of a space must cover it once. No ranges: the space is not registered. */
function wrongRanges(ranges: readonly RangeDescriptor[]): string | undefined {
  if (ranges.some(({ startKey }, i) => startKey !== (ranges[i - 1]?.endKey ?? null)))
    return 'a gap or an overlap';
  if (ranges.some(({ endKey }, i) => (endKey === null) !== (i === ranges.length - 1))) return 'a wrong end';
  const partitions = new Set(ranges.map(({ partitionId }) => partitionId));
  return partitions.size < ranges.length ? 'a partition with two ranges' : undefined;
}

/** Counts the differences between one report and the next. */
function createHistory(namedKeys: ReadonlySet<string>): {
  counts: RangeCounts;
  add(report: PlacementReport): void;
} {
  const counts = { splits: 0, automaticSplits: 0, merges: 0, replicaMoves: 0 };
  const voters = new Map<number, readonly number[]>();
  let borders = new Set<string>();
  let version = 0;
  return {
    counts,
    add({ mapVersion, ranges, partitions }) {
      if (mapVersion < version) return;
      version = mapVersion;
      const now = new Set(ranges.flatMap(({ startKey }) => startKey ?? []));
      const added = [...now].filter((key) => !borders.has(key));
      counts.splits += added.length;
      counts.automaticSplits += added.filter((key) => !namedKeys.has(key)).length;
      counts.merges += [...borders].filter((key) => !now.has(key)).length;
      borders = now;
      for (const { partitionId, replicas } of partitions.filter(({ state }) => state === 'Active')) {
        const ids = replicas.map(({ nodeId }) => nodeId);
        const before = voters.get(partitionId) ?? ids;
        counts.replicaMoves += ids.filter((id) => !before.includes(id)).length;
        voters.set(partitionId, ids);
      }
    },
  };
}
