/** The messages between replicas that repair damage on a disk. */

import type { CopyAsk, DigestNote, RecordAnswer, RecordAsk } from '../../messages/repair.js';
import { keepable, positive } from '../fields.js';
import { LEAF_PAGE } from '../records/page-record.js';
import { bool, digest, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { optionalPart } from '../schema/parts.js';
import { bytes, GROUP_OF_ENVELOPE } from '../schema/values.js';
import { readSeparated } from '../values.js';

/** Asks for a record that is damaged on the sender's disk. */
const RECORD_ASK = message<RecordAsk>('RecordAsk', {
  type: 'RecordAsk',
  group: GROUP_OF_ENVELOPE,
  index: unsigned(1, positive), // The number of the record, as in ValueReference.
  applied: unsigned(2), // The sender's applied log index when it found the damage.
  /** Only for a page of keys. Replicas have different pages, so the receiver builds this one from its own entries. */
  page: optionalPart(3, LEAF_PAGE),
});

/** Answers a RecordAsk. */
const RECORD_ANSWER = message<RecordAnswer>('RecordAnswer', {
  type: 'RecordAnswer',
  group: GROUP_OF_ENVELOPE,
  index: unsigned(1, positive),
  bytes: bytes(2, (reader, what) => keepable(readSeparated(reader, what))), // Empty if there is no such record.
});

/** Asks for the receiver's state, in SnapshotChunks of term 0. */
const COPY_ASK = message<CopyAsk>('CopyAsk', {
  type: 'CopyAsk',
  group: GROUP_OF_ENVELOPE,
  index: unsigned(1), // The last entry of the sender's snapshot, and its term.
  term: unsigned(2),
});

/** The digest of the sender's state after the entry at an index. From cluster version 9 on. */
const DIGEST_NOTE = message<DigestNote>('DigestNote', {
  type: 'DigestNote',
  group: GROUP_OF_ENVELOPE,
  index: unsigned(1, positive),
  digest: digest(2),
  isCopy: bool(3), // The state came from a peer, and does not count towards a majority.
  isAnswer: bool(4), // It answers a DigestNote, and gets no answer itself.
});

export const REPAIR_MESSAGES = {
  RecordAsk: [32, RECORD_ASK],
  RecordAnswer: [33, RECORD_ANSWER],
  CopyAsk: [34, COPY_ASK],
  DigestNote: [35, DIGEST_NOTE],
} as const;
