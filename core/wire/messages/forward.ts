/** Operations that one node forwards to another, and the answers. */

import type {
  Executed,
  Fence,
  Forward,
  ForwardAnswer,
  ForwardResult,
  TryAgain,
} from '../../messages/node-message.js';
import type { Operation, Outcome } from '../../operations/command.js';
import { HOLD_OUTCOME } from '../operations/hold-operations.js';
import { LOCK_OUTCOME } from '../operations/lock-operations.js';
import { OPERATIONS } from '../operations/operations.js';
import { OUTCOME, PAGE } from '../operations/outcomes.js';
import { RANGE_OUTCOME } from '../operations/range-operations.js';
import { TRANSACTION_OUTCOME } from '../operations/transaction-outcomes.js';
import { SEQUENCE_OUTCOME } from '../records/sequence-records.js';
import { numberTag, type Field } from '../schema/field.js';
import { hotMessage } from '../schema/hot-message.js';
import { bool, declared, text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { oneOf } from '../schema/one-of.js';
import { explicitText, explicitUnsigned, optional, writtenIf } from '../schema/optional.js';
import { optionalPart } from '../schema/parts.js';
import { GROUP_OF_ENVELOPE } from '../schema/values.js';
import { checkedRequestId } from '../values.js';

// Decoded values share the input buffer. That is safe because the leader at once encodes them into a command, which copies them.
/** A client's operation, forwarded by the node that received it to the presumed leader of the partition. */
export const FORWARD = hotMessage<Forward>('Forward', {
  type: 'Forward',
  group: GROUP_OF_ENVELOPE,
  requestId: text(1, checkedRequestId), // The client's name for the operation.
  basis: unsigned(2), // The partition's applied index that the client's node knew when it took the request.
  operation: oneOf<Operation>(OPERATIONS, 'Forward holds no operation that this version knows'),
  within: optional(text(60)), // The transaction that asks. Its own locks do not block the operation.
  isToRelay: optional(bool(120)), // The receiver passes this message between entities on to the leader.
  isMarked: optional(bool(130)), // The basis is a client's mark. With 0, the write is not executed. From cluster version 9 on.
});

const ANY_OUTCOME = oneOf<Outcome>(
  {
    key: [1, OUTCOME, 'outcome'],
    page: [4, PAGE],
    lock: [5, LOCK_OUTCOME],
    sequence: [6, SEQUENCE_OUTCOME],
    transaction: [7, TRANSACTION_OUTCOME],
    hold: [50, HOLD_OUTCOME],
    range: [51, RANGE_OUTCOME],
  },
  'Executed holds no outcome that this version knows',
);

// Field 1 is written before the other fields of `Executed`, and fields from 4 on after them.
const outcome: Field<Outcome> = {
  ...declared({ oneof: 'result' }, ANY_OUTCOME),
  writings: [
    ...writtenIf((each: Outcome) => each.family === undefined, ANY_OUTCOME),
    ...writtenIf((each: Outcome) => each.family !== undefined, ANY_OUTCOME).map((writing) => ({
      ...writing,
      order: numberTag(4),
    })),
  ],
};

/** The operation was executed. */
const EXECUTED = hotMessage<Executed>('Executed', {
  type: 'Executed',
  outcome,
  index: unsigned(2), // The log index whose state the outcome reflects.
  reason: explicitText(3), // Why the operation was refused, as text for people.
  isTooOld: optional(bool(130)), // The retry records above the basis of the write are gone. From cluster version 9 on.
  refusedBasis: explicitUnsigned(131), // That basis. From cluster version 10 on.
});

const FENCE = message<Fence>('Fence', {
  /**
   * True if the keys have moved: no write with the request's id and this `basis` will ever be applied here. False while writes
   * are only suspended for the move.
   */
  isMoved: bool(1),
  basis: unsigned(2),
  /** The partition's applied index. The request may use it as its new `basis`. */
  index: unsigned(3),
});

// `atLeader` is used only within a node.
/** Not executed by this node now. It may still take effect if an earlier attempt reached a log. */
const TRY_AGAIN = message<Omit<TryAgain, 'atLeader'>>('TryAgain', {
  type: 'TryAgain',
  leader: unsigned(1), // The leader as far as the sender knows; 0 for none.
  reason: text(2), // Text for people.
  overloaded: bool(3), // The leader is overloaded. The client gets this answer at once.
  fence: optionalPart(4, FENCE), // The keys are moving to another partition, or have moved.
});

// A decoded value shares the input buffer. That is safe because it is only passed on to the client.
/** The leader's answer to a Forward; matched by the request's id. */
export const FORWARD_ANSWER = hotMessage<ForwardAnswer>('ForwardAnswer', {
  type: 'ForwardAnswer',
  group: GROUP_OF_ENVELOPE,
  requestId: text(1, checkedRequestId),
  result: oneOf<ForwardResult>(
    { Executed: [2, EXECUTED], TryAgain: [3, TRY_AGAIN] },
    'ForwardAnswer holds no result that this version knows',
  ),
});
