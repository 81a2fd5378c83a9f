/**
 * Three real nodes with small heaps get more work than they can hold, while nodes are stopped, killed and emptied. They may refuse
 * anything. But no node may die, nothing acknowledged may be lost, and the cluster must work again afterwards.
 *
 * The run has phases. In each, a few workloads flood the cluster, and all others go on with one client.
 */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { createClient } from '../../../../runtime-node/client/index.js';
import { draw, drawOne, streamOf } from '../../../../sim/world/chance.js';
import { createRealCluster } from '../../../integration/real-cluster.js';
import { inject, pause, untilComplete } from '../inject.js';
import { describeFault, type NemesisFault } from '../plan.js';
import { startClients, type Clients } from './clients.js';
import { createLedger } from './ledger.js';
import { fillBuckets, WORKLOADS } from './workloads.js';

export interface OverloadOptions {
  readonly seed: number;
  /** The floods last at least this long, and until each workload has flooded the cluster. */
  readonly forMs: number;
  /** Gets the logs of the nodes if anything is wrong. */
  readonly keepIn: string;
  /** Only these workloads flood the cluster, one at a time. */
  readonly floods?: readonly string[] | undefined;
  /** Gets a line after each phase. */
  readonly tell?: (line: string) => void;
}

export interface OverloadResult extends Pick<Clients, 'done' | 'refused' | 'unknown'> {
  readonly faults: readonly string[];
  /** The acknowledged facts that were checked. */
  readonly acknowledged: number;
  /** The largest live heap that a node has reported. */
  readonly peakHeapMb: number;
  readonly problems: readonly string[];
}

const NODES = [1, 2, 3];
const HEAP_FLAGS = ['--max-old-space-size=128'];
const PHASE_MS = 12_000;
/** The cluster first works off the runs and timers of the floods. This limit only ends a test that hangs. */
const CALM_WITHIN_MS = 600_000;
const FLOODS_AT_ONCE = 3;
const PHASES_FOR_A_FAULT = 2;
const FLAGS = [
  ...['--system', fileURLToPath(new URL('./system.js', import.meta.url))],
  // Three overloaded nodes and their clients share one computer.
  ...['--set', 'electionTimeoutMs=4000,entityTimeLimitMs=2000'],
  // Without a retention, the indexes of old revisions and of dead keys would fill the heaps, and nearly all writes would be refused.
  ...[
    '--set',
    'persistentRevisionRetentionCount=16,removeDeadEntriesAfterMs=60000,persistentRevisionCleanupMs=60000',
  ],
];

export async function testOverload(options: OverloadOptions): Promise<OverloadResult> {
  const { seed, forMs, keepIn, floods, tell } = options;
  const store = mkdtempSync(join(tmpdir(), 'wavetank-overload-'));
  const nodeFlags = Object.fromEntries(NODES.map((node) => [node, HEAP_FLAGS]));
  const cluster = await createRealCluster(3, 3, [...FLAGS, '--backup-store', store], { nodeFlags });
  const ledger = createLedger();
  const clients = startClients(cluster.endpoints, seed, ledger);
  const problems: string[] = [];
  const faults: string[] = [];
  let peakHeapMb = 0;
  let restedMs = 0;

  async function rest(): Promise<void> {
    const began = performance.now();
    clients.rest();
    await untilComplete(cluster, NODES, CALM_WITHIN_MS);
    restedMs += performance.now() - began;
  }

  async function runPhase(names: readonly string[], fault: NemesisFault | undefined): Promise<void> {
    clients.flood(names);
    await pause(PHASE_MS / 2);
    const heaps = await Promise.all(cluster.endpoints.map(heapMbOf));
    peakHeapMb = Math.max(peakHeapMb, ...heaps);
    tell?.(
      `${names.join(', ')}: heaps of ${heaps.map((mb) => mb || '?').join(', ')} MB${fault ? `; ${describeFault(fault)}` : ''}`,
    );
    if (fault !== undefined) {
      // A folder is emptied only when all members are complete. A flood might prevent that for ever.
      if (fault.type === 'Disk') await rest();
      await inject(cluster, NODES, fault, () => 0);
      faults.push(describeFault(fault));
      clients.flood(names);
    }
    await pause(PHASE_MS / 2);
    const dead = NODES.filter((node) => cluster.pidOf(node) === undefined);
    if (dead.length > 0) throw new Error(`node ${dead.join(' and ')} died under ${names.join(', ')}`);
  }

  try {
    for (const node of NODES) cluster.start(node);
    await untilComplete(cluster, NODES);
    await using client = createClient({ endpoints: cluster.endpoints, timeoutMs: 120_000 });
    await fillBuckets(client, ledger);
    const startedAt = performance.now();
    let phase = 0;
    do {
      for (const names of floods?.map((name) => [name]) ?? phasesOf(seed, phase)) {
        phase += 1;
        await runPhase(names, phase % PHASES_FOR_A_FAULT === 0 ? faultOf(seed, faults.length) : undefined);
      }
    } while (performance.now() - startedAt - restedMs < forMs);
    for (const name of await clients.recover())
      problems.push(`no round of ${name} succeeds after the floods`);
    await clients.stop();
    await untilComplete(cluster, NODES, CALM_WITHIN_MS);
    problems.push(...(await ledger.problems(client)));
  } catch (error) {
    problems.push(String(error));
  }
  const stopped = clients.stop();
  const logs = cluster.logs();
  await cluster.destroy().catch((error: unknown) => problems.push(String(error)));
  await stopped;
  rmSync(store, { recursive: true, force: true });
  problems.push(...clients.problems);
  if (problems.length > 0) {
    mkdirSync(keepIn, { recursive: true });
    writeFileSync(join(keepIn, 'nodes.log'), logs);
    problems.push(`the logs of the nodes are in ${keepIn}`);
  }
  const { done, refused, unknown } = clients;
  return { done, refused, unknown, faults, acknowledged: ledger.size(), peakHeapMb, problems };
}

/** Phases in which each workload floods once. */
function phasesOf(seed: number, first: number): readonly (readonly string[])[] {
  const order = (name: string): number => draw(streamOf(seed, 'floods', name), first);
  const names = Object.keys(WORKLOADS).sort((a, b) => order(a) - order(b));
  return Array.from({ length: Math.ceil(names.length / FLOODS_AT_ONCE) }, (_, i) =>
    names.slice(i * FLOODS_AT_ONCE, (i + 1) * FLOODS_AT_ONCE),
  );
}

/** A short run has each kind. An emptied folder is rare, because the floods must rest before it. */
function faultOf(seed: number, number: number): NemesisFault {
  const node = drawOne(streamOf(seed, 'faults'), NODES, number);
  if (number % 9 === 2) return { type: 'Disk', node, how: 'emptied', downMs: 2_000 };
  return number % 2 === 0 ? { type: 'Kill', nodes: [node], downMs: 8_000 } : { type: 'Restart', node };
}

/** 0 if the node does not answer. */
async function heapMbOf(endpoint: string): Promise<number> {
  const metrics = await fetch(`${endpoint}/metrics`, { signal: AbortSignal.timeout(5_000) })
    .then((answer) => answer.text())
    .catch(() => '');
  return Math.round(Number(/^wavetank_heap_live_bytes (\S+)/m.exec(metrics)?.[1] ?? 0) / 2 ** 20);
}
