/** Messages to the entities actor, which runs the handlers of user-defined entities in the partitions that this node leads. */

import type { GroupId, Term } from '../machine/units.js';
import type { AskerAnswer } from './asking.js';
import type { EntityAddress, Execution } from './execution.js';
import type { ForwardResult } from './node-message.js';
import type { SearchGoesOn } from './to-consensus.js';

export type ToEntities =
  | Extract<SearchGoesOn, { readonly to: 'entities' }>
  /** This node leads the group in that term, or leads it no longer. */
  | {
      readonly to: 'entities';
      readonly type: 'LeadershipChanged';
      readonly group: GroupId;
      readonly term: Term | undefined;
    }
  /** A message to an entity. */
  | { readonly to: 'entities'; readonly type: 'Execute'; readonly execution: Execution }
  /** The result of a read or a write of an entity's key. */
  | {
      readonly to: 'entities';
      readonly type: 'Answer';
      readonly group: GroupId;
      readonly address: EntityAddress;
      readonly result: ForwardResult;
    }
  /** The answer to a message that was delivered from an entity's outbox. */
  | ({ readonly to: 'entities'; readonly type: 'Answered' } & AskerAnswer)
  /** From the actor to itself: run the handlers of all messages that have come by now. */
  | { readonly to: 'entities'; readonly type: 'Run' }
  | { readonly to: 'entities'; readonly type: 'TimerDue' };
