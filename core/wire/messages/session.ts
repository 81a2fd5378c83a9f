/** Calls about transactions, the answers of sessions, and the search for deadlocks: between nodes they are fields 60 to 63 of a `NodeMessage`. */

import { ZERO_TIMESTAMP, type Timestamp } from '../../clock/hybrid-clock.js';
import type { Decoded } from '../../data/decoded.js';
import {
  MAX_PATH,
  type Condemn,
  type SessionForward,
  type SessionForwarded,
  type SessionMessage,
  type WaitProbe,
} from '../../messages/node-message.js';
import { COMMIT_REFUSALS } from '../../machine/commit-refusal.js';
import type { KeyValueOutcome, PageOutcome, SetOperation } from '../../operations/key-value-command.js';
import type { TransactionId } from '../../operations/transaction-command.js';
import type { Parameter } from '../../script/step.js';
import {
  SessionCode,
  TRANSACTION_PRIORITIES,
  type CommitTransaction,
  type LockInTransaction,
  type OperateInTransaction,
  type RollbackTransaction,
  type RunScript,
  type SessionAnswer,
  type SessionOperation,
  type SessionOptions,
  type StartTransaction,
  type TransactionCall,
  type UnlockInTransaction,
} from '../../transactions/calls.js';
import type { SessionCall } from '../../transactions/session-state.js';
import { decoded, encoded, malformed, readText, writePresentText, type Reader } from '../fields.js';
import { keepableSet, KEY_OPERATIONS, SET } from '../operations/key-operations.js';
import { OUTCOME, PAGE } from '../operations/outcomes.js';
import { LOCK_NEED } from '../operations/transaction-parts.js';
import type { Codec, Field } from '../schema/field.js';
import { bool, called, choice, code, declared, signed, text, unsigned } from '../schema/kinds.js';
import { message, messages, within } from '../schema/message.js';
import { oneOf, type Alternatives } from '../schema/one-of.js';
import { explicitText, optional, orElse } from '../schema/optional.js';
import { part, repeated, several } from '../schema/parts.js';
import { bytes, readKeptValue, timestamp } from '../schema/values.js';
import { checkedRequestId, checkedTransaction } from '../values.js';

/** The bytes of a call. Equal calls give equal bytes. */
export function encodeTransactionCall(call: TransactionCall): Uint8Array {
  return encoded(call, CALL.write);
}

/** The call that the bytes hold, or why they hold none; never throws. */
export function decodeTransactionCall(bytes: Uint8Array): Decoded<TransactionCall> {
  return decoded(bytes, 'a call about a transaction', CALL.read);
}

/** Acquires a lock for a session, or releases it. */
const LOCKS = messages<Omit<LockInTransaction, 'also' | 'once'> | UnlockInTransaction>('LockInTransaction', {
  LockInTransaction: {
    type: 'LockInTransaction',
    need: part(1, LOCK_NEED),
    leaseMs: signed(2), // Only to lock.
    ephemeral: optional(bool(3)),
    waitMs: optional(unsigned(4)), // How long the request may wait for its turn.
  },
  UnlockInTransaction: {
    type: 'UnlockInTransaction',
    need: part(1, LOCK_NEED),
    ephemeral: optional(bool(3)),
  },
});

// A session keeps a value until its commit, so the value must not keep the whole frame in memory.
const KEPT_SET: Codec<SetOperation> = { ...SET, read: (reader) => keepableSet(SET.read(reader)) };

const SESSION_OPERATION = oneOf<SessionOperation>(
  {
    LockInTransaction: [2, LOCKS.LockInTransaction, 'lock'],
    UnlockInTransaction: [3, LOCKS.UnlockInTransaction, 'unlock'],
    ...KEY_OPERATIONS,
    Set: [KEY_OPERATIONS.Set[0], KEPT_SET],
  },
  'OperateInTransaction holds no operation that this version knows',
);

/** A parameter of a script. */
const PARAMETER = message<Parameter>('Parameter', { name: text(1), value: orElse(explicitText(2), null) });

/** The body of a call, without its session. */
type Body =
  | Omit<StartTransaction, 'coordinatorKey'>
  | Omit<OperateInTransaction, 'handle' | 'unrepeated'>
  | Omit<CommitTransaction, 'handle'>
  | Omit<RollbackTransaction, 'handle'>
  | RunScript;
type BodyOf<Type> = Extract<Body, { readonly type: Type }>;

/** The options of a new session. */
const START = message<BodyOf<'StartTransaction'>>('StartTransaction', {
  type: 'StartTransaction',
  options: within<Omit<SessionOptions, 'onlySets'>>({
    locking: choice(1, ['pessimistic', 'optimistic']),
    timeoutMs: signed(2),
    admissionWaitMs: signed(3),
    readValidation: choice(4, ['none', 'trackAndValidate']),
    decisionDurability: choice(5, ['bestEffort', 'durable']),
    readTimestamp: optional(timestamp(6)), // Absent to read the current state.
    asyncRelease: bool(7),
    priority: choice(8, TRANSACTION_PRIORITIES),
    conflictPolicy: optional(choice(9, ['normal', 'yield'])),
    origin: optional(text(10)),
  }),
});

/** An operation of a session. */
const OPERATE = message<BodyOf<'OperateInTransaction'>>('OperateInTransaction', {
  type: 'OperateInTransaction',
  operationId: text(1),
  operation: SESSION_OPERATION,
});

/** A commit or a rollback. */
const COMMIT = message<BodyOf<'CommitTransaction'>>('EndTransaction', {
  type: 'CommitTransaction',
  anchorKey: explicitText(1),
});

const ROLLBACK = message<BodyOf<'RollbackTransaction'>>('EndTransaction', {
  type: 'RollbackTransaction',
  anchorKey: explicitText(1),
});

/** A script, to be run by the node that is asked. */
const RUN = message<RunScript>('RunScript', {
  type: 'RunScript',
  script: bytes(1, readKeptValue),
  parameters: repeated(3, PARAMETER),
  priority: choice(4, TRANSACTION_PRIORITIES),
  hash: explicitText(2),
});

const BODY = oneOf<Body>(
  {
    StartTransaction: [3, START, 'start'],
    OperateInTransaction: [4, OPERATE, 'operate'],
    CommitTransaction: [5, COMMIT, 'commit'],
    RollbackTransaction: [6, ROLLBACK, 'rollback'],
    RunScript: [7, RUN, 'run'],
  },
  'TransactionCall holds no call that this version knows',
);

interface CallFields {
  readonly id: Timestamp;
  readonly coordinatorKey: string;
  readonly body: Body;
}

/** A client's call about a transaction. */
const CALL_FIELDS = message<CallFields>('TransactionCall', {
  id: called('session', timestamp(1)), // The id of the session; absent with `start` and `run`.
  coordinatorKey: text(2), // Not with `run`.
  body: declared({ oneof: 'call' }, BODY),
});

const CALL: Codec<TransactionCall> = {
  layout: CALL_FIELDS.layout,
  write: (writer, call) => {
    const { id, coordinatorKey } =
      'handle' in call ? call.handle : { id: ZERO_TIMESTAMP, coordinatorKey: '' };
    CALL_FIELDS.write(writer, { id, coordinatorKey, ...call, body: call });
  },
  read: (reader) => {
    const { id, coordinatorKey, body } = CALL_FIELDS.read(reader);
    if (body.type === 'RunScript') return body;
    if (body.type === 'StartTransaction') return { type: body.type, coordinatorKey, options: body.options };
    const handle = { id, coordinatorKey };
    if (body.type === 'OperateInTransaction') {
      return { type: body.type, handle, operationId: body.operationId, operation: body.operation };
    }
    const { type, anchorKey } = body;
    return anchorKey === undefined ? { type, handle } : { type, handle, anchorKey };
  },
};

const NO_CALL = 'SessionForward holds no call for a session';

// Calls that start a session or run a script are executed by the node that gets them, and are never forwarded.
/** A call for a session that exists. */
const sessionCall: Field<SessionCall> = {
  ...part(2, CALL),
  missing: NO_CALL,
  value: (reader, call: TransactionCall) =>
    call.type === 'StartTransaction' || call.type === 'RunScript' ? malformed(reader, NO_CALL) : call,
};

/** A session's answer to a call. */
const SESSION_ANSWER = message<Omit<SessionAnswer, 'revision'>>('SessionAnswer', {
  family: 'session',
  code: code(1, SessionCode),
  id: optional(timestamp(2)),
  holder: optional(timestamp(3)),
  anchorKey: explicitText(4),
  outcome: optional(
    declared(
      { oneof: 'result' },
      oneOf<KeyValueOutcome | PageOutcome>({ key: [5, OUTCOME, 'outcome'], page: [6, PAGE] }),
    ),
  ),
  reason: explicitText(7),
  refusal: optional(choice(8, COMMIT_REFUSALS)), // Why a commit was refused, by Kahuna's numbers.
  commitTimestamp: optional(timestamp(9)),
});

/** A field with a list of at least `least` transaction ids, each of which waits for the next one. */
function way(number: number, least: number): Field<readonly TransactionId[]> {
  const read = (reader: Reader, what: string): TransactionId =>
    checkedTransaction(reader, readText(reader, what), what);
  return several(number, { type: 'string', read, write: writePresentText }, (reader, transactions, what) => {
    const { length } = transactions;
    if (length < least || length > MAX_PATH) {
      malformed(reader, `${what} must name ${least} to ${MAX_PATH} transactions, but names ${length}`);
    }
    return transactions;
  });
}

/** A client's call for a session, forwarded to the node that has the session. */
const SESSION_FORWARD = message<SessionForward>('SessionForward', {
  type: 'SessionForward',
  id: text(1, checkedRequestId), // The sender's name for the call.
  call: sessionCall,
});

/** The answer of the session. */
const SESSION_FORWARDED = message<SessionForwarded>('SessionForwarded', {
  type: 'SessionForwarded',
  id: text(1, checkedRequestId),
  answer: part(2, SESSION_ANSWER),
});

/**
 * Searches for a deadlock: asks which transaction `on` waits for. The probe is passed along the waits until it returns to the
 * first transaction of its path.
 */
const WAIT_PROBE = message<WaitProbe>('WaitProbe', {
  type: 'WaitProbe',
  path: way(1, 1), // 1 to 64 transactions. Each waits for the next one, and the last one for `on`.
  on: text(2, checkedTransaction),
});

/** Reports a deadlock. The first transaction of the cycle runs on the receiver, which aborts it if it still waits for the second. */
const CONDEMN = message<Condemn>('Condemn', {
  type: 'Condemn',
  /** 2 to 64 transactions. Each waits for the next one, and the last one for the first. */
  cycle: way(1, 2),
});

export const SESSION_MESSAGES: Alternatives<SessionMessage> = {
  SessionForward: [60, SESSION_FORWARD],
  SessionForwarded: [61, SESSION_FORWARDED],
  WaitProbe: [62, WAIT_PROBE],
  Condemn: [63, CONDEMN],
};
