/**
 * The records of a backup, and their bytes (Protocol Buffers).
 *
 * Their order: for each partition a `Partition`; its keys in ascending order, each followed by its versions, oldest first; its locks; its
 * sequences.
 */

import type { Decoded } from '../data/decoded.js';
import type { Revision } from '../machine/units.js';
import type { KeyVersion, Removed } from '../operations/entries.js';
import type { RetentionPolicy } from '../partition/mvcc/policies.js';
import type { SequenceEntry } from '../partition/sequence-entry.js';
import { isReference } from '../partition/value-reference.js';
import { decoded, encoded, malformed, positive } from '../wire/fields.js';
import { REMOVED } from '../wire/records/removed.js';
import { SEQUENCE_ENTRY } from '../wire/records/sequence-records.js';
import { KEY_VERSION } from '../wire/records/key-version.js';
import { text, unsigned } from '../wire/schema/kinds.js';
import { message } from '../wire/schema/message.js';
import { oneOf } from '../wire/schema/one-of.js';
import { explicitUnsigned, optional } from '../wire/schema/optional.js';
import { optionalPart, part, repeated } from '../wire/schema/parts.js';
import { checkedExpiry, checkedKey } from '../wire/values.js';

export type BackupRecord = PartitionRecord | KeyRecord | VersionRecord | LockRecord | SequenceRecord;

export interface PartitionRecord {
  readonly type: 'Partition';
  readonly number: number;
  /**
   * Only in the first record: the removal floors (what is remembered of removed dead entries) of all partitions, merged; absent
   * if no partition has removed an entry. If a key was removed that died after the parent's time, an incremental backup has a
   * record of every key that is left.
   */
  readonly removed?: Removed;
  /**
   * The recent versions of the retention policies. From format 4 on, in the record of the first partition; absent if no policy
   * was ever set.
   */
  readonly policyVersions?: readonly PolicyVersion[];
  /** Only in the first record, from format 9 on: the longest lease of a lock that is held. None above 10 minutes counts. */
  readonly heldLeaseMs?: number;
  /** Only in the first record, from format 10 on: the longest lease that any lock was ever asked for (`lock-wait.ts`). */
  readonly longestLeaseMs?: number;
}

/** All retention policies as of one revision of their key. */
export interface PolicyVersion {
  readonly revision: number;
  readonly sinceMs: number;
  readonly policies: readonly RetentionPolicy[];
}

export interface KeyRecord {
  readonly type: 'Key';
  readonly name: string;
  /** The newest revision that retention has removed from the key's history. See `KeyEntry.forgotten`. */
  readonly forgotten?: Revision;
  /**
   * In an incremental backup: the newest version that the parent's time covers, without its value. It may have been extended, or have
   * expired, since. Absent if the key was new, or that version is not kept any more.
   */
  readonly previous?: KeyVersion;
}

/** One version of a key. It contains the value's bytes, never a reference to a separated value. */
export interface VersionRecord {
  readonly type: 'Version';
  readonly version: KeyVersion;
}

export interface LockRecord {
  readonly type: 'Lock';
  readonly name: string;
  readonly fencingToken: number;
  /** Only for a lock that is held; a restored lease has no owner. Every backup of a chain has all such locks. */
  readonly expiresMs?: number;
}

export interface SequenceRecord {
  readonly type: 'Sequence';
  readonly entry: SequenceEntry;
}

const POLICY = message<RetentionPolicy>('Policy', {
  prefix: text(1),
  keepRevisions: unsigned(2),
  keepMs: unsigned(3),
  removeAfterMs: unsigned(4),
});

const POLICY_VERSION = message<PolicyVersion>('PolicyVersion', {
  revision: unsigned(1),
  sinceMs: unsigned(2),
  policies: repeated(3, POLICY),
});

const RECORD = oneOf<BackupRecord>({
  Partition: [
    1,
    message<PartitionRecord>('Partition', {
      type: 'Partition',
      number: unsigned(1, positive),
      removed: optionalPart(2, REMOVED),
      policyVersions: optional(repeated(3, POLICY_VERSION)),
      heldLeaseMs: optional(unsigned(4)),
      longestLeaseMs: optional(unsigned(5)),
    }),
  ],
  Key: [
    2,
    message<KeyRecord>('Key', {
      type: 'Key',
      name: text(1, checkedKey),
      forgotten: explicitUnsigned(2),
      previous: optionalPart(3, KEY_VERSION),
    }),
  ],
  Version: [
    3,
    message<VersionRecord>(
      'Version',
      { type: 'Version', version: part(1, KEY_VERSION) },
      (reader, record) => {
        if (isReference(record.version.value)) malformed(reader, 'a Version lacks its value');
      },
    ),
  ],
  Lock: [
    4,
    message<LockRecord>('Lock', {
      type: 'Lock',
      name: text(1, checkedKey),
      fencingToken: unsigned(2),
      expiresMs: optional(unsigned(3, checkedExpiry)),
    }),
  ],
  Sequence: [5, message<SequenceRecord>('Sequence', { type: 'Sequence', entry: part(1, SEQUENCE_ENTRY) })],
});

const RECORDS = message<{ readonly record: BackupRecord }>('BackupRecord', { record: RECORD });

export function encodeRecords(records: readonly BackupRecord[]): Uint8Array {
  return encoded(records, (writer) => {
    for (const record of records) RECORDS.write(writer, { record });
  });
}

/** The record that begins at `offset`, and where it ends; never throws. */
export function decodeRecord(
  bytes: Uint8Array,
  offset: number,
): Decoded<{ readonly record: BackupRecord; readonly end: number }> {
  return decoded(bytes, 'a record', (reader) => {
    reader.pos = offset;
    const tag = reader.tag();
    const kind = RECORD.readings.find((each) => each.tag === tag) ?? malformed(reader, 'its kind is unknown');
    return { record: kind.read(reader, 'a record', undefined) as BackupRecord, end: reader.pos };
  });
}
