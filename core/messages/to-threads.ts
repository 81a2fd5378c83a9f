/** Messages to the part of a node that connects its threads (`node/threads/`). */

import type { GroupId } from '../machine/units.js';
import type { ForwardResult } from './node-message.js';

export type ToThreads =
  /** The result of a request that a worker thread has taken directly. */
  | {
      readonly to: 'threads';
      readonly type: 'DirectAnswer';
      readonly thread: number;
      readonly token: number;
      readonly group: GroupId;
      readonly result: ForwardResult;
    }
  /** Move a group to this thread, if that is possible now. */
  | { readonly to: 'threads'; readonly type: 'Move'; readonly group: GroupId; readonly thread: number };
