/** What all operations have in common: a kind, a name, a partition, and the outcomes of a refusal. */

import { ZERO_TIMESTAMP } from '../clock/hybrid-clock.js';
import { revision, type GroupId } from '../machine/units.js';
import { bucketNamed, partitionOfKey, partitionOfKeySpace } from '../keys/partition-of-key.js';
import type { Operation, Outcome, ReadOperation } from './command.js';
import { KeyValueCode, type KeyValueOutcome } from './key-value-command.js';
import { HoldCode, HOLDS_GROUP, isAboutHistoryHold } from './hold-command.js';
import { nothing } from './hold-outcome.js';
import { LockCode } from './lock-command.js';
import { SEQUENCE_KEY_PREFIX, SequenceCode } from './sequence-command.js';
import { TransactionCode } from './transaction-command.js';
import { isRangeOperation, RangeCode, valueBytesOfBatch } from './range-command.js';

/** Whether an operation changes nothing. */
export function isRead(operation: Operation): operation is ReadOperation {
  switch (operation.type) {
    case 'Get':
    case 'Exists':
    case 'Scan':
    case 'GetLock':
    case 'GetSequence':
    case 'Validate':
    case 'GetDecision':
    case 'GetFloor':
    case 'ExportRange':
    case 'MeasureRange':
      return true;
    default:
      return false;
  }
}

/** The name that an operation refers to: a key, a prefix, a resource, a sequence, a transaction or a hold. */
export function nameIn(operation: Operation): string {
  if ('key' in operation) return operation.key;
  if ('prefix' in operation) return operation.prefix;
  if ('resource' in operation) return operation.resource;
  if ('name' in operation) return operation.name;
  if ('transaction' in operation) return operation.transaction;
  if ('hold' in operation) return operation.hold;
  return operation.type === 'AcquireHold' ? operation.holder : '';
}

/** The partition that an operation belongs to, unless its key space is registered (`placement/routing.ts`). */
export function groupOfOperation(operation: Operation, partitions: number): GroupId {
  if (isAboutHistoryHold(operation)) return HOLDS_GROUP;
  if ('key' in operation) return partitionOfKey(operation.key, partitions);
  if ('prefix' in operation) {
    return operation.group ?? partitionOfKeySpace(bucketNamed(operation.prefix), partitions);
  }
  if ('resource' in operation) return partitionOfKey(operation.resource, partitions);
  if ('name' in operation) return partitionOfKey(SEQUENCE_KEY_PREFIX + operation.name, partitions);
  return 'group' in operation ? operation.group : HOLDS_GROUP;
}

/**
 * The text that a request id is bound to. A retry has the same text; another operation with the same id, by mistake,
 * most likely has not.
 */
export function describeOperation(operation: Operation): string {
  const { type } = operation;
  const space = 'ephemeral' in operation && operation.ephemeral === true ? 'ephemeral ' : '';
  return `${space}${type.charAt(0).toLowerCase()}${type.slice(1)} ${nameIn(operation)}`;
}

/** Whether an operation concerns the holds of the cluster. Its outcome depends on all of them. */
export function isAboutHolds({ type }: Operation): boolean {
  return type === 'AcquireHold' || type === 'RenewHold' || type === 'ReleaseHold' || type === 'GetFloor';
}

/** The total size of an operation's values, in bytes. */
export function valueBytesIn(operation: Operation): number {
  switch (operation.type) {
    case 'Set':
      return operation.value?.length ?? 0;
    case 'Prepare':
    case 'CommitAtOnce':
      return operation.writes.reduce(
        (sum, write) => sum + (write.type === 'Set' ? (write.value?.length ?? 0) : 0),
        0,
      );
    case 'ImportRange':
      return valueBytesOfBatch(operation);
    default:
      return 0;
  }
}

export type Refusal = 'invalidInput' | 'mustRetry' | 'errored';

/** The outcome of an operation that was not executed, in the codes of its family. */
export function refusalOf(operation: Operation, why: Refusal): Outcome {
  switch (operation.type) {
    case 'Set':
    case 'Delete':
    case 'Extend':
    case 'Get':
    case 'Exists':
    case 'AskEntity':
      return refusal(KeyValueCode[why]);
    case 'Scan':
      return {
        family: 'page',
        code: KeyValueCode[why],
        items: [],
        hasMore: false,
        lastKey: '',
        at: ZERO_TIMESTAMP,
      };
    case 'AcquireLock':
    case 'ExtendLock':
    case 'ReleaseLock':
    case 'GetLock':
      return { family: 'lock', code: LockCode[why], fencingToken: 0, owner: null, expires: ZERO_TIMESTAMP };
    case 'AcquireHold':
    case 'RenewHold':
    case 'ReleaseHold':
    case 'GetFloor':
    case 'SetFloor':
      return nothing(HoldCode[why]);
    case 'CreateSequence':
    case 'UpdateSequence':
    case 'ReserveSequence':
    case 'DeleteSequence':
    case 'GetSequence':
      return {
        family: 'sequence',
        code: why === 'errored' ? SequenceCode.error : SequenceCode[why],
        record: null,
        allocation: null,
      };
    default:
      if (isRangeOperation(operation)) return { family: 'range', code: RangeCode[why], phase: 'none' };
      return { family: 'transaction', code: TransactionCode[why] };
  }
}

/** A key/value outcome that refers to no entry. */
export function refusal(code: KeyValueCode): KeyValueOutcome {
  return { code, revision: revision(0), value: null, lastModified: ZERO_TIMESTAMP };
}
