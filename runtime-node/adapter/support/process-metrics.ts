/** The metrics of the process itself. */

import { gauge, type MetricFamily } from './exposition.js';

/** The process metrics, under the names that Prometheus's own libraries use. */
export function processFamilies(): readonly MetricFamily[] {
  const { user, system } = process.cpuUsage();
  const { rss, heapUsed } = process.memoryUsage();
  return [
    {
      name: 'process_cpu_seconds_total',
      help: 'CPU time of this process.',
      type: 'counter',
      samples: [{ value: (user + system) / 1_000_000 }],
    },
    gauge('process_resident_memory_bytes', 'Resident memory of this process.', rss),
    gauge('nodejs_heap_size_used_bytes', 'Used JavaScript heap of the main thread.', heapUsed),
    gauge('process_start_time_seconds', 'When this process started.', performance.timeOrigin / 1_000),
  ];
}
