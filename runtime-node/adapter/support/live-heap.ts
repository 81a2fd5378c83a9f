/** Measures the live objects in the heap of this thread. The used heap says little, because most of it may be garbage. */

import { constants, PerformanceObserver, type NodeGCPerformanceDetail } from 'node:perf_hooks';
import { getHeapSpaceStatistics } from 'node:v8';

import { collectAll } from './garbage-collection.js';

export interface LiveHeap {
  /** The bytes that the last full collection has left. They include the objects that died while it ran. */
  estimate(): number;
  /** Makes the estimate exact, by a full collection that stops the thread. */
  collect(): Promise<void> | void;
}

export function observeLiveHeap(): Pick<LiveHeap, 'estimate'> & { collect(): void; stop(): void } {
  let bytes = oldBytes();
  const observer = new PerformanceObserver((list) => {
    const entries = list.getEntries() as readonly { readonly detail?: NodeGCPerformanceDetail }[];
    if (entries.some(({ detail }) => detail?.kind === constants.NODE_PERFORMANCE_GC_MAJOR))
      bytes = oldBytes();
  });
  observer.observe({ entryTypes: ['gc'] });
  return {
    estimate: () => (bytes = Math.min(bytes, oldBytes())),
    collect() {
      collectAll();
      bytes = oldBytes();
    },
    stop: () => observer.disconnect(),
  };
}

function oldBytes(): number {
  return getHeapSpaceStatistics().reduce(
    (sum, space) => sum + (space.space_name.startsWith('new_') ? 0 : space.space_used_size),
    0,
  );
}
