/** How many threads a node uses, and how it spreads its partitions over them. */

import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';

import { physicalMemory } from '../../adapter/support/memory-limit.js';

import { MAX_THREADS } from '../../../core/messages/thread-post.js';

/**
 * `load` moves partitions by the measured load. `workers` moves every active partition off the main thread. `random` moves a
 * partition ten times a second, for tests.
 */
export const BALANCINGS = ['load', 'workers', 'random'] as const;
/** How a node spreads its partitions over its threads. */
export type Balancing = (typeof BALANCINGS)[number];

/** How many threads a node has, and how its partitions are spread over them. */
export interface ThreadOptions {
  /** The number of threads, including the main thread. */
  readonly count: number;
  /** `load` by default. */
  readonly balancing?: Balancing | undefined;
}

/** The memory of a busy thread: its own code, young generation and garbage. */
const BYTES_OF_A_THREAD = 512e6;

export interface MachineSize {
  readonly cores: number;
  readonly memoryBytes: number;
}

/**
 * The default number of threads. One core is left free for the kernel's network work and for LevelDB's compaction. @param nodes
 * how many nodes share the computer.
 */
export function defaultThreads({ cores, memoryBytes }: MachineSize, nodes = 1): number {
  const most = Math.min((cores - 1) / nodes, memoryBytes / nodes / BYTES_OF_A_THREAD, MAX_THREADS);
  return Math.max(1, Math.floor(most));
}

/** The cores and memory that this process may use. */
export function machineSize(memoryBytes = Infinity): MachineSize {
  return {
    cores: Math.min(availableParallelism(), coresOfQuota(readQuota())),
    memoryBytes: Math.min(memoryBytes, physicalMemory()),
  };
}

/** Reads the container's CPU limit. It is needed because Node 20 counts all cores of the host, even in a container with a limit. */
function readQuota(): string {
  try {
    return readFileSync('/sys/fs/cgroup/cpu.max', 'utf8');
  } catch {
    return '';
  }
}

/** @param text the content of the cgroup file `cpu.max`: the CPU time allowed in each period (or `max`), and the length of that period. */
export function coresOfQuota(text: string): number {
  const [quota = NaN, period = NaN] = text.trim().split(' ').map(Number);
  return quota > 0 && period > 0 ? Math.ceil(quota / period) : Infinity;
}
