/** What only the host of a real node knows. It is in the node's state, so that a recording replays. */

import type { ClusterVersion } from '../versions/cluster-version.js';
import type { HostReport } from './protocol.js';

export interface HostFacts {
  /**
   * The version of the data folder (`runtime-node/machines/upgrade.ts`). A node may send and store the formats of this version:
   * every node that takes its messages has finalized too. Nodes finalize at different moments, so an entry must say by itself how it
   * is applied.
   */
  readonly clusterVersion: ClusterVersion;
  readonly heap: Heap;
}

export interface Heap {
  readonly limitBytes: number;
  /** The size that the state had when the heap became full. Absent while the heap has room. */
  readonly fullAtBytes?: number;
}

export function withReport(facts: HostFacts, report: HostReport, stateBytes: number): HostFacts {
  const { limitBytes, fullAtBytes } = facts.heap;
  const { clusterVersion = facts.clusterVersion, isHeapFull = fullAtBytes !== undefined } = report;
  return {
    clusterVersion,
    heap: { limitBytes, ...(isHeapFull && { fullAtBytes: fullAtBytes ?? stateBytes }) },
  };
}
