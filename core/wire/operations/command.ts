/** The payload of a log entry: an operation as it is replicated. */

import type { Decoded } from '../../data/decoded.js';
import type { LogIndex } from '../../machine/units.js';
import type {
  Command,
  Expiry,
  Operation,
  Reclaim,
  SequenceTake,
  Tick,
  Trim,
  Value,
} from '../../operations/command.js';
import { isRead } from '../../operations/operation-table.js';
import { BLOCK_SLOTS } from '../../partition/mvcc/version-blocks.js';
import { decoded, encoded, keepable, malformed, positive, type Reader } from '../fields.js';
import type { Codec } from '../schema/field.js';
import { hotMessage } from '../schema/hot-message.js';
import { atMost, bool, needed, signed, text, unsigned, writtenAs } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { oneOf } from '../schema/one-of.js';
import { optional, PRESENT_TEXT } from '../schema/optional.js';
import { optionalPart, repeated, several } from '../schema/parts.js';
import { timestamp } from '../schema/values.js';
import { checkedKey, checkedRequestId } from '../values.js';
import { ROW_WRITE } from './entity-operations.js';
import { OPERATIONS } from './operations.js';
import { type LogEntry } from '../../operations/log-entry.js';
import { entryOf, type StoredCommand } from '../../operations/stored-forms.js';
import { PARAMETER_CHANGE } from '../records/parameters.js';

/** The bytes of a command: the payload of its log entry. Equal commands give equal bytes. */
export function encodeCommand(command: Command): Uint8Array {
  return encoded(fieldsOf(command), COMMAND.write);
}

/**
 * The command that a log entry carries, or why its payload holds none; never throws.
 *
 * A value to set may outlive the entry by years, so it is copied if it would keep a large buffer alive. A value to compare with
 * shares the payload's buffer.
 */
export function decodeCommand(bytes: Uint8Array): Decoded<Command> {
  return decoded(bytes, 'a command', readCommand);
}

/** Like `decodeCommand`, but returns the node's own type. */
export function decodeEntry(bytes: Uint8Array): Decoded<LogEntry> {
  return decoded(bytes, 'a command', readEntry);
}

function readEntry(reader: Reader): LogEntry {
  return entryOf(readCommand(reader));
}

interface ExpiryFields {
  readonly name: string;
  readonly armedAt: LogIndex;
  readonly lock: boolean;
  readonly hold: boolean;
  readonly agoMs: number;
}

/** A key, a lock or a hold has expired, unless it was extended since. */
const EXPIRY_FIELDS = message<ExpiryFields>('Lapse', {
  name: text(1, checkedKey),
  armedAt: unsigned(2, positive), // The index of the log entry that set its time to live.
  lock: bool(3), // If neither this nor `hold` is set, it is a key.
  hold: bool(50),
  agoMs: unsigned(51), // For a key: how long before the command's time it expired. From cluster version 3 on.
});

const EXPIRY: Codec<Expiry> = {
  layout: EXPIRY_FIELDS.layout,
  write: (writer, { space, name, armedAt, agoMs = 0 }) =>
    EXPIRY_FIELDS.write(writer, { name, armedAt, lock: space === 'lock', hold: space === 'hold', agoMs }),
  read: (reader) => {
    const { name, armedAt, lock, hold, agoMs } = EXPIRY_FIELDS.read(reader);
    const space = hold ? 'hold' : lock ? 'lock' : 'key';
    return agoMs === 0 ? { space, name, armedAt } : { space, name, armedAt, agoMs };
  },
};

/** A leader's reading of the lease clock, when it proposed the command. */
const TICK = message<Tick>('Tick', {
  nowMs: unsigned(1),
  /** A log index that was committed at this reading; the lease clock stores both as a mark. 0 for none. */
  committed: unsigned(2),
  /** The lease clock drops its earlier marks, because no running lease needs them. */
  forgets: bool(3),
});

/** Removes pages of history, unless a hold protects a time that they cover. */
const TRIM = message<Trim>('Trim', {
  /** The range of page names (key length, key, oldest revision; numbers in hexadecimal), without `to`. Empty is an open end. */
  from: text(1),
  to: text(2),
  keep: unsigned(3), // Removes pages with at least this many newer revisions; 0 for none.
  before: timestamp(4), // Also removes pages that were superseded before this time.
  keys: optional(several(5, PRESENT_TEXT)), // Only the pages of these keys; none for all.
});

/** Frees the space of deleted or expired keys and of free locks, unless a hold, a write intent or a range move protects them. */
const RECLAIM = message<Reclaim>('Reclaim', {
  keys: several(1, PRESENT_TEXT),
  locks: several(2, PRESENT_TEXT),
  stripBeforeMs: unsigned(3), // A key that was deleted or expired before this wall time loses its value and its history; 0 for none.
  removeBeforeMs: unsigned(4), // A key or a lock that was deleted, released or expired before this wall time loses its entry; 0 for none.
  policies: optional(several(5, PRESENT_TEXT)), // The prefix of the retention policy of these keys, and those of the policies nested in it.
});

type Block = Extract<SequenceTake, { type: 'Block' }>;
type Part = Extract<SequenceTake, { type: 'Part' }>;

/** Reserves a new block of a sequence's values. The caller gets the first ones, and the leader keeps the rest. */
const BLOCK = message<Block>('SequenceBlock', {
  type: 'Block',
  window: unsigned(1, positive), // The number of values.
  keepsRow: optional(bool(2)), // The allocation of an idempotency key is kept in a row. From cluster version 9 on.
});

/** Takes values from the block of a sequence that the leader has already reserved. */
const PART = message<Part>('SequencePart', {
  type: 'Part',
  start: signed(1),
  revision: unsigned(2), // The revision that the sequence got when the block was reserved.
  incarnation: unsigned(3),
  createdAt: needed(timestamp(4)), // The creation time of the record.
  keepsRow: optional(bool(5)), // The allocation of an idempotency key is kept in a row. From cluster version 9 on.
});

/**
 * The encoded command has `skipsDead` for a scan that skips deleted and expired keys. The decoded operation has the opposite
 * flag, `countsDead`.
 */
type CommandFields = StoredCommand & { readonly skipsDead?: true };

/**
 * An operation in the log, with its request and its time. A read is logged only if it found something expired, or reads a time
 * that the partition had not reached.
 */
export const COMMAND = hotMessage<CommandFields>(
  'Command',
  {
    requestId: text(1, checkedRequestId),
    basis: unsigned(2), // The request cannot have been applied at or below this index.
    stampedAt: needed(timestamp(3)),
    operation: oneOf<Operation>(OPERATIONS, 'Command holds no operation that this version knows'),
    lapsed: optional(repeated(20, EXPIRY)), // The expiries by the clock of the leader that proposed the command.
    /** The values that a reservation takes, as its leader planned them. Only with ReserveSequence. */
    take: optional(oneOf<SequenceTake>({ Block: [21, BLOCK], Part: [22, PART] })),
    trim: optionalPart(55, TRIM), // The history to remove. Only with a read.
    reclaim: optionalPart(90, RECLAIM), // Deleted and expired entries to reclaim. Only with a read.
    rows: optional(repeated(98, ROW_WRITE)), // Only with the Set of an entity's record. From cluster version 4 on.
    tick: optionalPart(95, TICK), // Advances the lease clock. From cluster version 3 on.
    /**
     * In a cluster that began at cluster version 1: the command was proposed after the upgrade. Commands without it are applied
     * by the rules of version 1.
     */
    isUpgraded: optional(bool(57)),
    /** If this command extends a key's time to live, the key records its previous expiry. From cluster version 3 on. */
    keepsExpiry: writtenAs(58, optional(bool(92))),
    /** The keys that this command expires are changes for watches. From cluster version 9 on. */
    tellsExpiries: optional(bool(140)),
    /** Only with a scan: deleted and expired keys do not count towards its limit of examined keys. */
    skipsDead: writtenAs(96, optional(bool(91))),
    /** From this command on, the partition archives versions in blocks of this size. From cluster version 3 on. */
    versionsPerBlock: optional(unsigned(97, atMost(BLOCK_SLOTS))),
    /** The times to live of the transactions that this command prepares count from it. From cluster version 8 on. */
    startsLeases: optional(bool(110)),
    /** If this command extends a key's time to live, the key records the time. From cluster version 9 on. */
    stampsExtension: optional(bool(125)),
    /** The keys that get a time to live from this command do not end by their date. From cluster version 9 on. */
    isUndated: optional(bool(126)),
    /** A version that this command replaces without history leaves a placeholder. From cluster version 9 on. */
    leavesPlaceholder: optional(bool(141)),
    /** The parameters of the partition that change from this command on. From cluster version 10 on. */
    parameters: optionalPart(150, PARAMETER_CHANGE),
  },
  (reader, { operation, take, trim, reclaim, rows }) => {
    if (rows !== undefined && operation.type !== 'Set') refuse(reader, 'rows', operation);
    if (take !== undefined && operation.type !== 'ReserveSequence') refuse(reader, 'take', operation);
    if (trim !== undefined && !isRead(operation)) refuse(reader, 'trim', operation);
    if (reclaim !== undefined && !isRead(operation)) refuse(reader, 'reclaim', operation);
  },
);

function refuse(reader: Reader, name: string, { type }: Operation): never {
  return malformed(reader, `Command.${name} is there, but the operation is ${type}`);
}

function fieldsOf(command: Command): CommandFields {
  const { operation } = command;
  return operation.type === 'Scan' && operation.countsDead !== true
    ? { ...command, skipsDead: true }
    : command;
}

function readCommand(reader: Reader): Command {
  const fields = COMMAND.read(reader);
  const { operation } = fields;
  makeKeepable(operation);
  if (fields.rows !== undefined) for (const row of fields.rows) keepValueOf(row);
  if (fields.skipsDead === undefined)
    return operation.type === 'Scan' ? { ...fields, operation: { ...operation, countsDead: true } } : fields;
  const { skipsDead, ...command } = fields;
  return command;
}

/** Copies the values that would keep a large buffer in memory. The operation was just decoded, so it can be changed in place. */
function makeKeepable(operation: Operation | undefined): void {
  if (operation?.type === 'Set') keepValueOf(operation);
  if (operation?.type !== 'CommitAtOnce' && operation?.type !== 'Prepare') return;
  for (const write of operation.writes) keepValueOf(write);
  if (operation.type === 'CommitAtOnce') operation.joined?.forEach((write) => makeKeepable(write.operation));
}

function keepValueOf(write: { readonly type?: string; readonly key?: string; value?: Value }): void {
  if (write.value) write.value = keepable(write.value);
}
