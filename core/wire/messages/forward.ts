/**
 * Operations handed from one node to another, and the answers. The group stands in the `NodeMessage` around them.
 *
 * The codecs are written by hand: this is what clients ask of nodes that do not lead.
 */

import { unreachable } from '../../machine/assert.js';
import type { LogIndex } from '../../machine/units.js';
import type {
  Executed,
  Forward,
  ForwardAnswer,
  Fence,
  ForwardResult,
  TryAgain,
} from '../../messages/node-message.js';
import type { Operation, Outcome } from '../../operations/command.js';
import type { TransactionId } from '../../operations/transaction-command.js';
import {
  malformed,
  readNested,
  readText,
  readUnsigned,
  skipField,
  writeNested,
  writePresentText,
  writeText,
  writeUnsigned,
  type Reader,
  type Writer,
} from '../fields.js';
import { HOLD_OUTCOME } from '../operations/hold-operations.js';
import { LOCK_OUTCOME } from '../operations/lock-operations.js';
import { OPERATION } from '../operations/operations.js';
import { OUTCOME, PAGE } from '../operations/outcomes.js';
import { bool, text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { SEQUENCE_OUTCOME } from '../records/sequence-records.js';
import { TRANSACTION_OUTCOME } from '../operations/transaction-outcomes.js';
import { checkedRequestId } from '../values.js';
import { RANGE_OUTCOME } from '../operations/range-operations.js';
import { optionalPart } from '../schema/parts.js';

export function writeForward(writer: Writer, message: Forward): void {
  writeText(writer, 10, message.requestId);
  writeUnsigned(writer, 16, message.basis);
  OPERATION.write(writer, message.operation);
  if (message.within !== undefined) writeText(writer, 482, message.within);
}

/** The values in it are views of the input: the leader makes a command of them at once, which copies. */
export function readForward(reader: Reader): Omit<Forward, 'group'> {
  let requestId = '';
  let basis = 0;
  let operation: Operation | undefined;
  let within = '';
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        requestId = readText(reader, 'Forward.request_id');
        break;
      case 16:
        basis = readUnsigned(reader, 'Forward.basis');
        break;
      case 482:
        within = readText(reader, 'Forward.within');
        break;
      default: {
        const read = OPERATION.read(reader, tag);
        if (read === undefined) skipField(reader, tag);
        else operation = read;
      }
    }
  }
  if (operation === undefined) malformed(reader, 'Forward holds no operation that this version knows');
  return {
    type: 'Forward',
    requestId: checkedRequestId(reader, requestId, 'Forward.request_id'),
    basis: basis as LogIndex,
    operation,
    ...(within === '' ? {} : { within: within as TransactionId }),
  };
}

export function writeForwardAnswer(writer: Writer, message: ForwardAnswer): void {
  writeText(writer, 10, message.requestId);
  const { result } = message;
  switch (result.type) {
    case 'Executed':
      writeNested(writer, 18, result, writeExecuted);
      return;
    case 'TryAgain':
      writeNested(writer, 26, result, TRY_AGAIN.write);
      return;
    default:
      unreachable(result);
  }
}

/** The value in it is a view of the input: it goes to the client, and then is gone. */
export function readForwardAnswer(reader: Reader): Omit<ForwardAnswer, 'group'> {
  let requestId = '';
  let result: ForwardResult | undefined;
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        requestId = readText(reader, 'ForwardAnswer.request_id');
        break;
      case 18:
        result = readNested(reader, readExecuted);
        break;
      case 26:
        result = readNested(reader, TRY_AGAIN.read);
        break;
      default:
        skipField(reader, tag);
    }
  }
  if (result === undefined) malformed(reader, 'ForwardAnswer holds no result that this version knows');
  return {
    type: 'ForwardAnswer',
    requestId: checkedRequestId(reader, requestId, 'ForwardAnswer.request_id'),
    result,
  };
}

const FENCE = message<Fence>('Fence', { isMoved: bool(1), basis: unsigned(2), index: unsigned(3) });

/** `atLeader` is said within a node only. */
const TRY_AGAIN = message<Omit<TryAgain, 'atLeader'>>('TryAgain', {
  type: 'TryAgain',
  leader: unsigned(1),
  reason: text(2),
  overloaded: bool(3),
  fence: optionalPart(4, FENCE),
});

function writeExecuted(writer: Writer, result: Executed): void {
  const { outcome } = result;
  if (outcome.family === undefined) writeNested(writer, 10, outcome, OUTCOME.write);
  writeUnsigned(writer, 16, result.index);
  if (result.reason !== undefined) writePresentText(writer, 26, result.reason);
  if (outcome.family === 'page') writeNested(writer, 34, outcome, PAGE.write);
  if (outcome.family === 'lock') writeNested(writer, 42, outcome, LOCK_OUTCOME.write);
  if (outcome.family === 'sequence') writeNested(writer, 50, outcome, SEQUENCE_OUTCOME.write);
  if (outcome.family === 'transaction') writeNested(writer, 58, outcome, TRANSACTION_OUTCOME.write);
  if (outcome.family === 'hold') writeNested(writer, 402, outcome, HOLD_OUTCOME.write);
  if (outcome.family === 'range') writeNested(writer, 410, outcome, RANGE_OUTCOME.write);
}

function readExecuted(reader: Reader): Executed {
  let outcome: Outcome | undefined;
  let index = 0;
  let reason: string | undefined;
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        outcome = readNested(reader, OUTCOME.read);
        break;
      case 16:
        index = readUnsigned(reader, 'Executed.index');
        break;
      case 26:
        reason = readText(reader, 'Executed.reason');
        break;
      case 34:
        outcome = readNested(reader, PAGE.read);
        break;
      case 42:
        outcome = readNested(reader, LOCK_OUTCOME.read);
        break;
      case 50:
        outcome = readNested(reader, SEQUENCE_OUTCOME.read);
        break;
      case 58:
        outcome = readNested(reader, TRANSACTION_OUTCOME.read);
        break;
      case 410:
        outcome = readNested(reader, RANGE_OUTCOME.read);
        break;
      case 402:
        outcome = readNested(reader, HOLD_OUTCOME.read);
        break;
      default:
        skipField(reader, tag);
    }
  }
  if (outcome === undefined) malformed(reader, 'Executed holds no outcome that this version knows');
  const executed: Executed = { type: 'Executed', outcome, index: index as LogIndex };
  return reason === undefined ? executed : { ...executed, reason };
}
