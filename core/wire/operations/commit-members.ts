/** The members of a shared commit, and the decisions about transactions. */

import { ZERO_TIMESTAMP, type Timestamp } from '../../clock/hybrid-clock.js';
import { COMMIT_REFUSALS } from '../../machine/commit-refusal.js';
import type { GroupId, Term } from '../../machine/units.js';
import { ABORT } from '../../operations/members.js';
import type {
  ByMember,
  CommitMember,
  Decision,
  MemberDecision,
  TransactionId,
} from '../../operations/transaction-command.js';
import { positive } from '../fields.js';
import type { Field, Reading, Writing } from '../schema/field.js';
import { hotMessage } from '../schema/hot-message.js';
import { bool, called, choice, list, text, unsigned } from '../schema/kinds.js';
import { optional } from '../schema/optional.js';
import { repeated } from '../schema/parts.js';
import { timestamp } from '../schema/values.js';
import { checkedTransaction } from '../values.js';

/** The time of a commit. An abort has none. */
export function decisionField(number: number): Field<Decision> {
  const time = timestamp(number);
  return {
    ...called('at', time),
    writings: time.writings.map(({ tag, write }) => ({
      tag,
      write: (writer, _, made) => write(writer, tag, made.type === 'Commit' ? made.at : ZERO_TIMESTAMP),
    })),
    value: (_, at: Timestamp) => decisionAt(at),
  };
}

/** A transaction in a shared commit, as one of its partitions knows it. From cluster version 9 on. */
export const COMMIT_MEMBER = hotMessage<CommitMember>('CommitMember', {
  number: unsigned(1, positive), // Its place in the commit.
  groups: list<GroupId>(2), // All partitions that it writes.
  writes: unsigned(3, positive), // How many keys it writes in this partition.
  reads: unsigned(4), // How many of them it has read.
  session: optional(text<TransactionId>(5, checkedTransaction)), // Absent for a script without a session.
  isAnchor: optional(bool(6)), // The session's client may ask this partition for the result.
  lockTerm: optional(unsigned<Term>(7)), // The term in which it got its locks; 0 for no check.
  origin: optional(text(8)), // Its label for watch events.
});

/** The decision about some members of a shared commit. From cluster version 9 on. */
export const MEMBER_DECISION = hotMessage<MemberDecision>('MemberDecision', {
  members: list(1), // Their numbers.
  decision: decisionField(2), // Their commit time. Absent for an abort.
  refusal: optional(choice(3, COMMIT_REFUSALS)), // Why the partition has refused them, by Kahuna's numbers.
});

/** What a `Settle` applies: one decision, as in `decisionField`, or the decisions about members of a shared commit. */
export function settlingField(ofAll: number, ofMembers: number): Field<Decision | ByMember> {
  const [whole, byMember] = [decisionField(ofAll), called('decisions', repeated(ofMembers, MEMBER_DECISION))];
  const [writeWhole] = whole.writings as [Writing<Decision>];
  const [writeByMember] = byMember.writings as [Writing<readonly MemberDecision[]>];
  const [readByMember] = byMember.readings as [Reading];
  const isList = (found: unknown): found is readonly MemberDecision[] => Array.isArray(found);
  return {
    initial: whole.initial,
    readings: [
      ...whole.readings,
      {
        ...readByMember,
        read: (reader, what, found) =>
          readByMember.read(reader, what, isList(found) ? found : byMember.initial),
      },
    ],
    writings: [
      {
        tag: writeWhole.tag,
        write: (writer, tag, made) => made.type !== 'ByMember' && writeWhole.write(writer, tag, made),
      },
      {
        tag: writeByMember.tag,
        write: (writer, tag, made) =>
          made.type === 'ByMember' && writeByMember.write(writer, tag, made.decisions),
      },
    ],
    value: (_, found) =>
      isList(found) ? { type: 'ByMember', decisions: found } : decisionAt(found as Timestamp),
  };
}

function decisionAt(at: Timestamp): Decision {
  return at === ZERO_TIMESTAMP ? ABORT : { type: 'Commit', at };
}
