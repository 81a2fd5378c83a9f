/** Messages to the hosting actor, which decides which groups this node has. */

import type { GroupId, LogIndex, Term } from '../machine/units.js';

export type ToHosting =
  /** The meta partition, which has a partition map, has applied a change of its keys. */
  | { readonly to: 'hosting'; readonly type: 'MetaApplied' }
  /** The leader of the group has committed this entry, and this node is no member there. */
  | {
      readonly to: 'hosting';
      readonly type: 'RemovalCommitted';
      readonly group: GroupId;
      readonly term: Term;
      readonly index: LogIndex;
    }
  | { readonly to: 'hosting'; readonly type: 'TimerDue' };
