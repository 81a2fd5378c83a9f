/**
 * One run of the nemesis: faults are injected into the processes, disks, clocks and links of a three-node cluster under a mixed
 * load. After every fault each kind of client must make progress. In the end all replicas must be equal, new writes must have the
 * right date, and the clients' histories must satisfy the guarantees of locks, keys, sequences, transactions and listings. A cache that a
 * watch maintains must equal the store.
 *
 * With `ranges` the cluster has five nodes and three replicas of each partition. Ranges split and merge, replicas move, and a
 * sixth node joins.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { drawBelow } from '../../../sim/index.js';
import { streamOf } from '../../../sim/world/chance.js';
import { joinCluster } from '../../integration/join.js';
import { createRealCluster, type RealCluster } from '../../integration/real-cluster.js';
import { createNemesisBackups, type BackupVerdict } from './backups.js';
import { wrongDate } from './dates.js';
import { judge } from './judge.js';
import { HASHED_NAMES, RANGE_NAMES } from './key-names.js';
import type { Condition } from './lasting/conditions.js';
import { endureConditions, type LastingResult } from './lasting/run.js';
import { startMixedLoad, type Histories, type MixedLoad } from './load.js';
import { describeFault, killsIn, faultsOf, type NemesisFault, type InjectedFault } from './plan.js';
import { RANGE_FLAGS, startRangeWork, type RangeCounts, type RangeWork } from './range-work.js';
import { judgeRecording, type RecordingVerdict } from './recording.js';
import { differenceOf } from './replicas.js';
import { pause, inject } from './inject.js';
import { countMoves, threadFlags } from './threads.js';
import { startWatchCache, type WatchCache } from './watch-cache.js';

export interface NemesisOptions {
  readonly seed: number;
  /** The run ends when this number of processes was killed … */
  readonly kills: number;
  /** … and this much time has passed. */
  readonly forMs?: number;
  /** The faults; drawn from the seed unless given. */
  readonly plannedFaults?: Iterable<InjectedFault>;
  /** After the faults, each of these conditions lasts for a while, and the cluster must keep the laws in `lasting/laws.ts`. */
  readonly lasting?: readonly Condition[] | undefined;
  /** Called after every fault. */
  readonly onFault?: (progress: NemesisProgress) => void;
  /** Where the histories are written if anything is wrong. */
  readonly keepIn: string;
  /** The nodes record their inputs, and in the end the recording must replay to their states. */
  readonly record?: { readonly folder: string; readonly seconds: number };
  /** Backups are taken all the time, and in the end the last one is restored to clusters of these sizes. */
  readonly restoreTo?: readonly number[];
  /** The keys are in a range space, and the partitions are on some of the nodes. */
  readonly ranges?: boolean;
  /** The threads of each node; as `serve` chooses unless given. */
  readonly threads?: number | undefined;
}

export interface NemesisProgress {
  readonly kills: number;
  readonly faults: number;
  readonly fault: string;
  readonly operations: number;
}

export interface NemesisResult {
  readonly seed: number;
  readonly kills: number;
  /** How often each kind of fault was injected. */
  readonly faults: Readonly<Record<NemesisFault['type'], number>>;
  readonly keyOperations: number;
  readonly lockOperations: number;
  readonly sequenceOperations: number;
  /** Scripts over several partitions. */
  readonly transfers: number;
  /** The writes, reads and listings of observers. */
  readonly observations: number;
  /** Changes from which a watch built its cache. */
  readonly watchedChanges: number;
  readonly unanswered: number;
  /** The longest time after a fault until each kind of client had made progress. */
  readonly slowestRecoveryMs: number;
  readonly elapsedMs: number;
  /** The result of the replay of the recording; null without one. */
  readonly replayed: RecordingVerdict['verified'];
  /** Null without backups. */
  readonly backups: Omit<BackupVerdict, 'problems'> | null;
  /** Null without ranges. `shareMs`: from the start of the joining node until it had its share; null if it never had. */
  readonly ranges: (RangeCounts & { readonly shareMs: number | null }) | null;
  /** Partitions that were seen to move between threads; null without `threads`. */
  readonly threadMoves: number | null;
  /** What was measured under each lasting condition. */
  readonly lasting: LastingResult['measured'];
  /** Empty when all is well. */
  readonly problems: readonly string[];
  /** Where the histories are, when all is not well. */
  readonly keptIn: string | undefined;
}

const JOINING_NODE = 6;
const JOINS_AFTER_BLOWS = 3;
const SHARE_WITHIN_MS = 120_000;
/** The operations that each kind of client completes between two faults. */
const OPERATIONS_BETWEEN = 25;

export async function runNemesis(options: NemesisOptions): Promise<NemesisResult> {
  const { seed, kills, forMs = 0, onFault, keepIn, record, ranges = false, threads } = options;
  // A node that has joined is added to these and to `endpoints`. From then on it gets faults and requests like the others.
  const nodes = ranges ? [1, 2, 3, 4, 5] : [1, 2, 3];
  const plannedFaults = options.plannedFaults ?? faultsOf(seed, nodes);
  const startedAt = performance.now();
  const flags = record === undefined ? [] : ['--record', record.folder, '--record-age', `${record.seconds}`];
  const backups = options.restoreTo && createNemesisBackups(options.restoreTo);
  flags.push(...(backups?.flags ?? []), ...(ranges ? RANGE_FLAGS : []));
  if (threads !== undefined) flags.push(...threadFlags(threads));
  const cluster = await createRealCluster(nodes.length, ranges ? JOINING_NODE : nodes.length, flags, {
    links: true,
  });
  const endpoints = cluster.endpoints.slice(0, nodes.length);
  const moves = threads === undefined ? undefined : countMoves(cluster);
  const faults = { Kill: 0, Pause: 0, KillBesidePause: 0, Restart: 0, Cut: 0, Clock: 0, Disk: 0 };
  const problems: string[] = [];
  const injected: string[] = [];
  let load: MixedLoad | undefined;
  let cache: WatchCache | undefined;
  let slowestRecoveryMs = 0;
  let recording: RecordingVerdict | undefined;
  let backedUp: BackupVerdict | undefined;
  let killed = 0;
  let rangeWork: RangeWork | undefined;
  let joining: Promise<void> | undefined;
  let shareMs: number | null = null;
  let lasted: LastingResult | undefined;

  async function addNode(work: RangeWork): Promise<void> {
    const joinedAt = performance.now();
    await joinCluster(cluster, JOINING_NODE);
    nodes.push(JOINING_NODE);
    endpoints.push(cluster.endpoints[JOINING_NODE - 1] as string);
    if (await work.untilShare(JOINING_NODE, SHARE_WITHIN_MS))
      shareMs = Math.round(performance.now() - joinedAt);
    else
      problems.push(
        `node ${JOINING_NODE} lacks its share of replicas ${SHARE_WITHIN_MS / 1_000} s after it joined`,
      );
  }

  try {
    for (const node of nodes) cluster.start(node);
    cache = await startWatchCache([...endpoints]);
    load = await startMixedLoad(endpoints, seed, ranges ? RANGE_NAMES : HASHED_NAMES);
    if (ranges) rangeWork = await startRangeWork([...endpoints], seed, load.epoch);
    backups?.start(endpoints);
    for (const next of plannedFaults) {
      if (killed >= kills && performance.now() - startedAt >= forMs) break;
      if (rangeWork !== undefined && injected.length === JOINS_AFTER_BLOWS)
        joining = addNode(rangeWork).catch((error: unknown) => void problems.push(String(error)));
      const recoveryMs = await endure(cluster, nodes, load, next, seed, injected.length);
      slowestRecoveryMs = Math.max(slowestRecoveryMs, recoveryMs);
      await moves?.look(nodes);
      killed += killsIn(next.fault);
      faults[next.fault.type] += 1;
      const fault = describeFault(next.fault);
      injected.push(`${fault}: recovered in ${Math.round(recoveryMs)} ms`);
      onFault?.({ kills: killed, faults: injected.length, fault, operations: load.done() });
    }
    if (options.lasting !== undefined) {
      lasted = await endureConditions(cluster, nodes, load, options.lasting, seed);
      problems.push(...lasted.problems);
    }
    if (moves?.total() === 0) problems.push('no partition has moved between threads');
    await rangeWork?.stop();
    await joining;
    await backups?.stop();
    await load.stop();
    backedUp = await backups?.judge();
    problems.push(...(backedUp?.problems ?? []));
    const difference = await differenceOf(cluster, nodes, rangeWork?.holders);
    if (difference !== undefined) problems.push(difference);
    problems.push(...(await cache.problems()));
    const date = await wrongDate(endpoints);
    if (date !== undefined) problems.push(date);
    if (record !== undefined) {
      const reports = await Promise.all(nodes.map((node) => cluster.status(node)));
      // A kill would lose the last turns.
      await Promise.all(nodes.map((node) => cluster.stop(node)));
      recording = judgeRecording(record.folder, reports);
      problems.push(...recording.problems);
    }
  } catch (error) {
    problems.push(error instanceof Error ? error.message : String(error));
  }
  const histories: Histories = load?.histories() ?? {
    keys: [],
    locks: [],
    sequences: [],
    transfers: [],
    observed: [],
  };
  problems.push(...judge(histories));
  await rangeWork?.close();
  problems.push(...(rangeWork?.problems() ?? []));
  await cache?.close();
  await backups?.close();
  const logs = cluster.logs();
  await cluster.destroy();
  const keptIn =
    problems.length === 0 ? undefined : keep(keepIn, { seed, histories, problems, injected, logs });
  const { keys, locks, sequences, transfers, observed } = histories;
  const all = [...keys, ...locks, ...sequences, ...transfers, ...observed];
  return {
    seed,
    kills: killed,
    faults,
    keyOperations: keys.length,
    lockOperations: locks.length,
    sequenceOperations: sequences.length,
    transfers: transfers.length,
    observations: observed.length,
    watchedChanges: cache?.changes() ?? 0,
    unanswered: all.filter(({ answeredAt }) => answeredAt === undefined).length,
    slowestRecoveryMs: Math.round(slowestRecoveryMs),
    elapsedMs: Math.round(performance.now() - startedAt),
    replayed: recording?.verified ?? null,
    backups: backedUp ?? null,
    ranges: rangeWork === undefined ? null : { ...rangeWork.counts(), shareMs },
    threadMoves: moves?.total() ?? null,
    lasting: lasted?.measured ?? [],
    problems,
    keptIn,
  };
}

/** @returns the time from the end of the fault until every kind of client made progress. */
async function endure(
  cluster: RealCluster,
  nodes: readonly number[],
  load: MixedLoad,
  { restMs, fault }: InjectedFault,
  seed: number,
  number: number,
): Promise<number> {
  load.nextEpoch();
  await pause(restMs);
  const stream = streamOf(seed, 'damage');
  await inject(cluster, nodes, fault, (below, purpose) => drawBelow(stream, below, number, purpose));
  const injectedAt = performance.now();
  await load.progress(OPERATIONS_BETWEEN);
  return performance.now() - injectedAt;
}

interface Kept {
  readonly seed: number;
  readonly histories: Histories;
  readonly problems: readonly string[];
  readonly injected: readonly string[];
  readonly logs: string;
}

function keep(folder: string, { seed, histories, problems, injected, logs }: Kept): string {
  mkdirSync(folder, { recursive: true });
  const files: Readonly<Record<string, string>> = {
    'problems.txt': problems.join('\n\n'),
    'faults.txt': [`seed ${seed}`, ...injected].join('\n'),
    'keys.json': toJson(histories.keys),
    'locks.json': toJson(histories.locks),
    'sequences.json': toJson(histories.sequences),
    'transfers.json': toJson(histories.transfers),
    'observed.json': toJson(histories.observed),
    'nodes.log': logs,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), `${text}\n`);
  return folder;
}

/** An operation a line; values of sequences as strings, for they may be larger than JSON's numbers. */
function toJson(history: readonly object[]): string {
  const lines = history.map((operation) =>
    JSON.stringify(operation, (_, value: unknown) => (typeof value === 'bigint' ? String(value) : value)),
  );
  return `[\n${lines.join(',\n')}\n]`;
}
