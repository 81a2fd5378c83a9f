/** Messages to the sequences actor, which hands out the values of sequences on the leader of a partition. */

import type { GroupId, LogIndex } from '../machine/units.js';
import type { Command, Operation, Outcome } from '../operations/command.js';
import type { PartitionState } from '../partition/partition.js';
import type { Execution } from './execution.js';

export type ToSequences =
  /** This node leads the group anew, or leads it no longer. */
  | {
      readonly to: 'sequences';
      readonly type: 'LeadershipChanged';
      readonly group: GroupId;
      readonly isLeading: boolean;
    }
  /** Reserve values. `confirmed`: this node was seen to lead after the request came. */
  | {
      readonly to: 'sequences';
      readonly type: 'Reserve';
      readonly execution: Execution;
      readonly confirmed: boolean;
    }
  /** The answer to `ProposeReservation`: where the command is in the log; undefined when it was refused. */
  | {
      readonly to: 'sequences';
      readonly type: 'Proposed';
      readonly execution: Execution;
      readonly take: NonNullable<Command['take']>;
      readonly index: LogIndex | undefined;
    }
  /** A command on sequences was applied. `isOwn`: it was proposed in the term in which this node leads. */
  | {
      readonly to: 'sequences';
      readonly type: 'Applied';
      readonly group: GroupId;
      readonly operation: Operation;
      readonly before: PartitionState;
      readonly after: PartitionState;
      readonly index: LogIndex;
      readonly isOwn: boolean;
      readonly outcome: Outcome;
    };
