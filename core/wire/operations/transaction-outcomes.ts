/** What coordinators are told. */

import { COMMIT_REFUSALS } from '../../operations/commit-refusal.js';
import {
  TransactionCode,
  type CommittedKey,
  type Participant,
  type TransactionOutcome,
} from '../../operations/transaction-command.js';
import { positive } from '../fields.js';
import { choice, code, list, text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { optional, told } from '../schema/optional.js';
import { part, repeated } from '../schema/parts.js';
import { EPHEMERAL, timestamp } from '../schema/values.js';
import { checkedKey, checkedTransaction } from '../values.js';
import { KEPT_OUTCOME } from './outcomes.js';

/** A partition's part in a transaction. */
export const PARTICIPANT = message<Participant>('Participant', {
  group: unsigned(1, positive),
  ephemeral: EPHEMERAL,
});

/** The committed state of a key. */
const COMMITTED_KEY = message<CommittedKey>('CommittedKey', {
  key: text(1, checkedKey),
  outcome: part(2, KEPT_OUTCOME), // Got, exists (the value is not told), or does not exist.
});

/** The outcome of an operation of a transaction. */
export const TRANSACTION_OUTCOME = message<TransactionOutcome>('TransactionOutcome', {
  family: 'transaction',
  code: code(1, TransactionCode, 'TransactionCode'),
  at: optional(timestamp(2)),
  participants: told(repeated(3, PARTICIPANT), 7), // Only with a decision. `tells_participants` says that it is present.
  revisions: told(list(4), 8), // Only of a commit at once: the revisions of its writes, in their order.
  blocker: optional(text(5, checkedTransaction)), // The transaction whose intent or lock is in the way.
  blockerAnchor: optional(unsigned(6)), // Where that transaction's record is; 0 for not known.
  keys: told(repeated(9, COMMITTED_KEY), 10), // Only of locks: the committed state of their keys, as far as it is known at once.
  /** Only of locks: the term of the leader that granted them, and the number of a yielding lock. */
  lockTerm: optional(unsigned(11)),
  grant: optional(unsigned(12)),
  refusal: optional(choice(13, COMMIT_REFUSALS)), // Kahuna's class of a refused commit.
});
