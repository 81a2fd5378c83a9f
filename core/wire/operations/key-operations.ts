/** Operations on keys. Common fields have the same numbers in all of them: the read mode 20, ephemeral 21. */

import type { KeyBound } from '../../keys/key-span.js';
import {
  ALL_SET_FLAGS,
  CONDITION_FLAGS,
  type DeleteOperation,
  type ExistsOperation,
  type ExtendOperation,
  type GetOperation,
  type KeyValueOperation,
  type ScanOperation,
  type SetOperation,
  type SpecialReadMode,
  type WriteConditions,
} from '../../operations/key-value-command.js';
import { keepable, positive } from '../fields.js';
import type { Table } from '../schema/field.js';
import { hotMessage } from '../schema/hot-message.js';
import { atMost, bool, choice, declared, signed, text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import type { Alternatives } from '../schema/one-of.js';
import { explicitUnsigned, optional } from '../schema/optional.js';
import { optionalPart } from '../schema/parts.js';
import { EPHEMERAL, timestamp, value } from '../schema/values.js';
import { checkedExpiry, checkedKey } from '../values.js';

/** Writes a key, where its conditions hold. */
export const SET = hotMessage<SetOperation>('Set', {
  type: 'Set',
  key: text(1, checkedKey),
  value: value(2),
  /**
   * A sum of 1 (set), 2 (no revision), 4 (if exists), 8 (if not exists), 16 (if equal to value), 32 (if equal to revision); at most
   * 63.
   */
  flags: declared({ type: 'uint32' }, unsigned(3, atMost(ALL_SET_FLAGS))),
  compareValue: value(4), // Read only with flag 16.
  compareRevision: signed(5), // Read only with flag 32. -1 matches a key that was never written.
  /** The time to live; at most 2^31 - 1 before cluster version 3. Absent for none. */
  expiresMs: optional(unsigned(6, checkedExpiry)),
  ephemeral: EPHEMERAL,
});

/** The operation with its value copied, if the value would keep a much larger buffer in memory. */
export function keepableSet(operation: SetOperation): SetOperation {
  return operation.value === null ? operation : { ...operation, value: keepable(operation.value) };
}

/** The conditions of a deletion or an extension. From cluster version 9 on. */
const CONDITIONS = message<WriteConditions>('WriteConditions', {
  flags: declared({ type: 'uint32' }, unsigned(1, atMost(CONDITION_FLAGS))), // As in `Set`, without 1 and 2.
  compareValue: value(2), // Read only with flag 16.
  compareRevision: signed(3), // Read only with flag 32.
});

const DELETE = hotMessage<DeleteOperation>('Delete', {
  type: 'Delete',
  key: text(1, checkedKey),
  ephemeral: EPHEMERAL,
  erases: optional(bool(2)), // Erases the key: once deleted, it also loses its value and its history. Refused while a hold protects them.
  belowRevision: explicitUnsigned(3), // With `erases`: a live key is deleted only if its revision is below this one. From cluster version 6 on.
  conditions: optionalPart(10, CONDITIONS),
});

/** Gives a live key a new time to live. */
const EXTEND = message<ExtendOperation>('Extend', {
  type: 'Extend',
  key: text(1, checkedKey),
  expiresMs: unsigned(2, checkedExpiry),
  conditions: optionalPart(10, CONDITIONS),
  ephemeral: EPHEMERAL,
});

const MODES: readonly SpecialReadMode[] = ['lease', 'follower', 'stale'];
const READ_MODE = {
  name: 'ReadMode',
  codes: Object.fromEntries(['linearizable', ...MODES].map((name, i) => [name, i])),
};
const mode = declared({ type: READ_MODE }, optional(choice(20, MODES, 1)));

const POINT_READ: Table<Omit<GetOperation, 'type'>> = {
  key: text(1, checkedKey),
  revision: explicitUnsigned(2), // This revision; absent for the newest.
  at: optional(timestamp(3)), // Reads the state of that time; absent for the current one.
  mode,
  statement: optional(bool(23)), // With `at`: the writes of the read's own transaction are shown too.
  tombstone: optional(bool(22)), // For an absent key, return its last revision too.
  ephemeral: EPHEMERAL,
};

const GET = hotMessage<GetOperation>('Get', { type: 'Get', ...POINT_READ });

const EXISTS = message<ExistsOperation>('Exists', { type: 'Exists', ...POINT_READ });

/** Where a scan begins or ends. */
export const KEY_BOUND = message<KeyBound>('KeyBound', { key: text(1), inclusive: bool(2) });

/** One page of the keys that begin with a prefix. */
const SCAN = message<Omit<ScanOperation, 'countsDead'>>('Scan', {
  type: 'Scan',
  prefix: text(1, checkedKey),
  group: optional(unsigned(2)), // The partition; 0 for the one that the prefix, as a key space, belongs to.
  afterMove: optional(unsigned(7)), // In a scan of all partitions: the number of the last range move in the reader's partition map.
  inRange: optional(bool(8)), // Shows only the key space that the prefix names. With `group`, the bounds lie in one range of it.
  isOwnTime: optional(bool(9)), // `at` was taken from another partition, not given by a client.
  from: optionalPart(3, KEY_BOUND),
  to: optionalPart(4, KEY_BOUND),
  limit: unsigned(5, positive), // The maximum number of keys on the page.
  at: optional(timestamp(6)), // Reads the state of that time; absent for the current one.
  mode,
  ephemeral: EPHEMERAL,
  statement: optional(bool(23)), // With `at`: the writes of the read's own transaction are shown too.
});

/** The operations on keys. They have the same numbers in every message that holds one. */
export const KEY_OPERATIONS: Alternatives<KeyValueOperation> = {
  Set: [4, SET],
  Delete: [5, DELETE],
  Get: [6, GET],
  Exists: [7, EXISTS],
  Extend: [8, EXTEND],
  Scan: [9, SCAN],
};
