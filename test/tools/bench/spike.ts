/**
 * Our client under a spike of load: how many calls succeed, how many failures are known refusals, and whether the earlier rate
 * returns. Each node gets a small share of a core, so that one process can overload the cluster.
 */

import { setTimeout as sleep } from 'node:timers/promises';

import { createClient, isWavetankError, type WavetankClient } from '../../../runtime-node/client/index.js';
import { canLimitCpu, startCpuQuota } from './cpu-quota.js';
import { startRangeCluster } from './range-cluster.js';
import { median, type Section } from './table.js';

const TITLE = 'Overload: puts of our client, at a fixed rate';
const SHARE_OF_A_CORE = 0.2;
const TIMEOUT_MS = 1_000;
const PHASE_MS = 10_000;
const TICK_MS = 10;
const PER_SECOND = [500, 4_000, 8_000, 500];
const VALUE = 'v'.repeat(256);
const LOCKS = ['a/lock', 'b/lock', 'c/lock'];

interface Phase {
  readonly servedMs: number[];
  readonly refusedMs: number[];
  unknown: number;
}

export async function benchSpike(): Promise<Section> {
  if (!canLimitCpu()) return { title: TITLE, columns: [], rows: [], notes: ['This part needs Linux.'] };
  await using cluster = await startRangeCluster(3, {});
  await using client = createClient({ endpoints: cluster.endpoints, timeoutMs: TIMEOUT_MS });
  using quota = startCpuQuota(cluster.processes);
  // The compiler works, and the leaders spread.
  await offer(client, PER_SECOND[1] as number, []);
  const locks = await Promise.all(
    LOCKS.map((name) => cluster.client.locks.acquire(name, { expiresMs: 8_000, autoExtend: true })),
  );
  quota.set(SHARE_OF_A_CORE);
  const calls: Promise<void>[] = [];
  const phases: Phase[] = [];
  for (const perSecond of PER_SECOND) phases.push(await offer(client, perSecond, calls));
  await Promise.all(calls);
  const kept = locks.filter(({ signal }) => !signal.aborted).length;
  await Promise.all(locks.map((lock) => lock.release()));
  const perSecond = (count: number): number => Math.round((1_000 * count) / PHASE_MS);
  return {
    title: TITLE,
    columns: ['offered a second', 'served', 'refused', 'unknown', 'served after ms', 'refused after ms'],
    rows: phases.map(({ servedMs, refusedMs, unknown }) => [
      ...[servedMs.length + refusedMs.length + unknown, servedMs.length, refusedMs.length, unknown].map(
        perSecond,
      ),
      ...[servedMs, refusedMs].map((times) => (times.length === 0 ? '-' : Math.round(median(times)))),
    ]),
    notes: [
      `Each phase lasts ${PHASE_MS / 1_000} s. A node has ${100 * SHARE_OF_A_CORE} % of a core, and the timeout is ${TIMEOUT_MS} ms. Times are medians.`,
      `Another client has kept ${kept} of its ${LOCKS.length} locks.`,
    ],
  };
}

/** Begins the calls of one phase, whatever has become of the earlier ones. They count in the phase in which they began. */
async function offer(client: WavetankClient, perSecond: number, calls: Promise<void>[]): Promise<Phase> {
  const phase: Phase = { servedMs: [], refusedMs: [], unknown: 0 };
  async function put(number: number): Promise<void> {
    const begunAt = performance.now();
    try {
      await client.keys.set(`b${number % 1_009}/k`, VALUE);
      phase.servedMs.push(performance.now() - begunAt);
    } catch (error) {
      if (!isWavetankError(error)) throw error;
      if (error.isOutcomeUnknown) phase.unknown += 1;
      else phase.refusedMs.push(performance.now() - begunAt);
    }
  }
  const startedAt = performance.now();
  for (let begun = 0, elapsedMs = 0; elapsedMs < PHASE_MS; await sleep(TICK_MS)) {
    elapsedMs = Math.min(PHASE_MS, performance.now() - startedAt);
    while (begun < (elapsedMs * perSecond) / 1_000) calls.push(put((begun += 1)));
  }
  return phase;
}
