/**
 * Reports the load of the main thread and of the CPU cores to the node's state machine. It measures only while placement keeps
 * all leaders on one node.
 */

import { readFileSync } from 'node:fs';
import { cpus } from 'node:os';

import { hostRequest } from '../../../core/messages/admin.js';
import type { CpuLoad } from '../../../core/placement/gathering.js';
import { onTick } from '../../adapter/support/tick.js';
import type { NodeHost } from '../node-host.js';

/** Cumulative CPU times in milliseconds. Only the difference between two readings has a meaning. */
export interface CpuTimes {
  readonly atMs: number;
  readonly busyMs: number;
  /** The number of cores on which this process may run. `idleMs` is the sum of their idle times. */
  readonly cores: number;
  readonly idleMs: number;
  /** For a container with a CPU limit: the limit in cores, and the CPU time that its processes have used. */
  readonly quota: { readonly cores: number; readonly usedMs: number } | undefined;
}

/** @returns a function that stops the measurements. */
export function watchCpu(host: Pick<NodeHost, 'request' | 'state'>, intervalMs: number): () => void {
  let before: CpuTimes | undefined;
  return onTick(() => {
    const now = host.state().placement?.leaders === undefined ? undefined : readCpuTimes();
    if (before !== undefined && now !== undefined) {
      // The request is rejected only when the node stops, so the error is ignored.
      host.request(hostRequest({ type: 'ReportCpu', cpu: loadBetween(before, now) })).catch(() => undefined);
    }
    before = now;
  }, intervalMs);
}

export function loadBetween(before: CpuTimes, now: CpuTimes): CpuLoad {
  const ms = Math.max(1, now.atMs - before.atMs);
  const percent = (cores: number): number => Math.max(0, Math.round(100 * cores));
  const cores = Math.min(now.cores, now.quota?.cores ?? Infinity);
  const leftOfQuota =
    now.quota && before.quota ? now.quota.cores - (now.quota.usedMs - before.quota.usedMs) / ms : Infinity;
  return {
    busyPercent: percent((now.busyMs - before.busyMs) / ms),
    availablePercent: percent(cores),
    idlePercent: percent(Math.min((now.idleMs - before.idleMs) / ms, leftOfQuota, cores)),
  };
}

function readCpuTimes(): CpuTimes {
  const mask = /^Cpus_allowed:\s*([\da-f,]+)/m.exec(textOf('/proc/self/status'))?.[1];
  const allowed = mask === undefined ? -1n : BigInt(`0x0${mask.replaceAll(',', '')}`);
  const cores = cpus().filter((_, core) => ((allowed >> BigInt(core)) & 1n) === 1n);
  const [quota = NaN, period = NaN] = textOf('/sys/fs/cgroup/cpu.max').split(' ').map(Number);
  const usedUs = Number(/^usage_usec (\d+)/m.exec(textOf('/sys/fs/cgroup/cpu.stat'))?.[1]);
  return {
    atMs: performance.now(),
    busyMs: performance.eventLoopUtilization().active,
    cores: cores.length,
    idleMs: cores.reduce((sum, { times }) => sum + times.idle, 0),
    quota:
      quota > 0 && period > 0 && usedUs >= 0 ? { cores: quota / period, usedMs: usedUs / 1_000 } : undefined,
  };
}

/** Reads a file. Returns an empty string on a system that has no such file. */
function textOf(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}
