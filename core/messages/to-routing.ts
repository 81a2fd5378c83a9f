/** Messages to the routing actor, which finds the leaders of partitions that this node does not host. */

import type { GroupId, NodeId } from '../machine/units.js';
import type { RouteAnswer, RouteAsk } from './placement-messages.js';
import type { ToCoordinator } from './to-coordinator.js';
import type { ToScripts } from './to-scripts.js';

export type ToRouting =
  /** Find the leader of the group, and keep it up to date for a while. The gateway gets `LeaderLearnt`. */
  | { readonly to: 'routing'; readonly type: 'RouteNeeded'; readonly group: GroupId }
  /** Send this message when the leaders of all these groups have answered, or after `forwardTimeoutMs`. */
  | {
      readonly to: 'routing';
      readonly type: 'AwaitRoutes';
      readonly groups: readonly GroupId[];
      readonly then: ToCoordinator | ToScripts;
    }
  | {
      readonly to: 'routing';
      readonly type: 'MessageReceived';
      readonly from: NodeId;
      readonly message: RouteAsk | RouteAnswer;
    }
  | { readonly to: 'routing'; readonly type: 'TimerDue' };
