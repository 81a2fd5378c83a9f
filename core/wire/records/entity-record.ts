/**
 * The record of an entity: the value of its key.
 *
 * The encoded record is padded so that its length is odd exactly when it has timers, an outbox, or rows to remove. A partition
 * knows the length of every value, also of those on the disk, so a new leader finds the entities with pending work without
 * reading the others.
 */

import type { Decoded } from '../../data/decoded.js';
import {
  OUTGOING_KINDS,
  RESULT_KINDS,
  type CallResult,
  type RowCounts,
  type EntityEvent,
  type EntityRecord,
  type EntityTimer,
  type Handled,
  type Outgoing,
} from '../../entities/record.js';
import { ENVELOPE_KINDS, type Envelope } from '../../operations/entity-command.js';
import { decoded, encoded, joined, keepable, positive } from '../fields.js';
import { bool, choice, text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { explicitUnsigned, optional } from '../schema/optional.js';
import { optionalPart, part, repeated } from '../schema/parts.js';
import { bytes, timestamp, value } from '../schema/values.js';
import { readValue } from '../values.js';
import { hotMessage } from '../schema/hot-message.js';

export function encodeEntityRecord(record: EntityRecord): Uint8Array {
  const plain = encoded(record, ENTITY_RECORD.write);
  const { timers, outbox, rows, state } = record;
  const hasWork =
    timers.length > 0 || outbox !== undefined || (rows !== undefined && (rows.outbox > 0 || state === null));
  return hasTimers(plain.length) === hasWork ? plain : joined([plain, PADDING_BYTES]);
}

/** The record that the bytes hold, or why they hold none; never throws. Its bytes are views of the input. */
export function decodeEntityRecord(encoding: Uint8Array): Decoded<EntityRecord> {
  // A record stays in memory while its entity is active. It must not keep a whole leaf there.
  return decoded(keepable(encoding), 'the record of an entity', ENTITY_RECORD.read);
}

/** The reply that is kept for an idempotency key. */
export interface KeptReply {
  readonly revision: number;
  /** Has only the fields that the answer needs, and those that distinguish a repetition from another message. */
  readonly answer: EntityRecord;
}

export function encodeKeptReply(kept: KeptReply): Uint8Array {
  return encoded(kept, KEPT_REPLY.write);
}

export function decodeKeptReply(encoding: Uint8Array): Decoded<KeptReply> {
  return decoded(encoding, 'a kept reply', KEPT_REPLY.read);
}

/** Whether an encoded record of this length has pending work, such as timers or an outbox. Exactly those records have an odd length. */
export function hasTimers(length: number): boolean {
  return length % 2 === 1;
}

const TIMER = message<EntityTimer>('EntityTimer', {
  number: unsigned(1, positive),
  delayMs: unsigned(2),
  dueAt: unsigned(3),
  message: bytes(4, readValue),
  setAtMs: optional(unsigned(5, positive)), // The lease clock when the timer was set; absent for 0.
  name: optional(text(6)),
  isDate: optional(bool(7)), // It fires at `due_at` by the wall clock.
  error: optional(text(8)), // Why the entity is stuck. The timer tries it again.
});

/** Where a message to an entity comes from, if not from a client or a timer. */
export const ENVELOPE = hotMessage<Envelope>('EntityEnvelope', {
  kind: choice(1, ENVELOPE_KINDS),
  id: text(2), // The id of the message, or of the call or the effect that it is about.
  from: text(3), // The key of the sender; empty for none.
  channel: unsigned(4), // The partition of the sender.
  previous: text(5), // All messages from the sender's partition to this entity with ids between this one and `id` are already handled.
  sentAt: timestamp(6),
  pauseMs: optional(unsigned(7)), // For a failed attempt: the pause that the effect asks for.
});

/** The result of a call, which the caller stores while its handler fails on it. */
const CALL_RESULT = message<CallResult>('EntityCallResult', {
  kind: choice(1, RESULT_KINDS),
  from: text(2), // The key of the entity that was called; empty for an effect.
  message: bytes(3, readValue),
});

/** How many rows of an entity are in use, and how many exist. Rows are keys of their own. */
const ROW_COUNTS = message<RowCounts>('EntityRowCounts', {
  journal: unsigned(1),
  journalSlots: unsigned(2),
  outbox: unsigned(3),
  outboxSlots: unsigned(4),
});

/** A message or an effect that an entity has committed, and that is not finished. */
const OUTGOING = hotMessage<Outgoing>('EntityOutgoing', {
  kind: choice(1, OUTGOING_KINDS),
  id: text(2),
  to: text(3), // The key of an entity, or the name of an effect.
  message: bytes(4, readValue),
  next: value(5), // For a call: the message that gets its result.
  call: optional(text(6)), // For a result: the id of its call.
  timeoutMs: optional(unsigned(7)), // For an effect: the timeout of one attempt.
  deadline: optional(unsigned(8)), // For an effect: when it is given up, in milliseconds since 1970.
  error: optional(text(9)), // The error that keeps it from being delivered or completed.
  key: optional(text(10)), // For an effect of a workflow: its idempotency key.
  result: optionalPart(11, CALL_RESULT),
});

/** The messages of a partition with ids above `after`, up to `last`, are handled. */
const HANDLED = hotMessage<Handled>('EntityHandled', {
  channel: unsigned(1),
  after: text(2),
  last: text(3),
});

/** An event for the subscribers of an entity. */
const EVENT = message<EntityEvent>('EntityEvent', { bytes: bytes(1, readValue) });

/** The value of an entity's key: its state after one message. The entity's codec makes all bytes in it. */
export const ENTITY_RECORD = hotMessage<Omit<EntityRecord, 'journal'>>('EntityRecord', {
  version: unsigned(1), // The version of the code that wrote the state.
  state: value(2), // Absent until a message was handled without an error.
  timers: repeated(3, TIMER),
  timersSet: unsigned(4), // How many timers were ever set.
  message: bytes(5, readValue),
  now: unsigned(6), // The time that the handler saw, in milliseconds since 1970.
  timer: unsigned(7), // The timer that sent the message; 0 for a client.
  reply: value(8),
  error: text(9), // Why the message failed; empty when it did not.
  envelope: optionalPart(10, ENVELOPE),
  outbox: optional(repeated(11, OUTGOING)),
  handled: optional(repeated(12, HANDLED)),
  events: optional(repeated(13, EVENT)), // The events that the message has published.
  sentDigest: optional(text(14)), // The digest of the message before a schema changed it.
  caller: optional(text(15)), // The sender of the message, as JSON.
  warning: optional(text(17)), // A warning for the sender of a message that was handled.
  failure: optional(text(18)), // Why a workflow run has failed, or why the handler failed on a result that the outbox keeps.
  rows: optionalPart(19, ROW_COUNTS),
  follows: explicitUnsigned(20), // The revision before this one, if revisions have jumped.
  shape: optional(unsigned(21, positive)), // The digest of the shape of `initial` in the code that wrote the state.
  createdAfter: explicitUnsigned(22), // The revision before the entity's first one. Earlier ones belong to a destroyed entity.
});

/** The value of the row that an entity keeps for an idempotency key. */
export const KEPT_REPLY = message<KeptReply>('EntityKeptReply', {
  revision: unsigned(1),
  answer: part(2, ENTITY_RECORD), // The entity's record after the message, with only its reply, error, warning, caller and digest.
});

export const ENTITY_PADDING = message<{ readonly padding: boolean }>('EntityRecord', {
  /** Set so that the length of the record is odd exactly when it has timers or an outbox. */
  padding: bool(16),
});

/** Three bytes, so appending them changes a length from even to odd, or the reverse. */
const PADDING_BYTES = encoded({ padding: true }, ENTITY_PADDING.write);
