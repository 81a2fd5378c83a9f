/** Messages to the intent resolver, which finishes transactions that their coordinators have left unfinished. */

import type { GroupId, Term } from '../machine/units.js';
import type { TransactionId } from '../operations/transaction-command.js';
import type { AskerAnswer } from './asking.js';
import type { LeaderWork } from './to-consensus.js';

/** Where the write intents of a transaction are: in the replicated state, or among the ephemeral keys of the leader. */
export type IntentSpace = 'persistent' | 'ephemeral';

export type ToIntentResolver =
  | Extract<LeaderWork, { readonly to: 'intent-resolver' }>
  /** This node leads the group in that term, or leads it no longer. */
  | {
      readonly to: 'intent-resolver';
      readonly type: 'LeadershipChanged';
      readonly group: GroupId;
      readonly term: Term | undefined;
    }
  /** A transaction has prepared, decided, settled or finished something in the group. */
  | {
      readonly to: 'intent-resolver';
      readonly type: 'TransactionChanged';
      readonly group: GroupId;
      readonly space: IntentSpace;
      readonly transaction: TransactionId;
    }
  /** An operation waits for this transaction (`isAwaited`), or another transaction depends on it: resolve it now. */
  | {
      readonly to: 'intent-resolver';
      readonly type: 'ResolveNow';
      readonly group: GroupId;
      readonly space: IntentSpace;
      readonly transaction: TransactionId;
      readonly isAwaited: boolean;
      /** The key that is needed. If it is known, the other members of a shared commit are left to their coordinator. */
      readonly key?: string | undefined;
    }
  | ({ readonly to: 'intent-resolver'; readonly type: 'Answered' } & AskerAnswer);
