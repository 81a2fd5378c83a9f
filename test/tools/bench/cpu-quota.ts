/**
 * Gives each process of a cluster the same share of one core, so that a few cores can stand for many small machines.
 * A process that has used its share is stopped until it has earned more. Linux only: the processor time comes from /proc.
 */

import { existsSync, readFileSync } from 'node:fs';
import type { RealCluster } from '../../integration/real-cluster.js';

const TICK_MS = 10;
/** The most processor time that an idle process can save up. */
const BURST_MS = 30;

export interface CpuQuota extends Disposable {
  /** The share of one core for each node from now on; Infinity for no limit. */
  set(share: number): void;
  /** The processor time of a node so far, over all its restarts. */
  usedMs(node: number): number;
  /** The same cluster, for faults: the quota does not end a pause that is made through this one. */
  readonly cluster: RealCluster;
}

export const canLimitCpu = (): boolean => existsSync('/proc/self/stat');

export function startCpuQuota(cluster: RealCluster): CpuQuota {
  const accounts = cluster.endpoints.map((_, i) => ({
    node: i + 1,
    pid: cluster.pidOf(i + 1),
    /** The time of the current process, and of all processes. */
    usedMs: 0,
    totalMs: 0,
    creditMs: 0,
    isStopped: false,
  }));
  const paused = new Set<number>();
  let share = Infinity;
  let tickedAt = performance.now();

  function tick(): void {
    const elapsedMs = performance.now() - tickedAt;
    tickedAt += elapsedMs;
    for (const account of accounts) {
      const pid = cluster.pidOf(account.node);
      if (pid !== account.pid) Object.assign(account, { pid, usedMs: 0, creditMs: 0, isStopped: false });
      const usedMs = cpuMsOf(cluster, account.node);
      const creditMs = account.creditMs + share * elapsedMs - (usedMs - account.usedMs);
      account.totalMs += usedMs - account.usedMs;
      account.usedMs = usedMs;
      account.creditMs = Math.min(BURST_MS, creditMs);
      const mustStop = creditMs < 0 || paused.has(account.node);
      if (account.isStopped === mustStop) continue;
      account.isStopped = mustStop;
      if (account.isStopped) cluster.pause(account.node);
      else cluster.resume(account.node);
    }
  }

  const timer = setInterval(tick, TICK_MS);
  const release = (): void => {
    clearInterval(timer);
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt);
    for (const { node } of accounts) cluster.resume(node);
  };
  // A stopped process would not handle the signal, and would stay for ever.
  const interrupt = (signal: NodeJS.Signals): void => {
    release();
    process.kill(process.pid, signal);
  };
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt);
  return {
    set: (next) => void (share = next),
    usedMs: (node) => accounts[node - 1]?.totalMs ?? 0,
    cluster: {
      ...cluster,
      pause: (node) => void paused.add(node),
      resume: (node) => void paused.delete(node),
    },
    [Symbol.dispose]: release,
  };
}

/** The processor time of all threads; 0 for a node that does not run. */
export function cpuMsOf(cluster: RealCluster, node: number): number {
  const pid = cluster.pidOf(node);
  if (pid === undefined) return 0;
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return 10 * (Number(fields[11]) + Number(fields[12]));
}
