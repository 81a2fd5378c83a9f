/** The types of the machine host, which drives the store's state machine in Node.js, and of the services attached to it. */

import type { LackingCode } from '../../core/actors/entities/lacking.js';
import type { NodeAnswer, NodeRequest } from '../../core/messages/admin.js';
import type { NodeState } from '../../core/node/state.js';
import type { HeapStatus } from '../adapter/host/heap-watch.js';
import type { Host } from '../adapter/host/host.js';
import type { ScrubStatus } from '../adapter/storage/scrubber.js';
import type { MetricFamily } from '../adapter/support/exposition.js';

export interface WorkCounts {
  turns: number;
  syncs: number;
  frames: number;
}

export interface DamageStatus extends ScrubStatus {
  /** The partitions whose replica on this node has lost its state, or has a record that could not be read. */
  readonly damagedPartitions: readonly number[];
}

export interface HostedEffects {
  /**
   * Stops starting attempts of effects. Resolves when the running attempts have ended and their results are committed, or after a
   * timeout.
   */
  readonly finish: () => Promise<void>;
  /** The effects that were called on this node, and that its code lacks. */
  readonly lacking: () => readonly LackingCode[];
  /** The number of the host's open requests that report outcomes of attempts. */
  readonly reporting: () => number;
  /** The number of restarts of effect processes. */
  readonly restarts: () => number;
}

export interface NodeHost extends Host<NodeState, NodeRequest, NodeAnswer> {
  readonly work: Readonly<WorkCounts>;
  /** The metric with the durations of the stages of a write, such as the disk sync and the replication. */
  readonly stages: () => MetricFamily;
  readonly effects: HostedEffects;
  /** The entity types that this node has code for. */
  readonly types: readonly { readonly name: string }[];
  /** Returns the known damage in the data folder. Undefined for a storage in memory. */
  readonly damage?: (() => DamageStatus) | undefined;
  /** Undefined for a simulated node. */
  readonly heap?: (() => HeapStatus) | undefined;
}
