/** What only the host of a node knows. It is in the node's state, so that a recording replays. */

import type { ClusterVersion } from '../versions/cluster-version.js';
import type { HostReport } from './protocol.js';
import { bytesOfState, type Replica } from './replica.js';

export interface HostFacts {
  /**
   * The version of the data folder (`runtime-node/service/machines/upgrade.ts`). A node may send and store the formats of this version:
   * every node that takes its messages has finalized too. Nodes finalize at different moments, so an entry must say by itself how it
   * is applied.
   */
  readonly clusterVersion: ClusterVersion;
  readonly heap: Heap;
  /** The size that the state had when the disk became almost full. Absent while the disk has room. */
  readonly diskFullAtBytes?: number;
  /** The user's code is not stopped before this time, however short the election timeout is. */
  readonly leastLimitMs: number;
  /** The process has no idle time. */
  readonly isOverloaded?: boolean;
}

export interface Heap {
  readonly limitBytes: number;
  /** The size that the state had when the heap became full. Absent while the heap has room. */
  readonly fullAtBytes?: number;
  /** The size that the kept replies had then. */
  readonly replyBytes?: number;
}

export function withReport(facts: HostFacts, report: HostReport, replica: Replica | undefined): HostFacts {
  const stateBytes = replica === undefined ? 0 : bytesOfState(replica);
  const { limitBytes, fullAtBytes, replyBytes = replica?.sessions.table.bytes ?? 0 } = facts.heap;
  const { clusterVersion = facts.clusterVersion, isHeapFull = fullAtBytes !== undefined } = report;
  const { diskFullAtBytes, ...others } = facts;
  const { isDiskLow = diskFullAtBytes !== undefined } = report;
  return {
    ...others,
    ...(isDiskLow && { diskFullAtBytes: diskFullAtBytes ?? stateBytes }),
    clusterVersion,
    ...(report.isOverloaded !== undefined && { isOverloaded: report.isOverloaded }),
    heap: { limitBytes, ...(isHeapFull && { fullAtBytes: fullAtBytes ?? stateBytes, replyBytes }) },
  };
}
