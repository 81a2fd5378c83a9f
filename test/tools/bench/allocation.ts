/** How many bytes this thread allocates on V8's heap. The contents of buffers are not included. */

import { GCProfiler, getHeapStatistics } from 'node:v8';

/** Returns a function that gives the bytes since this call. */
export function countAllocation(): () => number {
  const profiler = new GCProfiler();
  const usedAtFirst = getHeapStatistics().used_heap_size;
  let collected = 0;
  profiler.start();
  return () => {
    const used = getHeapStatistics().used_heap_size;
    for (const { beforeGC, afterGC } of profiler.stop().statistics)
      collected += beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize;
    profiler.start();
    return collected + used - usedAtFirst;
  };
}
