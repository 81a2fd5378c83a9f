/** What the rules about answers know of a request, a turn and the cluster. */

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
  /** By group: what was committed then. */
  readonly floors: readonly (number | undefined)[];
  answered: boolean;
  /** The places in the group's history at which it was seen to wait for values, rightly. */
  readonly rested: Set<number>;
  /** It was rightly confirmed, and then waited for keys from the disk. */
  isConfirmed: boolean;
}

/** The turn in which something is answered. */
export interface Served {
  readonly events: readonly NodeEvent[];
  readonly before: (group: number) => Raft | undefined;
  readonly after: (group: number) => Raft | undefined;
  /** By the node's own clock. */
  readonly nowMs: number;
}

export interface AnswerContext {
  nowUs(): number;
  readonly partitions: number;
  referenceOf(group: number): Reference;
  lastCommitted(group: number): number;
  /** Absent for a cluster without a partition map. */
  readonly ranges?: Pick<RangeRules, 'cluster' | 'spaces' | 'serving'>;
  /** Whether clocks keep to what leases rest on. */
  readonly trustsLeases: boolean;
  /** Whether the disk of the node whose turn it is has little free space. */
  isDiskLow(): boolean;
  /** A leader answers a read from what it holds itself. */
  shown(node: number, group: number, operation: Operation, shown: Shown): void;
  /** Takes note of what the run comes by. */
  reach(feature: string): void;
}

/** Kept in the leader's memory alone. */
export function isEphemeral(operation: Operation): boolean {
  return 'ephemeral' in operation && operation.ephemeral === true;
}
