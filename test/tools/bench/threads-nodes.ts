/** Processes of `wavetank serve` for the threads benchmark, and one window of load on them. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

import { partitionOfKey } from '../../../core/keys/partition-of-key.js';
import type { RoutingMap } from '../../../runtime-node/store/service/routing.js';
import { startFlags } from '../../../runtime-node/cli/cluster/engine.js';
import { freePorts } from '../../support/free-ports.js';
import { combine, NO_USAGE, totalOf, watchUsage, type Reading, type Usage } from './threads-cpu.js';
import { startLoad, type Load, type Target } from './threads-load.js';
import { ALL_KEYS } from './threads-requests.js';
import { untilReady } from './three-processes.js';

export const PARTITIONS = 16;

export interface Nodes {
  readonly ports: readonly number[];
  readonly pids: readonly number[];
  /** The usage of all of them together. */
  usage(): Reading;
  /** For each partition of the first node the thread that has it. */
  threadsOfPartitions(): Promise<readonly number[]>;
  stop(): Promise<void>;
}

export interface Window {
  readonly perSecond: number;
  /** For each request. */
  readonly cost: Usage;
  /** The share of one core that the load generator took. */
  readonly generatorCores: number;
  readonly longestMs: number;
  /** Partitions of the first node that were on workers at the end. */
  readonly onWorkers: number;
}

/** How long a load runs before its first window, and before each later one: for the compilers, and for the balancer. */
const LEADS_MS = [3_000, 600] as const;
const MAIN = fileURLToPath(new URL('../../../runtime-node/cli/main.js', import.meta.url));

/** With the flags for Node that `wavetank up` gives to its nodes. */
export async function startNodes(
  count: number,
  args: readonly string[],
  nodeFlags: readonly string[] = [],
): Promise<Nodes> {
  const folder = mkdtempSync(join(tmpdir(), 'wavetank-bench-'));
  const free = await freePorts(2 * count);
  const ports = free.slice(0, count);
  const peers = ports.map((_, i) => `${i + 1}=127.0.0.1:${free[count + i]}`).join(',');
  const children = ports.map((port, i) => {
    const own = ['--id', String(i + 1), '--client', `127.0.0.1:${port}`, '--data', join(folder, String(i))];
    const shared = ['--peers', peers, '--partitions', String(PARTITIONS), '--log-level', 'error', ...args];
    return spawn(process.execPath, [...startFlags(), ...nodeFlags, MAIN, 'serve', ...own, ...shared], {
      stdio: ['ignore', 'ignore', 'inherit'],
    });
  });
  const exits = children.map((child) => once(child, 'exit'));
  const pids = children.map(({ pid }) => pid as number);
  const usages = pids.map(watchUsage);
  const nodes: Nodes = {
    ports,
    pids,
    usage() {
      const readings = usages.map((read) => read());
      return () => readings.reduce((sum, reading) => combine(sum, reading(), (a, b) => a + b), NO_USAGE);
    },
    async threadsOfPartitions() {
      const answer = await fetch(`http://127.0.0.1:${ports[0]}/v1/status`);
      const { groups } = (await answer.json()) as { groups: { group: number; thread?: number }[] };
      return groups.filter(({ group }) => group > 0).map(({ thread }) => thread ?? 0);
    },
    async stop() {
      for (const child of children) child.kill('SIGINT');
      await Promise.all(exits);
      rmSync(folder, { recursive: true, force: true });
    },
  };
  try {
    await untilReady(ports, hasAllLeaders);
  } catch (error) {
    await nodes.stop();
    throw error;
  }
  return nodes;
}

async function leadersAt(port: number): Promise<RoutingMap['leaders']> {
  const answer = await fetch(`http://127.0.0.1:${port}/v1/cluster/routing`);
  return ((await answer.json()) as RoutingMap).leaders;
}

function hasAllLeaders(port: number): Promise<boolean> {
  return leadersAt(port).then(
    (leaders) => leaders.every(({ endpoint }) => endpoint !== ''),
    () => false,
  );
}

/** Each key goes to its leader, as with Wavetank's own client. */
export async function targetsOf({ ports }: Nodes): Promise<readonly Target[]> {
  await untilReady(ports, hasAllLeaders);
  const leaders = await leadersAt(ports[0] as number);
  const leaderOf = (key: string): string => leaders[partitionOfKey(key, PARTITIONS) - 1]?.endpoint ?? '';
  return ports
    .map((port) => ({ port, keys: ALL_KEYS.filter((key) => leaderOf(key).endsWith(`:${port}`)) }))
    .filter(({ keys }) => keys.length > 0);
}

/** Starts one set of nodes for each list of arguments, writes every key, and gives the compilers time. */
export async function withNodes<Result>(
  count: number,
  variants: readonly (readonly string[])[],
  use: (all: readonly Nodes[]) => Promise<Result>,
): Promise<Result> {
  const all: Nodes[] = [];
  try {
    for (const args of variants) all.push(await startNodes(count, args));
    for (const nodes of all) await fill(nodes);
    return await use(all);
  } finally {
    await Promise.all(all.map((nodes) => nodes.stop()));
  }
}

async function fill(nodes: Nodes): Promise<void> {
  const running = startLoad(await targetsOf(nodes), {
    protocol: 'frames',
    operation: 'put',
    outstanding: 512,
  });
  const deadline = performance.now() + 60_000;
  while (running.answered() < 6 * ALL_KEYS.length && performance.now() < deadline) await sleep(50);
  await running.stop();
  await untilCalm(nodes);
}

/** The windows of each set of nodes. They take turns. */
export async function runRounds(
  all: readonly Nodes[],
  load: Load,
  rounds: number,
  measuredMs: number,
  [firstLeadMs, leadMs]: readonly [number, number] = LEADS_MS,
): Promise<readonly (readonly Window[])[]> {
  const turns = all.map((nodes) => ({ nodes, windows: [] as Window[] }));
  for (let round = 0; round < rounds; round += 1)
    for (const { nodes, windows } of turns) {
      // An idle node would take its partitions back from the workers. The nodes of a cluster would hold elections after a pause.
      const paused = all.filter(
        (other) => other !== nodes && other.pids.length === 1 && load.outstanding > 1,
      );
      signal(paused, 'SIGSTOP');
      try {
        windows.push(await runWindow(nodes, load, round === 0 ? firstLeadMs : leadMs, measuredMs));
      } finally {
        signal(paused, 'SIGCONT');
      }
    }
  return turns.map(({ windows }) => windows);
}

function signal(all: readonly Nodes[], name: NodeJS.Signals): void {
  for (const pid of all.flatMap(({ pids }) => pids)) process.kill(pid, name);
}

/** The one with the median rate. */
export function medianOf(windows: readonly Window[] = []): Window {
  return windows.toSorted((a, b) => a.perSecond - b.perSecond)[windows.length >>> 1] as Window;
}

export async function partitionsOnWorkers(nodes: Nodes): Promise<number> {
  return (await nodes.threadsOfPartitions()).filter((thread) => thread > 0).length;
}

/** Measures `measuredMs` of a load that has run for `leadMs`, and returns when the nodes have finished their background work. */
export async function runWindow(
  nodes: Nodes,
  load: Load,
  leadMs: number,
  measuredMs: number,
): Promise<Window> {
  const running = startLoad(await targetsOf(nodes), load);
  const look = (): readonly [Reading, number, number, number] => {
    const { user, system } = process.cpuUsage();
    return [nodes.usage(), running.answered(), performance.now(), (user + system) / 1_000];
  };
  await sleep(leadMs);
  running.takeLongestMs();
  const [usedBefore, answeredBefore, startedAt, ownBefore] = look();
  await sleep(measuredMs);
  const [used, answered, endedAt, own] = look();
  const longestMs = running.takeLongestMs();
  const onWorkers = await partitionsOnWorkers(nodes);
  await running.stop();
  await untilCalm(nodes);
  const requests = answered - answeredBefore;
  return {
    perSecond: (1_000 * requests) / (endedAt - startedAt),
    cost: combine(used(), usedBefore(), (after, before) => (after - before) / requests),
    generatorCores: (own - ownBefore) / (endedAt - startedAt),
    longestMs,
    onWorkers,
  };
}

/** So that these nodes take nothing from the window of the others. */
async function untilCalm(nodes: Nodes): Promise<void> {
  for (let i = 0; i < 5; i += 1) {
    const before = totalOf(nodes.usage()());
    await sleep(100);
    if (totalOf(nodes.usage()()) - before <= 10_000 * nodes.ports.length) return;
  }
}
