/**
 * Checks a caller's permissions for the keys, locks and sequences that its operations name. Each function throws `AccessRefused`,
 * or returns the operation to execute, which it may have narrowed.
 */

import type { Operation } from '../../../core/operations/command.js';
import { isEntityKey, pathOfEntity } from '../../../core/operations/entity-command.js';
import { hasCondition, SetFlag } from '../../../core/operations/key-value-command.js';
import type { LockNeed } from '../../../core/operations/transaction-command.js';
import { bucketNamed } from '../../../core/keys/partition-of-key.js';
import type { SessionOperation, TransactionCall } from '../../../core/transactions/calls.js';
import { coordinatorKeyOfUser } from '../../../core/transactions/owner.js';
import type { WatchScope } from '../../../core/watches/frames.js';
import type { Caller } from '../../service/security/gate.js';
import { allows, type Action } from '../../service/security/permissions.js';
import { needsOfScript } from './script-needs.js';
import { isKeyRead, isKeyWrite, nameIn, factsOf } from '../../../core/operations/operation-table.js';

export function checkOperation<Checked extends Operation>(caller: Caller, checked: Checked): Checked {
  const operation: Operation = checked;
  const { family, permission } = factsOf(operation);
  if (permission === 'internal') throw caller.deny(`no permission allows the operation ${operation.type}`);
  if (operation.type === 'Scan' && operation.group === undefined)
    return { ...checked, prefix: checkBucket(caller, permission, operation.prefix) };
  const name = nameIn(operation);
  if (family === 'hold') caller.require(permission);
  else if (operation.type === 'AskEntity') caller.require(permission, pathOfEntity(name));
  else if (isKeyRead(operation) && isEntityKey(name)) caller.require('entities:read', pathOfEntity(name));
  else caller.require(permission, name);
  // A write that compares the value also needs read permission, because its outcome reveals whether the value was guessed.
  if (isKeyWrite(operation) && hasCondition(operation, SetFlag.ifEqualToValue))
    caller.require('keys:read', name);
  return checked;
}

/** Binds the call's coordinator key to its user, so that the session refuses all other users. */
export function checkCall(caller: Caller, call: TransactionCall): TransactionCall {
  const { id, grants } = caller.user();
  const coordinatorKey = coordinatorKeyOfUser(id);
  switch (call.type) {
    case 'RunScript':
      caller.require('scripts:run');
      for (const [action, key] of needsOfScript(call))
        if (!allows(grants, action, key)) caller.require(action, key);
      return call;
    case 'StartTransaction':
      caller.require(readOrWrite(caller));
      return { ...call, coordinatorKey };
    case 'OperateInTransaction':
      return {
        ...call,
        handle: { ...call.handle, coordinatorKey },
        operation: checkInSession(caller, call.operation),
      };
    case 'CommitTransaction':
    case 'RollbackTransaction':
      caller.require(readOrWrite(caller));
      return { ...call, handle: { ...call.handle, coordinatorKey } };
  }
}

export function checkWatch(caller: Caller, scope: WatchScope): WatchScope {
  if (!('keySpace' in scope)) {
    caller.require('keys:watch', 'key' in scope ? scope.key : scope.prefix);
    return scope;
  }
  const { start = '', keySpace } = scope;
  const prefix = checkBucket(caller, 'keys:watch', bucketNamed(keySpace));
  // The key space `app` also holds the key `app` itself. A user who may watch only `app/` must not see that key, so the range
  // starts at `app/`.
  return prefix !== bucketNamed(keySpace) && start < prefix ? { ...scope, start: prefix } : scope;
}

function checkInSession(caller: Caller, operation: SessionOperation): SessionOperation {
  if (operation.type !== 'LockInTransaction' && operation.type !== 'UnlockInTransaction')
    return checkOperation(caller, operation);
  const need = checkNeed(caller, operation.need);
  return 'also' in operation
    ? { ...operation, need, also: operation.also.map((other) => checkNeed(caller, other)) }
    : { ...operation, need };
}

/** Read permission allows locking too, because clients lock the keys that a pessimistic transaction reads. */
function checkNeed(caller: Caller, need: LockNeed): LockNeed {
  if (need.type !== 'KeyLock')
    return {
      ...need,
      prefix: checkBucket(caller, readOrWrite(caller, `${bucketNamed(need.prefix)}/`), need.prefix),
    };
  caller.require(readOrWrite(caller, need.key), need.key);
  return need;
}

function readOrWrite(caller: Caller, name?: string): Action {
  return allows(caller.user().grants, 'keys:write', name) ? 'keys:write' : 'keys:read';
}

/**
 * Checks a bucket's prefix, and returns the prefix to use. Clients name the bucket `app/` as `app`, which as a prefix also
 * matches `apple`. For a user who may use only `app/`, the prefix is narrowed to `app/`. Both prefixes are in the same partition.
 */
function checkBucket(caller: Caller, action: Action, prefix: string): string {
  const { grants } = caller.user();
  if (allows(grants, action, prefix)) return prefix;
  const bucket = `${bucketNamed(prefix)}/`;
  if (!allows(grants, action, bucket)) caller.require(action, prefix);
  return bucket;
}
