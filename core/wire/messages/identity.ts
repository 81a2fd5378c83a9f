/** Who nodes are: messages between them (fields 80 to 82 of a `NodeMessage`), and the record on each disk. */

import type {
  Founder,
  IdentityAnswer,
  IdentityAsk,
  IdentityMessage,
  MemberProgress,
  ProgressNote,
  StoredIdentity,
} from '../../messages/identity.js';
import { malformed, positive, readText, writePresentText, writeText, type Reader } from '../fields.js';
import { ROSTER } from '../records/roster.js';
import { lengthTag, type Field } from '../schema/field.js';
import { bool, field, list, needed, text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { explicit } from '../schema/optional.js';
import type { Alternatives } from '../schema/one-of.js';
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
  field(lengthTag(number), '', { read: readId, write: writeText });

const IDENTITY_ASK = message<IdentityAsk>('IdentityAsk', {
  type: 'IdentityAsk',
  storage: needed(id(1)),
  cluster: id(2),
  member: unsigned(3),
  progress: unsigned(4),
  address: text(5),
});

const FOUNDER = message<Founder>('Founder', {
  node: unsigned(1, positive),
  storage: explicit(lengthTag(2), { read: readId, write: writePresentText }),
});

const IDENTITY_ANSWER = message<IdentityAnswer>('IdentityAnswer', {
  type: 'IdentityAnswer',
  storage: needed(id(1)),
  cluster: id(2),
  member: unsigned(3),
  holdsData: bool(4),
  progress: unsigned(5),
  isInUse: bool(6),
  without: list(7),
  founders: repeated(8, FOUNDER),
  roster: optionalPart(9, ROSTER),
});

const MEMBER_PROGRESS = message<MemberProgress>('MemberProgress', {
  member: unsigned(1, positive),
  progress: unsigned(2),
});

const PROGRESS_NOTE = message<ProgressNote>('MemberProgress', {
  type: 'ProgressNote',
  member: unsigned(1, positive),
  progress: unsigned(2),
});

export const IDENTITY_MESSAGES: Alternatives<IdentityMessage> = {
  IdentityAsk: [80, IDENTITY_ASK],
  IdentityAnswer: [81, IDENTITY_ANSWER],
  ProgressNote: [82, PROGRESS_NOTE],
};

export const STORED_IDENTITY = message<StoredIdentity>('StoredIdentity', {
  type: 'Identity',
  node: unsigned(1, positive),
  storage: needed(id(2)),
  cluster: id(3),
  member: unsigned(4),
  founders: repeated(5, FOUNDER),
  heard: repeated(6, MEMBER_PROGRESS),
  since: unsigned(8),
  isStale: bool(7),
});
