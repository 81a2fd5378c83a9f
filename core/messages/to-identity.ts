/** Messages to the identity actor, which finds out as which member of the cluster this node's data folder may act. */

import type { NodeId } from '../machine/units.js';
import type { NodeAnswer } from './admin.js';
import type { IdentityMessage } from './identity.js';

export type ToIdentity =
  | {
      readonly to: 'identity';
      readonly type: 'MessageReceived';
      readonly from: NodeId;
      readonly message: IdentityMessage;
    }
  /** This node knows a newer roster. */
  | { readonly to: 'identity'; readonly type: 'RosterChanged' }
  /** Send this answer to a client, with the reason why this node is not a member. */
  | {
      readonly to: 'identity';
      readonly type: 'Refuse';
      readonly token: number;
      readonly answer: NodeAnswer;
    }
  | { readonly to: 'identity'; readonly type: 'TimerDue' };
