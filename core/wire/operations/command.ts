/** Log entry payloads: an operation as it is replicated. What all of them have is written by hand: every write is one. */

import { ZERO_TIMESTAMP } from '../../clock/hybrid-clock.js';
import type { LogIndex } from '../../machine/units.js';
import type {
  Command,
  Expiry,
  Operation,
  Reclaim,
  SequenceTake,
  Tick,
  Trim,
} from '../../operations/command.js';
import type { Decoded } from '../../data/decoded.js';
import {
  decoded,
  encoded,
  keepable,
  malformed,
  positive,
  readNested,
  readText,
  readUnsigned,
  skipField,
  writeBool,
  writeNested,
  writeText,
  writeUnsigned,
  type Reader,
  type Writer,
} from '../fields.js';
import { OPERATION } from './operations.js';
import { bool, needed, readBool, signed, text, unsigned } from '../schema/kinds.js';
import type { Codec } from '../schema/field.js';
import { message } from '../schema/message.js';
import { optional } from '../schema/optional.js';
import { oneOf } from '../schema/one-of.js';
import { timestamp } from '../schema/values.js';
import { keepableWrite } from './transaction-parts.js';
import { checkedKey, checkedRequestId, readTimestamp, writeTimestamp } from '../values.js';
import { TEXTS } from '../records/map-records.js';
import { several } from '../schema/parts.js';
import { isRead } from '../../operations/operation-table.js';

/** The bytes of a command: the payload of its log entry. Equal commands give equal bytes. */
export function encodeCommand(command: Command): Uint8Array {
  return encoded(command, writeCommand);
}

/**
 * The command that a log entry carries, or why its payload holds none; never throws.
 *
 * The value to be set may outlive the entry by years, so it never keeps a large buffer alive. The one to be compared
 * with is a view of the payload.
 */
export function decodeCommand(bytes: Uint8Array): Decoded<Command> {
  return decoded(bytes, 'a command', readCommand);
}

function writeCommand(writer: Writer, command: Command): void {
  writeText(writer, 10, command.requestId);
  writeUnsigned(writer, 16, command.basis);
  writeTimestamp(writer, 26, command.stampedAt);
  OPERATION.write(writer, command.operation);
  for (const expiry of command.lapsed ?? []) writeNested(writer, 162, expiry, EXPIRY.write);
  if (command.take !== undefined) TAKE.write(writer, command.take);
  if (command.trim !== undefined) writeNested(writer, 442, command.trim, TRIM.write);
  writeBool(writer, 456, command.isUpgraded === true);
  writeBool(writer, 736, command.keepsExpiry === true);
  if (command.reclaim !== undefined) writeNested(writer, 722, command.reclaim, RECLAIM.write);
  if (command.tick !== undefined) writeNested(writer, 762, command.tick, TICK.write);
  if (command.operation.type === 'Scan') writeBool(writer, 728, command.operation.countsDead !== true);
}

function readCommand(reader: Reader): Command {
  let requestId = '';
  let basis = 0;
  let stampedAt = ZERO_TIMESTAMP;
  let operation: Operation | undefined;
  const lapsed: Expiry[] = [];
  let take: SequenceTake | undefined;
  let trim: Trim | undefined;
  let reclaim: Reclaim | undefined;
  let tick: Tick | undefined;
  let isUpgraded = false;
  let keepsExpiry = false;
  let skipsDead = false;
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        requestId = readText(reader, 'Command.request_id');
        break;
      case 16:
        basis = readUnsigned(reader, 'Command.basis');
        break;
      case 26:
        stampedAt = readTimestamp(reader);
        break;
      case 162:
        lapsed.push(readNested(reader, EXPIRY.read));
        break;
      case 170:
      case 178:
        take = TAKE.read(reader, tag);
        break;
      case 442:
        trim = readNested(reader, TRIM.read);
        break;
      case 728:
        skipsDead = readBool(reader, 'Command.skips_dead');
        break;
      case 722:
        reclaim = readNested(reader, RECLAIM.read);
        break;
      case 456:
        isUpgraded = readBool(reader, 'Command.is_upgraded');
        break;
      case 736:
        keepsExpiry = readBool(reader, 'Command.keeps_expiry');
        break;
      case 762:
        tick = readNested(reader, TICK.read);
        break;
      default: {
        const read = OPERATION.read(reader, tag);
        if (read === undefined) skipField(reader, tag);
        else operation = read;
      }
    }
  }
  if (operation === undefined) malformed(reader, 'Command holds no operation that this version knows');
  if (stampedAt.node === 0) malformed(reader, 'Command.stamped_at is missing');
  if (take !== undefined && operation.type !== 'ReserveSequence') {
    malformed(reader, `Command.take is there, but the operation is ${operation.type}`);
  }
  if (trim !== undefined && !isRead(operation)) {
    malformed(reader, `Command.trim is there, but the operation is ${operation.type}`);
  }
  if (reclaim !== undefined && !isRead(operation)) {
    malformed(reader, `Command.reclaim is there, but the operation is ${operation.type}`);
  }
  operation = keepableOperation(operation);
  if (operation.type === 'Scan' && !skipsDead) operation = { ...operation, countsDead: true };
  const plain = {
    requestId: checkedRequestId(reader, requestId, 'Command.request_id'),
    basis: basis as LogIndex,
    stampedAt,
    operation,
  };
  if (lapsed.length === 0 && (take ?? trim ?? reclaim ?? tick) === undefined && !isUpgraded && !keepsExpiry)
    return plain;
  return {
    ...plain,
    ...(lapsed.length === 0 ? {} : { lapsed }),
    ...(take === undefined ? {} : { take }),
    ...(trim === undefined ? {} : { trim }),
    ...(reclaim === undefined ? {} : { reclaim }),
    ...(tick === undefined ? {} : { tick }),
    ...(isUpgraded ? { isUpgraded } : {}),
    ...(keepsExpiry ? { keepsExpiry } : {}),
  };
}

/** The operation with the values that it sets where they may stay. */
function keepableOperation(operation: Operation): Operation {
  switch (operation.type) {
    case 'Set':
      return operation.value === null ? operation : { ...operation, value: keepable(operation.value) };
    case 'Prepare':
    case 'CommitAtOnce':
      return { ...operation, writes: operation.writes.map(keepableWrite) };
    default:
      return operation;
  }
}

/** Whether it is a lock or a hold that has come to its end; of neither, a key. */
interface ExpiryFields {
  readonly name: string;
  readonly armedAt: LogIndex;
  readonly lock: boolean;
  readonly hold: boolean;
  readonly agoMs: number;
}

const EXPIRY_FIELDS = message<ExpiryFields>('Lapse', {
  name: text(1, checkedKey),
  armedAt: unsigned(2, positive),
  lock: bool(3),
  hold: bool(50),
  agoMs: unsigned(51),
});

const EXPIRY: Codec<Expiry> = {
  write: (writer, { space, name, armedAt, agoMs = 0 }) =>
    EXPIRY_FIELDS.write(writer, { name, armedAt, lock: space === 'lock', hold: space === 'hold', agoMs }),
  read: (reader) => {
    const { name, armedAt, lock, hold, agoMs } = EXPIRY_FIELDS.read(reader);
    const space = hold ? 'hold' : lock ? 'lock' : 'key';
    return agoMs === 0 ? { space, name, armedAt } : { space, name, armedAt, agoMs };
  },
};

const TICK = message<Tick>('Tick', { nowMs: unsigned(1), committed: unsigned(2), forgets: bool(3) });

const TRIM = message<Trim>('Trim', {
  from: text(1),
  to: text(2),
  keep: unsigned(3),
  before: timestamp(4),
  keys: optional(several(5, TEXTS)),
});

const RECLAIM = message<Reclaim>('Reclaim', {
  keys: several(1, TEXTS),
  locks: several(2, TEXTS),
  stripBeforeMs: unsigned(3),
  removeBeforeMs: unsigned(4),
});

type Block = Extract<SequenceTake, { type: 'Block' }>;
type Part = Extract<SequenceTake, { type: 'Part' }>;

const TAKE = oneOf<SequenceTake>({
  Block: [21, message<Block>('Block', { type: 'Block', window: unsigned(1, positive) })],
  Part: [
    22,
    message<Part>('Part', {
      type: 'Part',
      start: signed(1),
      revision: unsigned(2),
      incarnation: unsigned(3),
      createdAt: needed(timestamp(4)),
    }),
  ],
});
