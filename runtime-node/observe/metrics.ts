/** All that a node tells Prometheus, at `GET /metrics`. */

import { rangeFamilies } from '../ranges/metrics.js';
import type { RangeService } from '../ranges/service.js';
import type { DiskSpace } from '../storage/disk-space.js';
import { upgradeFamilies } from '../upgrades/metrics.js';
import { nodeFamilies, processFamilies, type NodeReadings } from './node-metrics.js';
import { entityFamilies } from './entity-metrics.js';
import { gauge, renderMetrics, type MetricFamily } from './exposition.js';
import type { RequestMetrics } from './request-metrics.js';

export interface Readings {
  readonly requests: RequestMetrics;
  /** Undefined before the machine runs. */
  readonly node: NodeReadings | undefined;
  readonly ranges?: RangeService;
  /** Absent on a node with one thread. */
  readonly threads?: readonly MetricFamily[] | undefined;
  /** Whether the node takes requests, as `/v1/cluster/health` says it too. */
  readonly isReady: boolean;
  /** Undefined where it is not known, or nothing is kept on a disk. */
  readonly disk?: DiskSpace | undefined;
}

export function metricsPage({ requests, node, ranges, threads = [], isReady, disk }: Readings): string {
  return renderMetrics([
    gauge('wavetank_ready', 'Whether this node takes requests.', isReady ? 1 : 0),
    ...requests.families(),
    ...(node === undefined
      ? []
      : [...nodeFamilies(node), ...entityFamilies(node.state), ...upgradeFamilies(node.state)]),
    ...(node && ranges ? rangeFamilies(node.state, ranges) : []),
    ...(disk === undefined ? [] : diskFamilies(disk, node?.state.isDiskLow === true)),
    ...threads,
    ...processFamilies(),
  ]);
}

function diskFamilies({ freeBytes, totalBytes }: DiskSpace, isLow: boolean): readonly MetricFamily[] {
  return [
    gauge('wavetank_disk_free_bytes', 'Room that the disk of the data folder has left.', freeBytes),
    gauge('wavetank_disk_size_bytes', 'The size of that disk.', totalBytes),
    gauge(
      'wavetank_disk_low',
      'Whether new writes are refused because the disk has too little room.',
      isLow ? 1 : 0,
    ),
  ];
}
