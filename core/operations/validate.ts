/** Checks the operations of clients at the node that receives them, so that no invalid one is ever proposed. */

import type { Timestamp } from '../clock/hybrid-clock.js';
import { isRowKey } from '../keys/row-keys.js';
import { OWN_REQUEST_ID_PREFIX, type Batch, type Operation, type RequestId } from './command.js';
import type { HandledFields } from './handled-fields.js';
import {
  ALL_SET_FLAGS,
  CONDITION_FLAGS,
  MAX_EXPIRES_MS,
  MAX_VALUE_BYTES,
  type ScanOperation,
  type SetOperation,
  type KeyRead,
  type KeyValueWrite,
  type WriteConditions,
} from './key-value-command.js';
import type { ExtendLockOperation, LockOperation } from './lock-command.js';
import { isEntityKey } from './entity-command.js';
import { problemWithEntityKey } from './validate-entity.js';
import { problemWithHold } from './validate-hold.js';
import { brokenText, problemWithName, problemWithPlace } from './validate-name.js';
import { problemWithSequence } from './validate-sequence.js';
import { problemWithTransaction, problemWithWait } from './validate-transaction.js';
import { isAboutHistoryHold } from './hold-command.js';
import { isKeyRead, isOfFamily, isRangeOperation } from './operation-table.js';
import { isJoinable, isUnrecorded, operationsIn } from './joined-writes.js';
import { workOf } from './stored-forms.js';

/** The longest request id, in UTF-16 units. */
export const MAX_REQUEST_ID_LENGTH = 128;

export { MAX_EXPIRES_MS, MAX_VALUE_BYTES };

/** Returns the problem with a client's request id, as text for its sender; undefined for a valid one. */
export function problemWithId(requestId: RequestId): string | undefined {
  if (requestId.length === 0 || requestId.length > MAX_REQUEST_ID_LENGTH) {
    return `a request id has 1 to ${MAX_REQUEST_ID_LENGTH} characters, but this one has ${requestId.length}`;
  }
  if (requestId.startsWith(OWN_REQUEST_ID_PREFIX)) {
    return `request ids that begin with "${OWN_REQUEST_ID_PREFIX}" are made by the nodes themselves`;
  }
  return undefined;
}

/** Returns the problem with the operation, as text for its sender; undefined for a valid one. */
export function problemWith(operation: Operation): string | undefined {
  if (isRangeOperation(operation)) return 'only nodes may move ranges and change the partition map';
  if (operation.type === 'AskEntity') return problemWithEntityKey(operation.key);
  if (isOfFamily(operation, 'key')) return problemWithPoint(operation);
  if (isOfFamily(operation, 'page')) return problemWithScan(operation);
  if (isOfFamily(operation, 'lock')) return problemWithLock(operation);
  if (isOfFamily(operation, 'sequence')) return problemWithSequence(operation);
  return isOfFamily(operation, 'hold') ? problemWithHold(operation) : problemWithTransaction(operation);
}

/**
 * Like `problemWith`, for operations outside of transactions and scripts. These may read the reserved keys of entities. Nodes may
 * also use the keys of history holds.
 */
export function problemWithRequest(operation: Operation, isInternal: boolean = false): string | undefined {
  if (isInternal && isRangeOperation(operation)) return undefined;
  if (operation.type === 'AskEntity' && operation.envelope !== undefined && !isInternal)
    return 'only nodes may send a message with an envelope';
  if (workOf(operation).type === 'Batch') return 'only nodes may join writes';
  if (isUnrecorded(operation)) return 'only a joined transaction may be without a record';
  // A node may list entities or their rows. Check that like any scan, with the first character dropped so that the prefix is not
  // reserved.
  if (
    isInternal &&
    operation.type === 'Scan' &&
    (isEntityKey(operation.prefix) || isRowKey(operation.prefix))
  )
    return problemWithScan({ ...operation, prefix: operation.prefix.slice(1) });
  if (isInternal && isAboutHistoryHold(operation)) {
    if (operation.type === 'Set') return problemWithSet(operation);
    if (isKeyRead(operation)) return problemWithRead(operation);
  }
  if (isInternal && operation.type === 'Delete' && operation.erases === true && operation.ephemeral !== true)
    return isEntityKey(operation.key)
      ? problemWithEntityKey(operation.key)
      : problemWith({ type: 'Delete', key: operation.key });
  if (operation.type !== 'Get' || !isEntityKey(operation.key)) return problemWith(operation);
  return problemWithEntityKey(operation.key) ?? problemWithRead(operation);
}

export function problemWithBatch(batch: Batch): string | undefined {
  const operations = operationsIn(batch.operations);
  const locks = operations.filter((operation) => 'resource' in operation).length;
  if (locks > 0 && locks < operations.length) return 'writes of locks and of keys cannot be joined';
  for (const operation of operations) {
    const problem = isJoinable(operation) ? problemWith(operation) : 'an operation cannot be joined';
    if (problem !== undefined) return problem;
  }
  return undefined;
}

function problemWithPoint(operation: KeyRead | KeyValueWrite): string | undefined {
  const problem = problemWithName('key', operation.key) ?? problemWithPlace('keys', operation.key);
  if (problem !== undefined) return problem;
  if (isKeyRead(operation)) return problemWithRead(operation);
  switch (operation.type) {
    case 'Set':
      return problemWithSet(operation);
    case 'Extend':
      return problemWithExpiry(operation.expiresMs) ?? problemWithConditions(operation.conditions);
    case 'Delete':
      return operation.erases
        ? 'a key is erased with `wavetank erase`, or its route'
        : problemWithConditions(operation.conditions);
  }
}

function problemWithSet(operation: SetOperation): string | undefined {
  const { flags, value, expiresMs } = operation;
  if (!Number.isSafeInteger(flags) || flags < 0 || flags > ALL_SET_FLAGS) {
    return `flags must be a sum of the bits 1, 2, 4, 8, 16 and 32, but are ${flags}`;
  }
  if (value !== null && value.length > MAX_VALUE_BYTES) return tooLarge('value', value.length);
  return (
    problemWithCompared(operation) ?? (expiresMs === undefined ? undefined : problemWithExpiry(expiresMs))
  );
}

function problemWithConditions(conditions: WriteConditions | undefined): string | undefined {
  if (conditions === undefined) return undefined;
  const { flags } = conditions;
  if ((flags & CONDITION_FLAGS) !== flags)
    return `flags must be a sum of the bits 4, 8, 16 and 32, but are ${flags}`;
  return problemWithCompared(conditions);
}

function problemWithCompared({ compareValue, compareRevision }: WriteConditions): string | undefined {
  if (!Number.isSafeInteger(compareRevision))
    return `compareRevision must be a whole number, but is ${compareRevision}`;
  if (compareValue === null || compareValue.length <= MAX_VALUE_BYTES) return undefined;
  return tooLarge('compareValue', compareValue.length);
}

function problemWithRead({ revision, at, statement }: KeyRead): string | undefined {
  if (revision !== undefined && at !== undefined) return 'a read is of a revision or of a time, not of both';
  if (revision !== undefined && (!Number.isSafeInteger(revision) || revision < 0)) {
    return `revision must be a whole number of 0 or more, but is ${revision}`;
  }
  return problemWithTime(at, statement);
}

function problemWithScan({
  prefix,
  from,
  to,
  limit,
  group,
  at,
  statement,
}: ScanOperation): string | undefined {
  const problem = problemWithName('prefix', prefix) ?? problemWithPlace('prefixes', prefix);
  if (problem !== undefined) return problem;
  for (const bound of [from, to]) {
    if (bound !== undefined && !bound.key.isWellFormed()) return brokenText('a bound');
  }
  if (!Number.isSafeInteger(limit) || limit < 1)
    return `limit must be a whole number of 1 or more, but is ${limit}`;
  if (group !== undefined && (!Number.isSafeInteger(group) || group < 1)) {
    return `the partition must be a whole number of 1 or more, but is ${group}`;
  }
  return problemWithTime(at, statement);
}

function problemWithLock(operation: LockOperation): string | undefined {
  const problem = problemWithName('resource', operation.resource);
  if (problem !== undefined || operation.type === 'GetLock') return problem;
  const { length } = operation.owner;
  if (length === 0) return 'the owner is empty';
  if (length > MAX_VALUE_BYTES) return tooLarge('owner', length);
  const ofLease = operation.type === 'ReleaseLock' ? undefined : problemWithExpiry(operation.expiresMs);
  const ofWait = 'waitMs' in operation ? problemWithWait(operation.waitMs) : undefined;
  return ofLease ?? ofWait ?? problemWithClaim(operation);
}

function problemWithClaim({
  claim,
  serial,
}: Pick<ExtendLockOperation, 'claim' | 'serial'>): string | undefined {
  if (claim === undefined) return serial === undefined ? undefined : 'a serial needs a claim';
  if (Number.isSafeInteger(claim) && claim >= 1 && Number.isSafeInteger(serial ?? 1) && (serial ?? 1) >= 1)
    return undefined;
  return `claim and serial must be whole numbers from 1 to ${Number.MAX_SAFE_INTEGER}`;
}

function problemWithExpiry(expiresMs: number): string | undefined {
  if (Number.isSafeInteger(expiresMs) && expiresMs >= 1 && expiresMs <= MAX_EXPIRES_MS) return undefined;
  return `expiresMs must be a whole number from 1 to ${MAX_EXPIRES_MS}, but is ${expiresMs}`;
}

/** Checks the time of a read; absent means now. Some wire formats use the zero timestamp for "now", but it is not valid here. */
function problemWithTime(at: Timestamp | undefined, statement: true | undefined): string | undefined {
  if (at === undefined) return statement && 'a statement snapshot needs a time to read at';
  const { node, wall, counter } = at;
  const whole = [node, wall, counter].every((each) => Number.isSafeInteger(each) && each >= 0);
  if (whole && node >= 1 && counter <= 0xffff_ffff) return undefined;
  return `the time to read at must be a timestamp of a node, but is ${wall}.${counter} of node ${node}`;
}

function tooLarge(field: string, bytes: number): string {
  return `${field} has ${bytes} bytes; at most ${MAX_VALUE_BYTES} are allowed`;
}

/** A new field needs a check, unless a client may send any value of its type. */
export type Handled = HandledFields<
  KeyValueWrite | KeyRead | ScanOperation | LockOperation,
  {
    Set: 'key' | 'value' | 'flags' | 'compareValue' | 'compareRevision' | 'expiresMs' | 'ephemeral';
    Delete: 'key' | 'conditions' | 'erases' | 'belowRevision' | 'ephemeral';
    Extend: 'key' | 'expiresMs' | 'conditions' | 'ephemeral';
    Get: 'key' | 'mode' | 'revision' | 'at' | 'tombstone' | 'statement' | 'ephemeral';
    Exists: 'key' | 'mode' | 'revision' | 'at' | 'tombstone' | 'statement' | 'ephemeral';
    Scan:
      | 'prefix'
      | 'group'
      | 'afterMove'
      | 'inRange'
      | 'isOwnTime'
      | 'countsDead'
      | 'from'
      | 'to'
      | 'limit'
      | 'at'
      | 'statement'
      | 'mode'
      | 'ephemeral';
    AcquireLock:
      'resource' | 'owner' | 'expiresMs' | 'claim' | 'waitMs' | 'waitedMs' | 'givesUp' | 'ephemeral';
    ExtendLock: 'resource' | 'owner' | 'expiresMs' | 'claim' | 'serial' | 'ephemeral';
    ReleaseLock: 'resource' | 'owner' | 'claim' | 'ephemeral';
    GetLock: 'resource' | 'ephemeral';
  }
>;
