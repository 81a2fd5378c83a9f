/** Messages that consensus sends to both actors that own leases: key-values and locks. */

import type { GroupId, LogIndex, Term } from '../machine/units.js';
import type { Batch, Outcome } from '../operations/command.js';
import type { LogEntry, Upkeep } from '../operations/log-entry.js';
import type { PartitionState } from '../partition/partition.js';
import type { Execution } from './execution.js';
import type { LeaderWork, LeaseOwner } from './to-consensus.js';

export type ToLeaseOwner<Owner extends LeaseOwner> =
  | Extract<LeaderWork, { readonly to: Owner }>
  /** This node leads the group in that term, or leads it no longer. */
  | {
      readonly to: Owner;
      readonly type: 'LeadershipChanged';
      readonly group: GroupId;
      readonly term: Term | undefined;
    }
  /** Execute an operation. `confirmed`: this node was seen to lead in that term after the operation came. */
  | {
      readonly to: Owner;
      readonly type: 'Execute';
      readonly execution: Execution;
      readonly term: Term;
      readonly confirmed: boolean;
    }
  /** The time has come to serve or remove waiters for locks. */
  | { readonly to: Owner; readonly type: 'WaitersDue'; readonly group: GroupId }
  /** Propose a batch, without the writes that this leader would refuse. */
  | { readonly to: Owner; readonly type: 'ExecuteBatch'; readonly execution: Execution<Batch> }
  /** An entry was applied, and changed the partition's state from `before` to `after`. */
  | {
      readonly to: Owner;
      readonly type: 'Applied';
      readonly group: GroupId;
      readonly entry: LogEntry;
      readonly before: PartitionState;
      readonly after: PartitionState;
      readonly index: LogIndex;
      readonly outcome: Outcome;
    }
  /** The answer to `ProposeOwn`: where the entry is in the log; undefined when it was refused. */
  | {
      readonly to: Owner;
      readonly type: 'Proposed';
      readonly group: GroupId;
      readonly upkeep: Upkeep;
      readonly index: LogIndex | undefined;
    };
