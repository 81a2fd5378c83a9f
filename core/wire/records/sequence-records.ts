/** The stored and the returned forms of sequences: records, allocations and outcomes. */

import {
  SequenceCode,
  type SequenceAllocation,
  type SequenceOutcome,
  type SequenceRecord,
} from '../../operations/sequence-command.js';
import type { KeyedAllocation, SequenceEntry } from '../../partition/sequence-entry.js';
import { positive } from '../fields.js';
import { code, signed, text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { explicitSigned, optional, orElse } from '../schema/optional.js';
import { optionalPart, part, repeated } from '../schema/parts.js';
import { timestamp } from '../schema/values.js';
import { checkedKey } from '../values.js';

const RECORD = message<SequenceRecord>('SequenceRecord', {
  name: text(1, checkedKey),
  currentValue: signed(2), // The highest value that is reserved. Leaders reserve values in blocks.
  initialValue: signed(3),
  increment: unsigned(4, positive),
  maxValue: orElse(explicitSigned(5), null), // Absent for none.
  revision: unsigned(6), // Every change of the record adds 1.
  blockSize: orElse(optional(unsigned(7)), null), // Absent for the nodes' setting.
  incarnation: unsigned(8), // Every update adds 1.
  createdAt: timestamp(9),
  updatedAt: timestamp(10),
});

/** Consecutive values of a sequence that one request got. */
const ALLOCATION = message<SequenceAllocation>('SequenceAllocation', {
  start: signed(1),
  end: signed(2),
  count: unsigned(3, positive),
  revision: unsigned(4), // The revision that the sequence got when the block with these values was reserved.
});

/** The outcome of an operation on a sequence. */
export const SEQUENCE_OUTCOME = message<SequenceOutcome>('SequenceOutcome', {
  family: 'sequence',
  code: code(1, SequenceCode, 'SequenceCode'),
  record: orElse(optionalPart(2, RECORD), null),
  allocation: orElse(optionalPart(3, ALLOCATION), null), // Only of a reservation.
});

const KEYED_ALLOCATION = message<KeyedAllocation>('KeyedAllocation', {
  key: text(1, checkedKey), // The idempotency key.
  allocation: part(2, ALLOCATION),
  at: timestamp(3), // When it was made.
});

/** A sequence, and the recent allocations that it remembers by idempotency key. */
export const SEQUENCE_ENTRY = message<SequenceEntry>('SequenceEntry', {
  record: part(1, RECORD),
  keyed: repeated(2, KEYED_ALLOCATION), // Oldest first.
  skippedUntilMs: optional(unsigned(3)), // The wall time up to which restores have skipped values. From cluster version 10 on.
});
