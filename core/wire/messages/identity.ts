/** The identities of nodes: the messages between them (fields 80 to 82 of a `NodeMessage`), and the record on each disk. */

import type {
  Founder,
  IdentityAnswer,
  IdentityAsk,
  IdentityMessage,
  MemberProgress,
  ProgressNote,
  StoredIdentity,
} from '../../messages/identity.js';
import { malformed, positive, readText, writeText, type Reader } from '../fields.js';
import { ROSTER } from '../records/roster.js';
import { lengthTag, type Field, type Table } from '../schema/field.js';
import { bool, field, list, needed, text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import type { Alternatives } from '../schema/one-of.js';
import { explicit, optional, PRESENT_TEXT } from '../schema/optional.js';
import { optionalPart, repeated } from '../schema/parts.js';

const MAX_ID_LENGTH = 64;

function readId(reader: Reader, what: string): string {
  const id = readText(reader, what);
  if (id.length > MAX_ID_LENGTH) {
    malformed(reader, `${what} has ${id.length} characters; at most ${MAX_ID_LENGTH} are allowed`);
  }
  return id;
}

/** The id of a cluster or of a data folder; empty for none. */
const id = (number: number): Field<string> =>
  field(lengthTag(number), '', { type: 'string', read: readId, write: writeText });

/** Sent by a node that wants to take part in a cluster. Ids of folders and clusters have at most 64 characters. */
const IDENTITY_ASK = message<IdentityAsk>('IdentityAsk', {
  type: 'IdentityAsk',
  storage: needed(id(1)), // The id of the sender's data folder.
  cluster: id(2), // Empty for none.
  member: unsigned(3), // The member whose data the folder holds; 0 for none.
  progress: unsigned(4), // A number that grows with every write of the member.
  address: text(5), // HOST:PORT, or empty.
  run: optional(text(6)), // Differs at each start of the sender.
});

/** A node with which the cluster was founded. */
const FOUNDER = message<Founder>('Founder', {
  node: unsigned(1, positive),
  storage: explicit(lengthTag(2), { ...PRESENT_TEXT, read: readId }),
});

const IDENTITY_ANSWER = message<IdentityAnswer>('IdentityAnswer', {
  type: 'IdentityAnswer',
  storage: needed(id(1)), // Fields 1 to 3 are as in IdentityAsk, for the node that answers.
  cluster: id(2),
  member: unsigned(3),
  holdsData: bool(4),
  progress: unsigned(5), // The highest `progress` that the asking member has reported to this node.
  isInUse: bool(6), // Another process is running as the member that the asking node would replace.
  without: list(7), // Nodes for which the operator does not want to wait when the cluster is created.
  founders: repeated(8, FOUNDER),
  roster: optionalPart(9, ROSTER),
  run: optional(text(10)), // As in the question.
});

const PROGRESS: Table<MemberProgress> = { member: unsigned(1, positive), progress: unsigned(2) };
/** A member's `progress`: a number that grows with its writes to the disk. It reveals a data folder that is an older copy. */
const MEMBER_PROGRESS = message<MemberProgress>('ProgressNote', PROGRESS);
const PROGRESS_NOTE = message<ProgressNote>('ProgressNote', { type: 'ProgressNote', ...PROGRESS });

export const IDENTITY_MESSAGES: Alternatives<IdentityMessage> = {
  IdentityAsk: [80, IDENTITY_ASK],
  IdentityAnswer: [81, IDENTITY_ANSWER],
  ProgressNote: [82, PROGRESS_NOTE],
};

/** The owner of a data folder. */
export const STORED_IDENTITY = message<StoredIdentity>('StoredIdentity', {
  type: 'Identity',
  node: unsigned(1, positive),
  storage: needed(id(2)),
  cluster: id(3),
  member: unsigned(4), // 0 until a cluster has accepted the folder.
  founders: repeated(5, FOUNDER),
  heard: repeated(6, MEMBER_PROGRESS), // The highest `progress` (amount written) that each other member has reported.
  since: unsigned(8), // The version of the roster that accepted the folder.
  isStale: bool(7), // The folder was found to be an older copy, so its other records belong to no member any more.
});
