/** Which operations a partition refuses because their keys are frozen or belong to another partition. */

import { mapGet } from '../../collections/ordered-map.js';
import type { LogIndex } from '../../machine/units.js';
import type { Operation } from '../../operations/command.js';
import { refusalOf } from '../../operations/operation.js';
import {
  TransactionCode,
  type LockNeed,
  type Observation,
  type StagedWrite,
  type TransactionOutcome,
} from '../../operations/transaction-command.js';
import { keySpaceOf } from '../../keys/partition-of-key.js';
import type { Answer, Contents } from '../contents.js';
import { recordOf } from '../transactions/transaction-records.js';
import { preparedIn } from '../transactions/write-intents.js';
import {
  hasMovedAfter,
  hasMovedSince,
  isFrozen,
  mayChange,
  ownsAll,
  ownsKey,
  type Ownership,
} from './ownership.js';
import { isKeyRead, isKeyWrite, nameIn } from '../../operations/operation-table.js';

export const RANGE_QUIESCED: TransactionOutcome = {
  family: 'transaction',
  code: TransactionCode.aborted,
  refusal: 'rangeQuiesced',
};

/**
 * The refusal of an operation whose keys are moving or belong to another partition; undefined if it may be executed.
 *
 * @param basis for a write: a log index that was applied before it was first sent. A write that was sent before its range
 *   came here is refused too. So `moved` is final for all copies of a request, even if the range returns, and the gateway
 *   may send the write elsewhere.
 */
export function fenced(contents: Contents, operation: Operation, basis?: LogIndex): Answer | undefined {
  const { ownership } = contents;
  if (ownership === undefined || ('ephemeral' in operation && operation.ephemeral === true)) return undefined;
  if (isKeyWrite(operation)) {
    const { key } = operation;
    const since = mapGet(ownership.ranges, keySpaceOf(key))?.activatedIndex ?? 0;
    if (!ownsKey(contents, key) || (basis !== undefined && basis < since)) return moved(operation);
    return isFrozen(contents, key) ? frozen(operation) : undefined;
  }
  if (isKeyRead(operation)) return ownsKey(contents, operation.key) ? undefined : moved(operation);
  switch (operation.type) {
    case 'Scan': {
      const { group, inRange, prefix, afterMove = 0 } = operation;
      const isOfAll = group !== undefined && inRange !== true;
      const isServed = isOfAll ? !hasMovedAfter(ownership, prefix, afterMove) : ownsAll(ownership, operation);
      return isServed ? undefined : moved(operation);
    }
    case 'AcquireTransactionLocks': {
      const { needs } = operation;
      if (!needs.every((need) => mayLock(ownership, need))) return moved(operation);
      const waits = needs.some((need) => need.type === 'KeyLock' && isFrozen(contents, need.key));
      return waits ? frozen(operation) : undefined;
    }
    case 'Prepare':
    case 'CommitAtOnce': {
      const { transaction, writes, reads } = operation;
      // A repeated request is not refused here: it must get the outcome of the first one.
      if ((preparedIn(contents, transaction) ?? recordOf(contents, transaction)) !== undefined)
        return undefined;
      // The vote on a shared commit refuses only the members whose keys move.
      const isShared = operation.type === 'Prepare' && operation.members !== undefined;
      return isShared || servesCommit(contents, writes, reads) ? undefined : QUIESCED;
    }
    case 'Validate':
      return mayValidate(ownership, operation.reads) ? undefined : QUIESCED;
    default:
      return undefined;
  }
}

/** Whether the partition may accept these writes, and validate these reads. */
export function servesCommit(
  contents: Contents,
  writes: readonly StagedWrite[],
  reads: readonly Observation[],
): boolean {
  const { ownership } = contents;
  if (ownership === undefined) return true;
  return writes.every(({ key }) => mayChange(contents, key)) && mayValidate(ownership, reads);
}

function mayLock(ownership: Ownership, need: LockNeed): boolean {
  return need.type === 'KeyLock' ? ownsKey({ ownership }, need.key) : ownsAll(ownership, need);
}

function mayValidate(ownership: Ownership, reads: readonly Observation[]): boolean {
  return reads.every((read) =>
    read.type === 'Key' ? ownsKey({ ownership }, read.key) : !hasMovedSince(ownership, read, read.at),
  );
}

const QUIESCED: Answer = {
  outcome: RANGE_QUIESCED,
  reason: 'keys of the transaction are moving to another partition, or have moved: run it again',
};

function moved(operation: Operation): Answer {
  const reason = `the range of ${nameIn(operation)} has moved`;
  return { outcome: refusalOf(operation, 'mustRetry'), reason, fence: 'moved' };
}

function frozen(operation: Operation): Answer {
  const reason = `the range of ${nameIn(operation)} is moving to another partition`;
  return { outcome: refusalOf(operation, 'mustRetry'), reason, fence: 'frozen' };
}
