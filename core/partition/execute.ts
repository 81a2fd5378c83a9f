/** Executes one operation on the contents of a partition, and answers reads. */

import { added } from '../collections/list.js';
import { assert, unreachable } from '../machine/assert.js';
import type { LogIndex } from '../machine/units.js';
import { KeyValueCode, type Named, type Outcome, type ReadOperation } from '../operations/command.js';
import type { LogEntry } from '../operations/log-entry.js';
import { isKeyRead, isRangeOperation, isRead, nameIn } from '../operations/operation-table.js';
import { refusalOf } from '../operations/operation.js';
import { RangeCode } from '../operations/range-command.js';
import type { Answer, Change, Contents, Separated } from './contents.js';
import { eraseKey } from './dead/erase.js';
import { rowsToErase, writeRows, type ExecutedWrite } from './entity-rows.js';
import { readKeys, writeKey } from './keys.js';
import { readLock, writeLock } from './locks.js';
import { NOTHING_AT_HAND, type AtHand } from './mvcc/archived-revisions.js';
import { releasePages } from './mvcc/archiving.js';
import { readFloor, setFloor, writeHold } from './mvcc/holds.js';
import { exportRange, type Source } from './ranges/export.js';
import { fenced } from './ranges/fence.js';
import { changeMap } from './ranges/map-writes.js';
import { writeMove } from './ranges/moving.js';
import { sizeOfSpan } from './ranges/size.js';
import { readSequence, writeSequence } from './sequences.js';
import { comeTo, intentsIn } from './transactions/blocking.js';
import type { Moment } from './transactions/publish.js';
import { readTransaction, writeTransaction } from './transactions/two-phase-commit.js';

/** The context of a log entry that is being applied. */
export interface Applying {
  readonly index: LogIndex;
  readonly entry: LogEntry;
  readonly window: number;
  apart: Separated;
  /** The writes that the entry has executed so far, without those that were postponed with `mustRetry`. */
  executed: readonly ExecutedWrite[];
}

/** Executes one operation of a log entry. If it sets the record of an entity, also writes the entity's rows that come with it. */
export function executeNamed(
  contents: Contents,
  applying: Applying,
  { requestId = applying.entry.requestId, basis = applying.entry.basis, operation, take, rows }: Named,
): Change {
  const { index, entry, window, apart } = applying;
  assert(operation !== undefined, () => `entry ${index} executes a write that was put off`);
  const { stampedAt, keepsExpiry, stampsExtension, leavesPlaceholder, isUndated, startsLeases } = entry;
  const command = {
    requestId,
    basis,
    stampedAt,
    operation,
    keepsExpiry,
    stampsExtension,
    leavesPlaceholder,
    isUndated,
    startsLeases,
    take,
  };
  const moment = { index, command, window, apart };
  const erased = rowsToErase(contents, operation);
  if (erased !== undefined) {
    const outcome = refusalOf(operation, 'mustRetry');
    const reason = 'its rows are too many for one command';
    return { contents: writeRows(contents, moment, erased, applying), outcome, reason };
  }
  const change = releasePages(execute(contents, moment));
  const { outcome, pages } = change;
  if (outcome.code === KeyValueCode.mustRetry && pages === undefined) return change;
  applying.executed = added(applying.executed, { command, outcome, pages });
  const written = rows !== undefined && outcome.code === KeyValueCode.set ? rows : change.rows;
  if (written === undefined) return change;
  return { contents: writeRows(change.contents, moment, written, applying), outcome };
}

function execute(contents: Contents, moment: Moment): Change {
  const { index, command, apart } = moment;
  const { operation } = command;
  const refused = fenced(contents, operation, command.basis);
  if (refused !== undefined) return { contents, ...refused };
  const blockers = intentsIn(contents, operation);
  if (blockers.length > 0) {
    const reason = `${nameIn(operation)} is about to be written by the transaction ${blockers.join(', ')}`;
    // The partition's time advances although the read has to wait, so the read need not go through the log again.
    return { contents: comeTo(contents, operation), outcome: refusalOf(operation, 'mustRetry'), reason };
  }
  if (isRead(operation)) {
    return isRangeOperation(operation)
      ? { contents, outcome: refusalOf(operation, 'errored'), reason: 'this read is not for the log' }
      : { contents: comeTo(contents, operation), ...answerRead(contents, operation, WITHOUT_VALUES) };
  }
  switch (operation.type) {
    case 'Delete':
      return (
        (operation.erases && eraseKey(contents, operation.key, operation.belowRevision)) ??
        writeKey(contents, index, command, operation, apart)
      );
    case 'Set':
    case 'Extend':
      return writeKey(contents, index, command, operation, apart);
    case 'AcquireLock':
    case 'ExtendLock':
    case 'ReleaseLock':
      return writeLock(contents, index, command, operation);
    case 'CreateSequence':
    case 'UpdateSequence':
    case 'ReserveSequence':
    case 'DeleteSequence':
      return writeSequence(contents, index, command, operation);
    case 'AcquireHold':
    case 'RenewHold':
    case 'ReleaseHold':
      return writeHold(contents, index, command, operation);
    case 'SetFloor':
      return setFloor(contents, operation);
    case 'Prepare':
    case 'CommitAtOnce':
    case 'Decide':
    case 'Settle':
    case 'Finish':
      return writeTransaction(contents, moment, operation);
    case 'ChangeMap':
      return changeMap(contents, command, operation);
    case 'BeginSending':
    case 'BeginReceiving':
    case 'ImportRange':
    case 'FreezeRange':
    case 'CedeRange':
    case 'ActivateRange':
    case 'CancelMove':
    case 'PurgeRange':
      return writeMove(contents, moment, operation);
    case 'AskEntity':
      return {
        contents,
        outcome: refusalOf(operation, 'errored'),
        reason: 'the log holds the results of messages to entities, not the messages',
      };
    case 'AcquireTransactionLocks':
    case 'ReleaseTransactionLocks':
      return {
        contents,
        outcome: refusalOf(operation, 'errored'),
        reason: "locks of transactions are in their leader's memory, not in the log",
      };
    default:
      return unreachable(operation);
  }
}

/** A read that is applied from the log only applies expiries and returns no values, so every separated value is read as empty. */
const NO_BYTES = new Uint8Array(0);
const WITHOUT_VALUES: AtHand = { valueOf: () => NO_BYTES, versionsOf: () => undefined };

/** The outcome of a read of the present state. Entries count as live until their expiry is applied. */
export function executeRead(contents: Contents, operation: ReadOperation): Outcome {
  return answerRead(contents, operation).outcome;
}

/** Like `executeRead`, with the reason for a refusal. `atHand` gives access to separated values and archived revisions. */
export function answerRead(
  contents: Source,
  operation: ReadOperation,
  atHand: AtHand = NOTHING_AT_HAND,
): Answer {
  const refused = fenced(contents, operation);
  if (refused !== undefined) return refused;
  if (isKeyRead(operation) || operation.type === 'Scan') return readKeys(contents, operation, atHand);
  switch (operation.type) {
    case 'ExportRange':
      return exportRange(contents, operation, atHand);
    case 'MeasureRange': {
      const size = sizeOfSpan(contents, operation.span);
      return { outcome: { family: 'range', code: RangeCode.done, phase: 'none', size } };
    }
    case 'GetLock':
      return readLock(contents, operation);
    case 'GetSequence':
      return readSequence(contents, operation);
    case 'Validate':
    case 'GetDecision':
      return readTransaction(contents, operation);
    case 'GetFloor':
      return readFloor(contents);
    default:
      return unreachable(operation);
  }
}
