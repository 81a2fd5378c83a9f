/**
 * The record of an entity: the value of its key.
 *
 * Its length is odd exactly when it has timers. A partition knows the length of every value, also of those on the disk, so a new leader
 * finds all timers without reading the other entities.
 */

import type { EntityRecord, EntityTimer } from '../../entities/record.js';
import type { Decoded } from '../../data/decoded.js';
import { decoded, encoded, positive } from '../fields.js';
import { text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { optional } from '../schema/optional.js';
import { repeated } from '../schema/parts.js';
import { bytes, value } from '../schema/values.js';
import { readValue } from '../values.js';

/** The field `padding`, which has three bytes. */
const PADDING: readonly number[] = [0x80, 0x01, 0x01];

export function encodeEntityRecord(record: EntityRecord): Uint8Array {
  const plain = encoded(record, RECORD.write);
  if (hasTimers(plain.length) === record.timers.length > 0) return plain;
  const padded = new Uint8Array(plain.length + PADDING.length);
  padded.set(plain);
  padded.set(PADDING, plain.length);
  return padded;
}

/** The record that the bytes hold, or why they hold none; never throws. Its bytes are views of the input. */
export function decodeEntityRecord(encoding: Uint8Array): Decoded<EntityRecord> {
  return decoded(encoding, 'the record of an entity', RECORD.read);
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
  setAtMs: optional(unsigned(5, positive)),
});

const RECORD = message<EntityRecord>('EntityRecord', {
  version: unsigned(1),
  state: value(2),
  timers: repeated(3, TIMER),
  timersSet: unsigned(4),
  message: bytes(5, readValue),
  now: unsigned(6),
  timer: unsigned(7),
  reply: value(8),
  error: text(9),
});
