/**
 * When the heap of this thread is about to overflow. A user's machine may run for ever with most of its heap in use, so by default it
 * refuses only here. The limit is that of V8: the part of a container that a heap can fill is only a guess.
 */

import { getHeapStatistics } from 'node:v8';

import { knownOldGeneration } from '../support/heap-size.js';

export interface Overflow {
  /** The live bytes from which the process is about to end. */
  readonly nearBytes: number;
  /** An upper bound of the live bytes that never lags. It includes garbage and the young generation. */
  usedBytes(): number;
}

/** The margin has room for a large request, and a part of the heap for what arrives between two collections. */
const REQUEST_MARGIN = 5 << 20;
const MARGIN_PART = 1 / 40;
/** With more room than this, V8 collects a large heap by itself, and without the long pause of a forced collection. */
const LARGEST_MARGIN = 32 << 20;

export function ownOverflow(): Overflow {
  const limitBytes = knownOldGeneration() ?? getHeapStatistics().heap_size_limit;
  return {
    nearBytes: limitBytes - Math.min(REQUEST_MARGIN + MARGIN_PART * limitBytes, LARGEST_MARGIN),
    usedBytes: () => getHeapStatistics().used_heap_size,
  };
}
