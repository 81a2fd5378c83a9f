/** The facts about a request, a turn and the cluster that the rules for answers use. */

import type { NodeEvent } from '../../../core/node/host.js';
import type { Operation } from '../../../core/operations/command.js';
import type { Shown } from './end-rules.js';
import type { Raft } from './raft/group-history.js';
import type { RangeRules } from './range-rules.js';
import type { Reference } from './reference.js';

/** A request, and when the node got it. */
export interface SeenRequest {
  readonly requestId: string | undefined;
  readonly operation: Operation;
  readonly atUs: number;
  /** By group: the commit index when the request arrived. */
  readonly floors: readonly (number | undefined)[];
  /** A scan that came while its node did not know its key space as registered. */
  readonly isBeforeRegistration?: boolean;
  answered: boolean;
  /** The applied indexes at which the read began to wait for values from the disk, and was already checked. */
  readonly rested: Set<number>;
  /**
   * Whether the leadership confirmation for this read was checked already. That happens when the read begins to wait for keys
   * from the disk.
   */
  isConfirmed: boolean;
}

/** The turn in which a request is answered. */
export interface Served {
  readonly events: readonly NodeEvent[];
  readonly before: (group: number) => Raft | undefined;
  readonly after: (group: number) => Raft | undefined;
  /** The time of the turn, by the node's monotonic clock. */
  readonly nowMs: number;
}

export interface AnswerContext {
  nowUs(): number;
  readonly partitions: number;
  /** The lowest limit on snapshot holds. */
  readonly maxHolds: number;
  referenceOf(group: number): Reference;
  lastCommitted(group: number): number;
  /** Absent for a cluster without a partition map. */
  readonly ranges?: Pick<RangeRules, 'cluster' | 'spaces' | 'serving' | 'versions'>;
  /** Whether the clocks stay within the drift that leases assume. */
  readonly trustsLeases: boolean;
  /** Whether the disk of the node whose turn it is has little free space, or it knows of a full heap. */
  isDiskLow(): boolean;
  /** The requests that were refused for want of room, as `node/requestId`. That node may refuse their copies too. */
  readonly refusedForSpace: Set<string>;
  /** Called when a leader answers a read from its own state. */
  shown(node: number, group: number, operation: Operation, shown: Shown): void;
  /** Records a coverage point. */
  reach(feature: string): void;
}

/** Whether the operation's data is kept only in the leader's memory. */
export function isEphemeral(operation: Operation): boolean {
  return 'ephemeral' in operation && operation.ephemeral === true;
}
