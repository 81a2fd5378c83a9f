/** The memory limit of this process. */

import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';

import { oldGenerationLimit } from './heap-size.js';

/** The young generation of a node. A larger one gives no room for data. */
const YOUNG_BYTES = 48 << 20;
/** The part of a container that the heap may take. The rest is for code, buffers and LevelDB. */
const HEAP_PART_OF_CONTAINER = 0.75;
const CGROUP_V1 = '/sys/fs/cgroup/memory';

/** The lowest of the given limit, that of the container, and that of Node's heap. */
export function memoryLimit(givenBytes: number = Infinity): number {
  return Math.min(givenBytes, containerLimit(), wholeHeap());
}

/** The bytes of both generations of Node's heap. */
export function wholeHeap(): number {
  return Math.min(getHeapStatistics().heap_size_limit, oldGenerationLimit() + YOUNG_BYTES);
}

/** The bytes of long-lived objects at which the process ends: by V8, or by the kernel if the heap is too large for its container. */
export function heapLimit(): number {
  return Math.min(oldGenerationLimit(), Math.floor(HEAP_PART_OF_CONTAINER * containerLimit()));
}

/** The memory of the container, or else of the computer. */
export function physicalMemory(): number {
  return Math.min(containerLimit(), totalmem());
}

/**
 * The memory that the container may use. Under cgroup v1, Node gives the soft limit if that is lower. But the soft limit is only a
 * reservation, so the hard one counts.
 *
 * @param read gives the text of a file, or an empty one.
 */
export function containerLimit(read: (path: string) => string = textOf): number {
  // It is 0 or undefined outside a container.
  const given = process.constrainedMemory() || Infinity;
  const group = /^\d+:(?:[^:]*,)?memory(?:,[^:]*)?:(.*)$/m.exec(read('/proc/self/cgroup'))?.[1];
  // A container mostly sees its own group at the root.
  for (const folder of group === undefined ? [] : [CGROUP_V1 + group, CGROUP_V1]) {
    const hard = Number(read(`${folder}/memory.limit_in_bytes`));
    if (hard > given && Number(read(`${folder}/memory.soft_limit_in_bytes`)) === given) return hard;
    if (hard > 0) break;
  }
  return given;
}

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

/** With less than a gigabyte a node saves memory wherever it can, at the cost of speed. */
export function isLittleMemory(limitBytes: number): boolean {
  return limitBytes < 1e9;
}
