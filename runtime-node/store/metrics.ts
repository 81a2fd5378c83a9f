/** Assembles all Prometheus metrics of a node, for `GET /metrics`. */

import { counter, gauge, renderMetrics, type MetricFamily } from '../adapter/support/exposition.js';
import { processFamilies } from '../adapter/support/process-metrics.js';
import { heapFamilies, type HeapStatus } from '../adapter/host/heap-watch.js';
import { healthFamilies, type HealthReport } from '../adapter/host/node-health.js';
import type { DamageStatus, NodeHost } from './node-host.js';
import {
  diskFamilies,
  readyFamily,
  stallFamilies,
  type DiskReading,
  type Stall,
} from '../adapter/host/common-metrics.js';
import { entityFamilies } from './observe/entity-metrics.js';
import { lackingOn } from './observe/lacking-code.js';
import { nodeFamilies, type NodeReadings } from './observe/node-metrics.js';
import type { RequestMetrics } from './observe/request-metrics.js';
import { rangeFamilies } from './ranges/metrics.js';
import type { RangeService } from './ranges/service.js';
import { upgradeFamilies } from '../adapter/upgrades/reporting.js';
import { clusterVersionOf } from './upgrades/node-upgrade.js';

export interface Readings {
  readonly requests: RequestMetrics;
  /** The readings from the node's state; undefined until its state machine runs. */
  readonly node: NodeReadings | undefined;
  readonly host?: Pick<NodeHost, 'state' | 'stages' | 'effects' | 'types'> | undefined;
  readonly ranges?: RangeService;
  /** The metrics of the worker threads; absent on a node with one thread. */
  readonly threads?: readonly MetricFamily[] | undefined;
  /** Whether the node accepts requests. `/v1/cluster/health` reports the same value. */
  readonly isReady: boolean;
  /** The free space of the disk; undefined if it is unknown, or if the node keeps its data only in memory. */
  readonly disk?: DiskReading | undefined;
  readonly stall?: Stall | undefined;
  readonly damage?: DamageStatus | undefined;
  readonly heap?: HeapStatus | undefined;
  readonly health?: HealthReport | undefined;
}

export function metricsPage({
  requests,
  node,
  host,
  ranges,
  threads = [],
  isReady,
  disk,
  stall,
  damage,
  heap,
  health,
}: Readings): string {
  return renderMetrics([
    readyFamily(isReady),
    ...requests.families(),
    ...(node === undefined
      ? []
      : [
          ...nodeFamilies(node),
          ...entityFamilies(node.state),
          ...upgradeFamilies(clusterVersionOf(node.state)),
        ]),
    ...(host === undefined ? [] : [host.stages(), ...codeFamilies(host)]),
    ...(node && ranges ? rangeFamilies(node.state, ranges) : []),
    ...(disk === undefined ? [] : diskFamilies(disk, node?.state.isDiskLow === true)),
    ...(stall === undefined ? [] : stallFamilies(stall)),
    ...(damage === undefined ? [] : damageFamilies(damage)),
    ...(heap === undefined ? [] : heapFamilies(heap)),
    ...(health === undefined ? [] : healthFamilies(health)),
    ...threads,
    ...processFamilies(),
  ]);
}

function codeFamilies(host: Pick<NodeHost, 'state' | 'effects' | 'types'>): readonly MetricFamily[] {
  return [
    gauge(
      'wavetank_code_lacking',
      'Stored types of entities, versions and effects that this node has met, and has no code for.',
      lackingOn(host).length,
    ),
    counter(
      'wavetank_effect_process_restarts_total',
      'Processes of effects that have crashed, or were killed for a loop or their memory.',
      host.effects.restarts(),
    ),
  ];
}

function damageFamilies(damage: DamageStatus): readonly MetricFamily[] {
  return [
    gauge(
      'wavetank_damaged_files',
      'Files of the data folder that are known to be damaged.',
      damage.damagedFiles.length,
    ),
    gauge(
      'wavetank_damaged_records',
      'Stored records that cannot be read, and wait for their repair.',
      damage.damagedRecords,
    ),
    gauge(
      'wavetank_damaged_partitions',
      'Partitions whose replica on this node waits for a repair.',
      damage.damagedPartitions.length,
    ),
    counter(
      'wavetank_damage_repairs_total',
      'Damaged files and records that were repaired, replaced or removed.',
      damage.repaired,
    ),
    counter(
      'wavetank_scrub_bytes_total',
      'Bytes that the background check of the data folder has read.',
      damage.checkedBytes,
    ),
    counter(
      'wavetank_scrub_passes_total',
      'Background checks that have reached the end of the data folder.',
      damage.passes,
    ),
  ];
}
