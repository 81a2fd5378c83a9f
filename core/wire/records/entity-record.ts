/**
 * The record of an entity: the value of its key.
 *
 * Its length is odd exactly when it has timers. A partition knows the length of every value, also of those on the disk, so a new leader
 * finds all timers without reading the other entities.
 */

import type { Decoded } from '../../data/decoded.js';
import type { EntityRecord, EntityTimer } from '../../entities/record.js';
import { decoded, encoded, joined, positive } from '../fields.js';
import { bool, text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { optional } from '../schema/optional.js';
import { repeated } from '../schema/parts.js';
import { bytes, value } from '../schema/values.js';
import { readValue } from '../values.js';

export function encodeEntityRecord(record: EntityRecord): Uint8Array {
  const plain = encoded(record, ENTITY_RECORD.write);
  return hasTimers(plain.length) === record.timers.length > 0 ? plain : joined([plain, PADDING_BYTES]);
}

/** The record that the bytes hold, or why they hold none; never throws. Its bytes are views of the input. */
export function decodeEntityRecord(encoding: Uint8Array): Decoded<EntityRecord> {
  return decoded(encoding, 'the record of an entity', ENTITY_RECORD.read);
}

/** Whether a record of so many bytes has timers. */
export function hasTimers(length: number): boolean {
  return length % 2 === 1;
}

const TIMER = message<EntityTimer>('EntityTimer', {
  number: unsigned(1, positive),
  delayMs: unsigned(2),
  dueAt: unsigned(3),
  message: bytes(4, readValue),
  setAtMs: optional(unsigned(5, positive)), // The lease clock when the timer was set; absent for 0.
});

/** The value of an entity's key: its state after one message. The entity's codec makes all bytes in it. */
export const ENTITY_RECORD = message<EntityRecord>('EntityRecord', {
  version: unsigned(1), // Of the code that wrote the state.
  state: value(2), // Absent until a message was handled without an error.
  timers: repeated(3, TIMER),
  timersSet: unsigned(4), // How many timers were ever set.
  message: bytes(5, readValue),
  now: unsigned(6), // The time that the handler saw, in milliseconds since 1970.
  timer: unsigned(7), // The timer that sent the message; 0 for a client.
  reply: value(8),
  error: text(9), // Why the message failed; empty when it did not.
});

export const ENTITY_PADDING = message<{ readonly padding: boolean }>('EntityRecord', {
  /** Set so that the length of the record is odd exactly when it has timers. */
  padding: bool(16),
});

/** Three bytes. */
const PADDING_BYTES = encoded({ padding: true }, ENTITY_PADDING.write);
