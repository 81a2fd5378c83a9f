/** Messages to the holds actor of the meta partition, which makes every partition keep the history that snapshot holds protect. */

import type { GroupId } from '../machine/units.js';
import type { ReplyAddress } from './execution.js';
import type { Executed, ForwardResult } from './node-message.js';

export type ToHolds =
  /** The meta partition has applied what was committed. */
  | { readonly to: 'holds'; readonly type: 'MetaSettled' }
  /** A hold was acquired. Its holder is answered when every partition has a floor for it. */
  | {
      readonly to: 'holds';
      readonly type: 'HoldAcquired';
      readonly replyTo: ReplyAddress;
      readonly result: Executed;
    }
  /** The answer of a partition that was sent the floor of this position. */
  | {
      readonly to: 'holds';
      readonly type: 'FloorAnswered';
      readonly group: GroupId;
      readonly position: number;
      readonly result: ForwardResult;
    }
  | { readonly to: 'holds'; readonly type: 'TimerDue' };
