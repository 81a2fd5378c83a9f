/**
 * Parses the session fields of a request, and the requests about sessions, their locks and scripts.
 *
 * Kahuna's surprising defaults are kept here: an omitted priority of a session is `background` in JSON, and that of a script is
 * `normal`. gRPC's numbers are one higher, so that 0 can mean "omitted".
 */

import type { Timestamp } from '../../../../core/clock/hybrid-clock.js';
import type { KeyBound } from '../../../../core/keys/key-span.js';
import type { LockNeed } from '../../../../core/operations/transaction-command.js';
import type { Parameter as ScriptParameter } from '../../../../core/script/step.js';
import {
  SessionCode,
  TRANSACTION_PRIORITIES,
  type SessionOptions,
  type TransactionCall,
  type TransactionPriority,
} from '../../../../core/transactions/calls.js';
import { DURATION, INT32, type RequestReader } from '../request-reader.js';
import {
  problemWithDurability,
  problemWithTimestamp,
  readDurability,
  readReadTimestamp,
  readRequestId,
  storageOf,
  type InSession,
  type ParsedRequest,
} from './request.js';

export type ParsedCall =
  | { readonly type: 'Call'; readonly call: TransactionCall }
  | { readonly type: 'CallRefused'; readonly code: SessionCode; readonly reason: string };

/** Returns undefined outside a transaction, and the reason as a string if the session fields are invalid. */
export function readSession(reader: RequestReader): InSession | string | undefined {
  const id = reader.timestamp('transactionId');
  if (id !== undefined) return sessionOf(reader, id);
  return reader.text('coordinatorKey') === ''
    ? undefined
    : 'a coordinatorKey without a transactionId: send both, or neither';
}

/** Reads the session of a batch. Each item carries a `transactionId`, and all must be equal. */
export function readBatchSession(
  reader: RequestReader,
  items: readonly RequestReader[],
): InSession | string | undefined {
  const [id, ...others] = items.map((item) => item.timestamp('transactionId'));
  if (!others.every((other) => isSame(id, other)))
    return 'the items of a batch must all have the same transactionId';
  if (id !== undefined) return sessionOf(reader, id);
  return items.length === 0 || reader.text('coordinatorKey') === ''
    ? undefined
    : 'a coordinatorKey without a transactionId: send both, or neither';
}

/** The same session, with a separate operation id for one step of an operation. */
export function stepOf({ handle, operationId }: InSession, step: number): InSession {
  return { handle, operationId: `${operationId}/${step}` };
}

function isSame(a: Timestamp | undefined, b: Timestamp | undefined): boolean {
  return a?.node === b?.node && a?.wall === b?.wall && a?.counter === b?.counter;
}

function sessionOf(reader: RequestReader, id: Timestamp): InSession | string {
  const coordinatorKey = reader.text('coordinatorKey');
  const operationId = readRequestId(reader);
  const problem = problemWithId(id);
  if (problem !== undefined) return problem;
  if (coordinatorKey === '') return 'coordinatorKey: an operation in a transaction needs that of its start';
  if (operationId === undefined)
    return 'operationIdHigh, operationIdLow: an operation in a transaction needs an id that is not zero';
  return { handle: { id, coordinatorKey }, operationId };
}

function problemWithId({ node, wall, counter }: Timestamp): string | undefined {
  const isSound =
    [node, wall, counter].every((part) => Number.isSafeInteger(part) && part >= 0) &&
    node < 2 ** 31 &&
    counter < 2 ** 32;
  return isSound ? undefined : 'transactionId: it is not one that a node gave';
}

/** Reads the priority of a transaction, whose encoding differs between REST and gRPC. */
export type ReadPriority = (reader: RequestReader) => TransactionPriority;

export function jsonPriority(omitted: TransactionPriority): ReadPriority {
  return (reader) => {
    const place = reader.integer('priority', INT32, TRANSACTION_PRIORITIES.indexOf(omitted));
    return TRANSACTION_PRIORITIES[place] ?? 'normal';
  };
}

export const grpcPriority: ReadPriority = (reader) =>
  TRANSACTION_PRIORITIES[reader.integer('priority', INT32, 0) - 1] ?? 'normal';

/** The number of the conflict policy `yield`. All other numbers mean `normal`. */
export const JSON_YIELD = 1;
export const GRPC_YIELD = 2;

const LOCKING = ['pessimistic', 'optimistic'] as const;
const READ_VALIDATION = ['none', 'trackAndValidate'] as const;
const DECISION_DURABILITY = ['bestEffort', 'durable'] as const;

/** @throws BadRequest, like all readers in this file. */
export function readStart(priorityOf: ReadPriority, yielding: number): (reader: RequestReader) => ParsedCall {
  return (reader) => {
    const coordinatorKey = reader.text('coordinatorKey');
    const kinds = {
      lockingType: reader.integer('lockingType', INT32, 0),
      readValidation: reader.integer('readValidation', INT32, 0),
      decisionDurability: reader.integer('decisionDurability', INT32, 0),
    };
    const unknown = Object.entries(kinds).find(([, number]) => number !== 0 && number !== 1);
    const at = readReadTimestamp(reader);
    const origin = reader.text('origin');
    const options: SessionOptions = {
      locking: LOCKING[kinds.lockingType] ?? 'pessimistic',
      timeoutMs: reader.integer('timeout', INT32, 0),
      admissionWaitMs: reader.integer('admissionWaitMs', INT32, 0),
      readValidation: READ_VALIDATION[kinds.readValidation] ?? 'none',
      decisionDurability: DECISION_DURABILITY[kinds.decisionDurability] ?? 'bestEffort',
      ...(at === undefined ? {} : { readTimestamp: at }),
      asyncRelease: reader.flag('asyncRelease'),
      priority: priorityOf(reader),
      ...(reader.optionalInteger('conflictPolicy', INT32) === yielding && { conflictPolicy: 'yield' }),
      ...(origin !== '' && { origin }),
    };
    if (coordinatorKey === '') return refusedCall('coordinatorKey: it must not be empty');
    if (unknown !== undefined) return refusedCall(`${unknown[0]} must be 0 or 1, but is ${unknown[1]}`);
    const problem = at === undefined ? undefined : problemWithTimestamp(at);
    if (problem !== undefined) return refusedCall(problem);
    return called({ type: 'StartTransaction', coordinatorKey, options });
  };
}

export function readCommit(reader: RequestReader): ParsedCall {
  return readEnd(reader, 'CommitTransaction');
}

export function readRollback(reader: RequestReader): ParsedCall {
  return readEnd(reader, 'RollbackTransaction');
}

function readEnd(reader: RequestReader, type: 'CommitTransaction' | 'RollbackTransaction'): ParsedCall {
  const coordinatorKey = reader.text('coordinatorKey');
  const id = reader.timestamp('transactionId');
  const anchorKey = reader.text('recordAnchorKey');
  if (coordinatorKey === '') return refusedCall('coordinatorKey: it must not be empty');
  if (id === undefined) return refusedCall(NO_ID);
  const problem = problemWithId(id);
  if (problem !== undefined) return refusedCall(problem);
  return called({ type, handle: { id, coordinatorKey }, ...(anchorKey === '' ? {} : { anchorKey }) });
}

const NO_ID = 'transactionId: it must not be zero';

export function readKeyLock(reader: RequestReader): ParsedCall {
  const key = reader.text('key');
  return readLock(reader, { type: 'KeyLock', key }, key === '' ? 'the key is empty' : undefined);
}

/** The get that follows the lock of a key if the request has `readsValue`. */
export function readGetAfterLock(reader: RequestReader, lock: ParsedCall): ParsedRequest | undefined {
  if (!reader.flag('readsValue') || lock.type !== 'Call' || lock.call.type !== 'OperateInTransaction')
    return undefined;
  const operation = { type: 'Get', key: reader.text('key'), ...storageOf(readDurability(reader)) } as const;
  return { type: 'InSession', session: stepOf(lock.call, 0), operation };
}

export function readPrefixLock(reader: RequestReader): ParsedCall {
  return readLock(reader, ...prefixNeed(reader));
}

export function readRangeLock(reader: RequestReader): ParsedCall {
  const mode = reader.integer('mode', INT32, 0);
  const problem = mode === 0 || mode === 1 ? undefined : `mode must be 0 or 1, but is ${mode}`;
  const [need, empty] = rangeNeed(reader, mode === 1 ? 'shared' : 'exclusive');
  return readLock(reader, need, empty ?? problem);
}

export function readPrefixUnlock(newId: () => string): (reader: RequestReader) => ParsedCall {
  return (reader) => readUnlock(reader, newId, ...prefixNeed(reader));
}

export function readRangeUnlock(newId: () => string): (reader: RequestReader) => ParsedCall {
  return (reader) => readUnlock(reader, newId, ...rangeNeed(reader, 'exclusive'));
}

type Need = readonly [LockNeed, string | undefined];

const NO_PREFIX = 'the prefix is empty';

/** REST calls the prefix `key`, gRPC `PrefixKey`. */
function prefixNeed(reader: RequestReader): Need {
  const prefix = reader.optionalText('prefixKey') ?? reader.text('key');
  return [{ type: 'PrefixLock', prefix }, prefix === '' ? NO_PREFIX : undefined];
}

function rangeNeed(reader: RequestReader, mode: 'exclusive' | 'shared'): Need {
  const prefix = reader.text('prefix');
  const from = boundOf(reader, 'start');
  const to = boundOf(reader, 'end');
  const need: LockNeed = {
    type: 'RangeLock',
    prefix,
    ...(from === undefined ? {} : { from }),
    ...(to === undefined ? {} : { to }),
    mode,
  };
  return [need, prefix === '' ? NO_PREFIX : undefined];
}

function boundOf(reader: RequestReader, which: 'start' | 'end'): KeyBound | undefined {
  const key = reader.optionalText(`${which}Key`);
  return key === null ? undefined : { key, inclusive: reader.flag(`${which}Inclusive`) };
}

function readLock(reader: RequestReader, need: LockNeed, problem: string | undefined): ParsedCall {
  const durability = readDurability(reader);
  const leaseMs = reader.integer('expiresMs', DURATION, 0);
  const waitMs = reader.optionalInteger('waitMs', INT32);
  const session = readSession(reader);
  if (typeof session === 'string') return refusedCall(session);
  if (session === undefined) return refusedCall(NO_ID);
  const refusal = problem ?? problemWithDurability(durability);
  if (refusal !== undefined) return refusedCall(refusal);
  if (leaseMs < 0) {
    const reason = `expiresMs must be 0 (as long as the session) or more, but is ${leaseMs}`;
    return { type: 'CallRefused', code: SessionCode.errored, reason };
  }
  const operation = {
    type: 'LockInTransaction',
    need,
    leaseMs,
    ...storageOf(durability),
    ...(waitMs !== null && { waitMs }),
  } as const;
  return called({ type: 'OperateInTransaction', ...session, operation });
}

/** The placeholder coordinator key of an unlock. Kahuna's clients send none there, so only the id identifies the session. */
const UNSAID_KEY = '-';

/**
 * Parses the release of a session's lock. Clients send no coordinator key and no operation id for it. A new id is generated,
 * which is safe because releasing is idempotent.
 */
function readUnlock(
  reader: RequestReader,
  newId: () => string,
  need: LockNeed,
  problem: string | undefined,
): ParsedCall {
  const durability = readDurability(reader);
  const id = reader.timestamp('transactionId');
  if (id === undefined) return refusedCall(NO_ID);
  const refusal = problem ?? problemWithDurability(durability) ?? problemWithId(id);
  if (refusal !== undefined) return refusedCall(refusal);
  const handle = { id, coordinatorKey: reader.text('coordinatorKey') || UNSAID_KEY };
  const operation = { type: 'UnlockInTransaction', need, ...storageOf(durability) } as const;
  return called({ type: 'OperateInTransaction', handle, operationId: newId(), operation });
}

export const readJsonRun: (reader: RequestReader) => ParsedCall = readRun(jsonPriority('normal'), null);
/** gRPC omits an empty field, so an omitted script is read as empty. That gives a syntax error, and not the error for a missing field. */
export const readGrpcRun: (reader: RequestReader) => ParsedCall = readRun(grpcPriority, new Uint8Array(0));

function readRun(
  priorityOf: ReadPriority,
  omitted: Uint8Array | null,
): (reader: RequestReader) => ParsedCall {
  return (reader) => {
    const script = reader.bytes('script') ?? omitted;
    const hash = reader.text('hash');
    const parameters = (reader.list('parameters') ?? []).map((one): ScriptParameter => ({
      name: one.text('key'),
      value: one.optionalText('value'),
    }));
    const priority = priorityOf(reader);
    if (script === null) return refusedCall('script: it is missing');
    const call = { type: 'RunScript', script, parameters, priority } as const;
    return called(hash === '' ? call : { ...call, hash });
  };
}

function called(call: TransactionCall): ParsedCall {
  return { type: 'Call', call };
}

function refusedCall(reason: string): ParsedCall {
  return { type: 'CallRefused', code: SessionCode.invalidInput, reason };
}
