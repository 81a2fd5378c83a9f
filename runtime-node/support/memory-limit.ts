/** The memory limit of this process. */

import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';

import { oldGenerationLimit } from './heap-size.js';

/** The young generation of a node. A larger one gives no room for data. */
const YOUNG_BYTES = 48 << 20;
/** The part of a container that the heap may take. The rest is for code, buffers and LevelDB. */
const HEAP_PART_OF_CONTAINER = 0.75;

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

function containerLimit(): number {
  // It is 0 or undefined outside a container.
  return process.constrainedMemory() || Infinity;
}

/** With less than a gigabyte a node saves memory wherever it can, at the cost of speed. */
export function isLittleMemory(limitBytes: number): boolean {
  return limitBytes < 1e9;
}
