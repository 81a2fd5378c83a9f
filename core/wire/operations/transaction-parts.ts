/** The parts of a coordinator's requests: staged writes, observations, and needed locks. */

import { ZERO_TIMESTAMP, type Timestamp } from '../../clock/hybrid-clock.js';
import type { KeyBound } from '../../keys/key-span.js';
import type { Revision } from '../../machine/units.js';
import type { HandledFields } from '../../operations/handled-fields.js';
import type { Value } from '../../operations/key-value-command.js';
import type {
  KeyObservation,
  LockNeed,
  Observation,
  RangeLock,
  StagedWrite,
} from '../../operations/transaction-command.js';
import { keepable, malformed, positive, type Reader, type Writer } from '../fields.js';
import type { Codec } from '../schema/field.js';
import { hotMessage } from '../schema/hot-message.js';
import { bool, called, choice, signed, text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { optional } from '../schema/optional.js';
import { optionalPart } from '../schema/parts.js';
import { explicitTimestamp, timestamp, value } from '../schema/values.js';
import { checkedExpiry, checkedKey } from '../values.js';
import { KEY_BOUND } from './key-operations.js';

interface WriteFields {
  readonly kind: StagedWrite['type'];
  readonly key: string;
  readonly value: Value;
  readonly revisions: number;
  readonly noRevision?: true | undefined;
  readonly expiresMs?: number | undefined;
}

// A decoded value shares the input buffer.
/** A transaction's write of one key. */
const WRITE_FIELDS = hotMessage<WriteFields>('StagedWrite', {
  kind: called('type', choice(1, ['Set', 'Delete', 'Extend'], 1)),
  key: text(2, checkedKey),
  value: value(3), // Only to set.
  revisions: unsigned(4), // How much the revision grows: 1 or more. Only to set and to delete.
  noRevision: optional(bool(5)), // Only to set.
  expiresMs: optional(unsigned(6, checkedExpiry)), // Only to set and to extend. Absent for no expiry.
});

export const STAGED_WRITE: Codec<StagedWrite> = {
  write: writeStaged,
  read: readStaged,
  layout: WRITE_FIELDS.layout,
};

function writeStaged(writer: Writer, write: StagedWrite): void {
  const { type: kind, key } = write;
  const { value = null, revisions = 0, noRevision, expiresMs }: Partial<WriteFields> = write;
  WRITE_FIELDS.write(writer, { kind, key, value, revisions, noRevision, expiresMs });
}

function readStaged(reader: Reader): StagedWrite {
  const { kind: type, key, value, revisions, noRevision, expiresMs } = WRITE_FIELDS.read(reader);
  if (type === 'Extend') return expiresMs === undefined ? { type, key } : { type, key, expiresMs };
  positive(reader, revisions, 'StagedWrite.revisions');
  if (type === 'Delete') return { type, key, revisions };
  const set = { type, key, value, revisions };
  if (noRevision === undefined && expiresMs === undefined) return set;
  return { ...set, ...(noRevision && { noRevision }), ...(expiresMs !== undefined && { expiresMs }) };
}

/** Like `STAGED_WRITE`, but a decoded value does not keep a much larger buffer in memory. */
export const KEPT_WRITE: Codec<StagedWrite> = {
  ...STAGED_WRITE,
  read: (reader) => keepableWrite(STAGED_WRITE.read(reader)),
};

/** The write with its value copied, if the value would keep a much larger buffer in memory. */
function keepableWrite(write: StagedWrite): StagedWrite {
  return write.type === 'Set' && write.value !== null ? { ...write, value: keepable(write.value) } : write;
}

interface ObservationFields {
  readonly key?: string;
  readonly exists?: boolean;
  readonly revision?: Revision;
  readonly prefix?: string;
  readonly inBucket?: true;
  readonly from?: KeyBound;
  readonly to?: KeyBound;
  readonly at?: Timestamp;
  readonly expires?: Timestamp;
}

/** A transaction's read of a key or of a range. */
const OBSERVATION_FIELDS = hotMessage<ObservationFields>('Observation', {
  key: optional(text(1)), // Needed, not empty, for a key; absent for a range.
  exists: optional(bool(2)),
  revision: optional(signed(3)), // -1 for a key that was never written.
  prefix: optional(text(4)), // Needed, not empty, for a range; absent for a key.
  inBucket: optional(bool(13)), // For a range: without the keys of nested buckets. From cluster version 9 on.
  from: optionalPart(5, KEY_BOUND),
  to: optionalPart(6, KEY_BOUND),
  /**
   * For a range: the partition's time at the read; absent if it had never changed. For a key: the same, but only if the key had
   * no entry and the partition had removed keys.
   */
  at: optional(timestamp(7)),
  /** For a live key: its expiry, or an empty timestamp for none. From cluster version 9 on. */
  expires: explicitTimestamp(12),
});

/** A read of a key has the field `key`, and a read of a range has `prefix`. Decoding refuses both or neither. */
export const OBSERVATION: Codec<Observation> = { ...OBSERVATION_FIELDS, read: readObservation };

function readObservation(reader: Reader): Observation {
  const fields = OBSERVATION_FIELDS.read(reader);
  const { key, exists = false, revision = 0 as Revision, prefix, at = ZERO_TIMESTAMP } = fields;
  if (key === undefined && prefix !== undefined) {
    return { type: 'Range', prefix, ...(fields.inBucket && { inBucket: true }), ...boundsOf(fields), at };
  }
  if (key === undefined || prefix !== undefined) {
    malformed(reader, 'an Observation is neither of a key nor of a range, or of both');
  }
  if (revision < -1) malformed(reader, `Observation.revision is ${revision}, below -1`);
  const { expires } = fields;
  const read: KeyObservation =
    expires === undefined
      ? { type: 'Key', key, exists, revision }
      : { type: 'Key', key, exists, revision, expires };
  return at.node === 0 ? read : { ...read, at };
}

function boundsOf({ from, to }: Pick<RangeLock, 'from' | 'to'>): Pick<RangeLock, 'from' | 'to'> {
  return { ...(from === undefined ? {} : { from }), ...(to === undefined ? {} : { to }) };
}

interface NeedFields {
  readonly number: number;
  readonly name: string;
  readonly from?: KeyBound;
  readonly to?: KeyBound;
}

/** A lock that a transaction needs. */
const NEED_FIELDS = message<NeedFields>('LockNeed', {
  number: called('type', unsigned(1)), // 1 a key, 2 a prefix, 3 a range, 4 a shared range. Others are refused.
  name: text(2, checkedKey), // The key, or the prefix.
  from: optionalPart(3, KEY_BOUND), // Only of ranges.
  to: optionalPart(4, KEY_BOUND),
});

/** The kinds of locks in the order of their numbers, from 1. A shared range lock has the next number. */
const NEEDS: readonly LockNeed['type'][] = ['KeyLock', 'PrefixLock', 'RangeLock'];
const SHARED = NEEDS.length + 1;

export const LOCK_NEED: Codec<LockNeed> = { write: writeNeed, read: readNeed, layout: NEED_FIELDS.layout };

function writeNeed(writer: Writer, need: LockNeed): void {
  const isShared = need.type === 'RangeLock' && need.mode === 'shared';
  const number = isShared ? SHARED : NEEDS.indexOf(need.type) + 1;
  const name = need.type === 'KeyLock' ? need.key : need.prefix;
  NEED_FIELDS.write(writer, { ...(need.type === 'RangeLock' ? boundsOf(need) : {}), number, name });
}

function readNeed(reader: Reader): LockNeed {
  const { number, name, ...bounds } = NEED_FIELDS.read(reader);
  const type = number === SHARED ? 'RangeLock' : NEEDS[number - 1];
  switch (type) {
    case 'KeyLock':
      return { type, key: name };
    case 'PrefixLock':
      return { type, prefix: name };
    case 'RangeLock':
      return { type, prefix: name, ...bounds, mode: number === SHARED ? 'shared' : 'exclusive' };
    default:
      return malformed(reader, `LockNeed.type ${number} is unknown`);
  }
}

/** A new field must be copied to and from `WriteFields`. */
export type Handled = HandledFields<
  StagedWrite,
  {
    Set: 'key' | 'value' | 'revisions' | 'noRevision' | 'expiresMs';
    Delete: 'key' | 'revisions';
    Extend: 'key' | 'expiresMs';
  }
>;
