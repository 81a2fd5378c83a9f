/**
 * The records that make up most of a partition's state: keys with their history, and retries. Values are copies of their own.
 *
 * The codecs are written by hand: a node that starts again reads all of them.
 */

import { ZERO_TIMESTAMP } from '../../clock/hybrid-clock.js';
import type { LogIndex, Revision } from '../../machine/units.js';
import type { Outcome, PageOutcome } from '../../operations/command.js';
import { MAX_EARLIER_EXPIRIES } from '../../partition/earlier-expiries.js';
import type { EarlierExpiry, KeyEntry, KeyVersion } from '../../partition/key-entry.js';
import type { RetryRecord } from '../../partition/retry-table.js';
import { isReference, type KeptValue } from '../../partition/value-reference.js';
import {
  malformed,
  positive,
  readNested,
  readText,
  readUnsigned,
  skipField,
  writeBool,
  writeNested,
  writeOptionalBytes,
  writePresentUnsigned,
  writeText,
  writeUnsigned,
  type Reader,
  type Writer,
} from '../fields.js';
import { HOLD_OUTCOME } from '../operations/hold-operations.js';
import { LOCK_OUTCOME } from '../operations/lock-operations.js';
import { KEPT_OUTCOME } from '../operations/outcomes.js';
import type { Codec } from '../schema/field.js';
import { unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { oneOf } from '../schema/one-of.js';
import { readKeptValue, timestamp } from '../schema/values.js';
import { SEQUENCE_OUTCOME } from './sequence-records.js';
import { TRANSACTION_OUTCOME } from '../operations/transaction-outcomes.js';
import { VALUE_REFERENCE } from './value-reference.js';
import {
  checkArmed,
  checkedExpiry,
  checkedKey,
  checkedRequestId,
  readTimestamp,
  writeTimestamp,
} from '../values.js';
import type { RangeOutcome } from '../../operations/range-command.js';

const EARLIER_EXPIRY = message<EarlierExpiry>('EarlierExpiry', {
  untilMs: unsigned(1),
  expires: timestamp(2),
  expiresMs: unsigned(3, (reader, ms, what) => (ms === 0 ? 0 : checkedExpiry(reader, ms, what))),
});

export function writeKeyEntry(writer: Writer, key: string, entry: KeyEntry): void {
  writeText(writer, 10, key);
  if (!isReference(entry.value)) writeOptionalBytes(writer, 18, entry.value);
  writeUnsigned(writer, 24, entry.revision);
  writeBool(writer, 32, entry.deleted);
  writeTimestamp(writer, 42, entry.lastModified);
  writeTimestamp(writer, 50, entry.expires);
  writeTimestamp(writer, 58, entry.lapsedAt);
  writeUnsigned(writer, 64, entry.expiresMs);
  writeUnsigned(writer, 72, entry.armedAt);
  for (const version of entry.history) writeNested(writer, 82, version, writeVersion);
  if (entry.forgotten !== undefined) writePresentUnsigned(writer, 88, entry.forgotten);
  if (isReference(entry.value)) writeNested(writer, 98, entry.value, VALUE_REFERENCE.write);
  writeUnsigned(writer, 104, entry.revisions ?? 0);
  writeBool(writer, 160, entry.isStripped === true);
  writeEarlier(writer, entry);
}

function writeEarlier(writer: Writer, { earlierExpiries }: KeyVersion): void {
  if (earlierExpiries !== undefined)
    for (const earlier of earlierExpiries) writeNested(writer, 170, earlier, EARLIER_EXPIRY.write);
}

const NO_HISTORY: readonly KeyVersion[] = [];

type ReadBytes = (reader: Reader, what: string) => Uint8Array;

export function readKeyEntry(
  reader: Reader,
  readBytes: ReadBytes = readKeptValue,
): { readonly key: string; readonly entry: KeyEntry } {
  let key = '';
  let value: KeptValue = null;
  let revision = 0;
  let deleted = false;
  let lastModified = ZERO_TIMESTAMP;
  let expires = ZERO_TIMESTAMP;
  let lapsedAt = ZERO_TIMESTAMP;
  let expiresMs = 0;
  let armedAt = 0;
  let history: KeyVersion[] | undefined;
  let forgotten: number | undefined;
  let isStripped = false;
  let earlier: EarlierExpiry[] | undefined;
  let revisions = 0;
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        key = readText(reader, 'KeyEntry.key');
        break;
      case 18:
        value = readBytes(reader, 'KeyEntry.value');
        break;
      case 24:
        revision = readUnsigned(reader, 'KeyEntry.revision');
        break;
      case 32:
        deleted = readUnsigned(reader, 'KeyEntry.deleted') !== 0;
        break;
      case 42:
        lastModified = readTimestamp(reader);
        break;
      case 50:
        expires = readTimestamp(reader);
        break;
      case 58:
        lapsedAt = readTimestamp(reader);
        break;
      case 64:
        expiresMs = readUnsigned(reader, 'KeyEntry.expires_ms');
        break;
      case 72:
        armedAt = readUnsigned(reader, 'KeyEntry.armed_at');
        break;
      case 82:
        (history ??= []).push(readNested(reader, (nested) => readVersion(nested, readBytes)));
        break;
      case 88:
        forgotten = readUnsigned(reader, 'KeyEntry.forgotten');
        break;
      case 98:
        value = readNested(reader, VALUE_REFERENCE.read);
        break;
      case 104:
        revisions = readUnsigned(reader, 'KeyEntry.revisions');
        break;
      case 160:
        isStripped = readUnsigned(reader, 'KeyEntry.is_stripped') !== 0;
        break;
      case 170:
        (earlier ??= []).push(readNested(reader, EARLIER_EXPIRY.read));
        break;
      default:
        skipField(reader, tag);
    }
  }
  checkedKey(reader, key, 'KeyEntry.key');
  // Literals with the fields in the order in which a write makes them, and one empty history for all: a node that starts again
  // makes all its keys here, and a spread would cost more than the reading.
  const newest = revision as Revision;
  const armed = armedAt as LogIndex;
  const older = history ?? NO_HISTORY;
  const told: KeyEntry =
    forgotten === undefined
      ? {
          value,
          revision: newest,
          deleted,
          lastModified,
          expires,
          lapsedAt,
          expiresMs,
          armedAt: armed,
          history: older,
        }
      : {
          value,
          revision: newest,
          deleted,
          lastModified,
          expires,
          lapsedAt,
          expiresMs,
          armedAt: armed,
          history: older,
          forgotten: forgotten as Revision,
        };
  const entry = withRareFields(told, revisions, isStripped, earlier);
  checkVersion(reader, entry, 'KeyEntry');
  checkArmed(reader, expiresMs, armedAt, 'KeyEntry');
  if (expiresMs > 0 && (deleted || lapsedAt.node !== 0)) {
    malformed(reader, 'a KeyEntry is over, but has a time to live');
  }
  let newer = revision;
  for (const each of older) {
    if (each.revision >= newer)
      malformed(reader, `in KeyEntry.history, ${each.revision} comes after ${newer}`);
    newer = each.revision;
  }
  return { key, entry };
}

function withRareFields<T extends KeyVersion>(
  version: T,
  revisions: number,
  isStripped: boolean,
  earlierExpiries: readonly EarlierExpiry[] | undefined,
): T {
  const counted = revisions === 0 ? version : { ...version, revisions };
  const marked = isStripped ? { ...counted, isStripped } : counted;
  return earlierExpiries === undefined ? marked : { ...marked, earlierExpiries };
}

function checkVersion(
  reader: Reader,
  { deleted, value, lastModified, revision, revisions, isStripped, earlierExpiries }: KeyVersion,
  what: string,
): void {
  if ((earlierExpiries?.length ?? 0) > MAX_EARLIER_EXPIRIES)
    malformed(reader, `${what}.earlier_expiries has too many`);
  if (isStripped && value !== null) malformed(reader, `a ${what} is stripped, but has a value`);
  if (revisions !== undefined && (revisions < 2 || revisions > revision + 1)) {
    malformed(reader, `${what}.revisions is ${revisions}, but its revision is ${revision}`);
  }
  if (deleted && value !== null) malformed(reader, `a ${what} is deleted, but has a value`);
  if (lastModified.node === 0) malformed(reader, `${what}.last_modified is missing`);
}

export const KEY_VERSION: Codec<KeyVersion> = { write: writeVersion, read: readVersion };

function writeVersion(writer: Writer, version: KeyVersion): void {
  if (!isReference(version.value)) writeOptionalBytes(writer, 10, version.value);
  writeUnsigned(writer, 16, version.revision);
  writeBool(writer, 24, version.deleted);
  writeTimestamp(writer, 34, version.lastModified);
  writeTimestamp(writer, 42, version.expires);
  writeTimestamp(writer, 50, version.lapsedAt);
  if (isReference(version.value)) writeNested(writer, 58, version.value, VALUE_REFERENCE.write);
  writeUnsigned(writer, 64, version.revisions ?? 0);
  writeBool(writer, 160, version.isStripped === true);
  writeEarlier(writer, version);
}

function readVersion(reader: Reader, readBytes: ReadBytes = readKeptValue): KeyVersion {
  let value: KeptValue = null;
  let revision = 0;
  let deleted = false;
  let lastModified = ZERO_TIMESTAMP;
  let expires = ZERO_TIMESTAMP;
  let lapsedAt = ZERO_TIMESTAMP;
  let revisions = 0;
  let isStripped = false;
  let earlier: EarlierExpiry[] | undefined;
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value = readBytes(reader, 'KeyVersion.value');
        break;
      case 16:
        revision = readUnsigned(reader, 'KeyVersion.revision');
        break;
      case 24:
        deleted = readUnsigned(reader, 'KeyVersion.deleted') !== 0;
        break;
      case 34:
        lastModified = readTimestamp(reader);
        break;
      case 42:
        expires = readTimestamp(reader);
        break;
      case 50:
        lapsedAt = readTimestamp(reader);
        break;
      case 58:
        value = readNested(reader, VALUE_REFERENCE.read);
        break;
      case 64:
        revisions = readUnsigned(reader, 'KeyVersion.revisions');
        break;
      case 160:
        isStripped = readUnsigned(reader, 'KeyVersion.is_stripped') !== 0;
        break;
      case 170:
        (earlier ??= []).push(readNested(reader, EARLIER_EXPIRY.read));
        break;
      default:
        skipField(reader, tag);
    }
  }
  const plain = { value, revision: revision as Revision, deleted, lastModified, expires, lapsedAt };
  const version = withRareFields(plain, revisions, isStripped, earlier);
  checkVersion(reader, version, 'KeyVersion');
  return version;
}

/** What reads were told is not remembered. */
const REMEMBERED = oneOf<Exclude<Outcome, PageOutcome | RangeOutcome>>({
  key: [4, KEPT_OUTCOME],
  lock: [5, LOCK_OUTCOME],
  sequence: [6, SEQUENCE_OUTCOME],
  transaction: [7, TRANSACTION_OUTCOME],
  hold: [50, HOLD_OUTCOME],
});

export function writeRetryRecord(
  writer: Writer,
  { requestId, index, operation, outcome }: RetryRecord,
): void {
  writeText(writer, 10, requestId);
  writeUnsigned(writer, 16, index);
  writeText(writer, 26, operation);
  if (outcome.family !== 'page' && outcome.family !== 'range') REMEMBERED.write(writer, outcome);
}

export function readRetryRecord(reader: Reader): RetryRecord {
  let requestId = '';
  let index = 0;
  let operation = '';
  let outcome: Outcome | undefined;
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        requestId = readText(reader, 'RetryRecord.request_id');
        break;
      case 16:
        index = readUnsigned(reader, 'RetryRecord.index');
        break;
      case 26:
        operation = readText(reader, 'RetryRecord.operation');
        break;
      default: {
        const read = REMEMBERED.read(reader, tag);
        if (read === undefined) skipField(reader, tag);
        else outcome = read;
      }
    }
  }
  if (outcome === undefined) malformed(reader, 'RetryRecord holds no outcome that this version knows');
  return {
    requestId: checkedRequestId(reader, requestId, 'RetryRecord.request_id'),
    index: positive(reader, index, 'RetryRecord.index') as LogIndex,
    operation,
    outcome,
  };
}
