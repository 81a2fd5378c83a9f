/**
 * Operations on keys. What all of them have in common has the same numbers: the read mode 20, ephemeral 21.
 *
 * Most of what clients ask is to set, delete or get one key. The codecs of these operations are written by hand.
 */

import { ZERO_TIMESTAMP, type Timestamp } from '../../clock/hybrid-clock.js';
import type { KeyBound } from '../../keys/key-span.js';
import type { Revision } from '../../machine/units.js';
import {
  ALL_SET_FLAGS,
  type DeleteOperation,
  type ExistsOperation,
  type ExtendOperation,
  type GetOperation,
  type ScanOperation,
  type SetOperation,
  type SpecialReadMode,
  type Value,
} from '../../operations/command.js';
import {
  malformed,
  positive,
  readSigned,
  readText,
  readUnsigned,
  skipField,
  writeBool,
  writeOptionalBytes,
  writePresentUnsigned,
  writeSigned,
  writeText,
  writeUnsigned,
  type Reader,
  type Writer,
} from '../fields.js';
import type { Codec, Optional } from '../schema/field.js';
import { bool, text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { optional } from '../schema/optional.js';
import { optionalPart } from '../schema/parts.js';
import { EPHEMERAL, timestamp } from '../schema/values.js';
import { checkedExpiry, checkedKey, readTimestamp, readValue, writeTimestamp } from '../values.js';

/** The tag of `EPHEMERAL`. */
const IN_MEMORY = 168;
const MODE = 160;
const TOMBSTONE = 176;
const STATEMENT = 184;

function ephemeralIf(flag: number): { readonly ephemeral?: true } {
  return flag === 0 ? {} : { ephemeral: true };
}

function writeEphemeral(writer: Writer, { ephemeral }: { readonly ephemeral?: true }): void {
  writeBool(writer, IN_MEMORY, ephemeral === true);
}

export const SET: Codec<SetOperation> = { write: writeSet, read: readSet };

function writeSet(writer: Writer, operation: SetOperation): void {
  writeText(writer, 10, operation.key);
  writeOptionalBytes(writer, 18, operation.value);
  writeUnsigned(writer, 24, operation.flags);
  writeOptionalBytes(writer, 34, operation.compareValue);
  writeSigned(writer, 40, operation.compareRevision);
  writeUnsigned(writer, 48, operation.expiresMs ?? 0);
  writeEphemeral(writer, operation);
}

function readSet(reader: Reader): SetOperation {
  let key = '';
  let value: Value = null;
  let flags = 0;
  let compareValue: Value = null;
  let compareRevision = 0;
  let expiresMs = 0;
  let ephemeral = 0;
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        key = readText(reader, 'Set.key');
        break;
      case 18:
        value = readValue(reader, 'Set.value');
        break;
      case 24:
        flags = readUnsigned(reader, 'Set.flags');
        break;
      case 34:
        compareValue = readValue(reader, 'Set.compare_value');
        break;
      case 40:
        compareRevision = readSigned(reader, 'Set.compare_revision');
        break;
      case 48:
        expiresMs = readUnsigned(reader, 'Set.expires_ms');
        break;
      case IN_MEMORY:
        ephemeral = readUnsigned(reader, 'Set.ephemeral');
        break;
      default:
        skipField(reader, tag);
    }
  }
  checkedKey(reader, key, 'Set.key');
  if (flags > ALL_SET_FLAGS) malformed(reader, `Set.flags is ${flags}, above ${ALL_SET_FLAGS}`);
  return {
    type: 'Set',
    key,
    value,
    flags,
    compareValue,
    compareRevision: compareRevision as Revision,
    ...(expiresMs === 0 ? {} : { expiresMs: checkedExpiry(reader, expiresMs, 'Set.expires_ms') }),
    ...ephemeralIf(ephemeral),
  };
}

export const DELETE: Codec<DeleteOperation> = { write: writeDelete, read: readDelete };

function writeDelete(writer: Writer, operation: DeleteOperation): void {
  writeText(writer, 10, operation.key);
  if (operation.erases === true) writeUnsigned(writer, 16, 1);
  writeEphemeral(writer, operation);
}

function readDelete(reader: Reader): DeleteOperation {
  let erases = 0;
  let key = '';
  let ephemeral = 0;
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    if (tag === 10) key = readText(reader, 'Delete.key');
    else if (tag === IN_MEMORY) ephemeral = readUnsigned(reader, 'Delete.ephemeral');
    else if (tag === 16) erases = readUnsigned(reader, 'Delete.erases');
    else skipField(reader, tag);
  }
  const operation: DeleteOperation = {
    type: 'Delete',
    key: checkedKey(reader, key, 'Delete.key'),
    ...ephemeralIf(ephemeral),
  };
  return erases === 0 ? operation : { ...operation, erases: true };
}

export const EXTEND = message<ExtendOperation>('Extend', {
  type: 'Extend',
  key: text(1, checkedKey),
  expiresMs: unsigned(2, checkedExpiry),
  ephemeral: EPHEMERAL,
});

/** The numbers of read modes: `linearizable`, the default, is 0. */
const MODES: readonly (SpecialReadMode | undefined)[] = [undefined, 'lease', 'follower', 'stale'];

function modeOf(reader: Reader, number: number): { readonly mode?: SpecialReadMode } {
  if (number >= MODES.length) malformed(reader, `the mode of a read is ${number}, which is unknown`);
  const mode = MODES[number];
  return mode === undefined ? {} : { mode };
}

export const GET: Codec<GetOperation> = {
  write: writePointRead,
  read: (reader) => ({ type: 'Get', ...readPointRead(reader) }),
};

export const EXISTS: Codec<ExistsOperation> = {
  write: writePointRead,
  read: (reader) => ({ type: 'Exists', ...readPointRead(reader) }),
};

function writePointRead(writer: Writer, operation: GetOperation | ExistsOperation): void {
  writeText(writer, 10, operation.key);
  if (operation.revision !== undefined) writePresentUnsigned(writer, 16, operation.revision);
  if (operation.at !== undefined) writeTimestamp(writer, 26, operation.at);
  writeUnsigned(writer, MODE, MODES.indexOf(operation.mode));
  writeEphemeral(writer, operation);
  writeBool(writer, TOMBSTONE, operation.tombstone === true);
  writeBool(writer, STATEMENT, operation.statement === true);
}

/** Reads the message of an operation that reads one key, but for its type. */
function readPointRead(reader: Reader): Omit<GetOperation, 'type'> {
  let key = '';
  let revision: number | undefined;
  let at = ZERO_TIMESTAMP;
  let mode = 0;
  let ephemeral = 0;
  let tombstone = 0;
  let statement = 0;
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        key = readText(reader, 'the key of a read');
        break;
      case 16:
        revision = readUnsigned(reader, 'the revision of a read');
        break;
      case 26:
        at = readTimestamp(reader);
        break;
      case MODE:
        mode = readUnsigned(reader, 'the mode of a read');
        break;
      case IN_MEMORY:
        ephemeral = readUnsigned(reader, 'ephemeral of a read');
        break;
      case STATEMENT:
        statement = readUnsigned(reader, 'statement of a read');
        break;
      case TOMBSTONE:
        tombstone = readUnsigned(reader, 'tombstone of a read');
        break;
      default:
        skipField(reader, tag);
    }
  }
  return {
    key: checkedKey(reader, key, 'the key of a read'),
    ...(revision === undefined ? {} : { revision: revision as Revision }),
    ...atIf(at),
    ...modeOf(reader, mode),
    ...(statement === 0 ? {} : { statement: true as const }),
    ...(tombstone === 0 ? {} : { tombstone: true as const }),
    ...ephemeralIf(ephemeral),
  };
}

function atIf(at: Timestamp): { readonly at?: Timestamp } {
  return at.node === 0 ? {} : { at };
}

export const KEY_BOUND = message<KeyBound>('KeyBound', { key: text(1), inclusive: bool(2) });

const mode: Optional<SpecialReadMode> = (what) => ({
  isOptional: true,
  readings: [{ tag: MODE, what, read: readUnsigned }],
  writings: [{ tag: MODE, write: (writer, tag, each) => writeUnsigned(writer, tag, MODES.indexOf(each)) }],
  initial: 0,
  value: (reader, number) => modeOf(reader, number as number).mode as SpecialReadMode,
});

export const SCAN = message<Omit<ScanOperation, 'countsDead'>>('Scan', {
  type: 'Scan',
  prefix: text(1, checkedKey),
  group: optional(unsigned(2)),
  afterMove: optional(unsigned(7)),
  inRange: optional(bool(8)),
  isOwnTime: optional(bool(9)),
  from: optionalPart(3, KEY_BOUND),
  to: optionalPart(4, KEY_BOUND),
  limit: unsigned(5, positive),
  at: optional(timestamp(6)),
  mode,
  ephemeral: EPHEMERAL,
  statement: optional(bool(23)),
});
