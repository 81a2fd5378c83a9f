/** Calls about transactions, the answers of sessions, and the search for deadlocks: between nodes they are fields 60 to 63 of a `NodeMessage`. */

import { ZERO_TIMESTAMP, type Timestamp } from '../../clock/hybrid-clock.js';
import {
  MAX_PATH,
  type Condemn,
  type SessionForward,
  type SessionForwarded,
  type SessionMessage,
  type WaitProbe,
} from '../../messages/node-message.js';
import type { KeyValueOutcome, Operation, PageOutcome } from '../../operations/command.js';
import { COMMIT_REFUSALS } from '../../operations/commit-refusal.js';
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
import type { Decoded } from '../../data/decoded.js';
import { decoded, encoded, keepable, malformed, readText, writePresentText, type Reader } from '../fields.js';
import { OPERATION } from '../operations/operations.js';
import { OUTCOME, PAGE } from '../operations/outcomes.js';
import type { Codec, Field } from '../schema/field.js';
import { bool, choice, known, signed, text, unsigned } from '../schema/kinds.js';
import { message, messages, within } from '../schema/message.js';
import { one, oneOf, optionalOne, type Alternatives, type OneOf } from '../schema/one-of.js';
import { explicitText, optional, orElse } from '../schema/optional.js';
import { part, repeated, several } from '../schema/parts.js';
import { bytes, readKeptValue, timestamp } from '../schema/values.js';
import { LOCK_NEED } from '../operations/transaction-parts.js';
import { checkedRequestId, checkedTransaction } from '../values.js';

/** The bytes of a call. Equal calls give equal bytes. */
export function encodeTransactionCall(call: TransactionCall): Uint8Array {
  return encoded(call, CALL.write);
}

/** The call that the bytes hold, or why they hold none; never throws. */
export function decodeTransactionCall(bytes: Uint8Array): Decoded<TransactionCall> {
  return decoded(bytes, 'a call about a transaction', CALL.read);
}

// Calls.

const LOCKS = messages<Omit<LockInTransaction, 'also' | 'once'> | UnlockInTransaction>('LockInTransaction', {
  LockInTransaction: {
    type: 'LockInTransaction',
    need: part(1, LOCK_NEED),
    leaseMs: signed(2),
    ephemeral: optional(bool(3)),
  },
  UnlockInTransaction: {
    type: 'UnlockInTransaction',
    need: part(1, LOCK_NEED),
    ephemeral: optional(bool(3)),
  },
});

const LOCK = oneOf<LockInTransaction | UnlockInTransaction>({
  LockInTransaction: [2, LOCKS.LockInTransaction],
  UnlockInTransaction: [3, LOCKS.UnlockInTransaction],
});

/** A session keeps what it is to write: that must not keep the whole frame. */
function inSession(reader: Reader, operation: Operation): SessionOperation {
  switch (operation.type) {
    case 'Set':
      return operation.value === null ? operation : { ...operation, value: keepable(operation.value) };
    case 'Delete':
    case 'Extend':
    case 'Get':
    case 'Exists':
    case 'Scan':
      return operation;
    default:
      return malformed(reader, `a session does no ${operation.type}`);
  }
}

/** Locks, and operations as they are anywhere else. */
const SESSION_OPERATION: OneOf<SessionOperation> = {
  tags: [...LOCK.tags, ...OPERATION.tags],
  write: (writer, operation) => {
    if (operation.type === 'LockInTransaction' || operation.type === 'UnlockInTransaction') {
      LOCK.write(writer, operation);
    } else OPERATION.write(writer, operation);
  },
  read: (reader, tag) => {
    const operation = OPERATION.read(reader, tag);
    return operation === undefined ? LOCK.read(reader, tag) : inSession(reader, operation);
  },
};

const PARAMETER = message<Parameter>('Parameter', { name: text(1), value: orElse(explicitText(2), null) });

/** What a call says beside the session that it is for. */
type Body =
  | Omit<StartTransaction, 'coordinatorKey'>
  | Omit<OperateInTransaction, 'handle' | 'unrepeated'>
  | Omit<CommitTransaction, 'handle'>
  | Omit<RollbackTransaction, 'handle'>
  | RunScript;
type BodyOf<Type> = Extract<Body, { readonly type: Type }>;

const BODY = oneOf<Body>({
  StartTransaction: [
    3,
    message<BodyOf<'StartTransaction'>>('StartTransaction', {
      type: 'StartTransaction',
      options: within<Omit<SessionOptions, 'onlySets'>>({
        locking: choice(1, ['pessimistic', 'optimistic']),
        timeoutMs: signed(2),
        admissionWaitMs: signed(3),
        readValidation: choice(4, ['none', 'trackAndValidate']),
        decisionDurability: choice(5, ['bestEffort', 'durable']),
        readTimestamp: optional(timestamp(6)),
        asyncRelease: bool(7),
        priority: choice(8, TRANSACTION_PRIORITIES),
        conflictPolicy: optional(choice(9, ['normal', 'yield'])),
        origin: optional(text(10)),
      }),
    }),
  ],
  OperateInTransaction: [
    4,
    message<BodyOf<'OperateInTransaction'>>('OperateInTransaction', {
      type: 'OperateInTransaction',
      operationId: text(1),
      operation: one(SESSION_OPERATION, 'OperateInTransaction holds no operation that this version knows'),
    }),
  ],
  CommitTransaction: [
    5,
    message<BodyOf<'CommitTransaction'>>('EndTransaction', {
      type: 'CommitTransaction',
      anchorKey: explicitText(1),
    }),
  ],
  RollbackTransaction: [
    6,
    message<BodyOf<'RollbackTransaction'>>('EndTransaction', {
      type: 'RollbackTransaction',
      anchorKey: explicitText(1),
    }),
  ],
  RunScript: [
    7,
    message<RunScript>('RunScript', {
      type: 'RunScript',
      script: bytes(1, readKeptValue),
      parameters: repeated(3, PARAMETER),
      priority: choice(4, TRANSACTION_PRIORITIES),
      hash: explicitText(2),
    }),
  ],
});

interface CallFields {
  readonly id: Timestamp;
  readonly coordinatorKey: string;
  readonly body: Body;
}

const CALL_FIELDS = message<CallFields>('TransactionCall', {
  id: timestamp(1),
  coordinatorKey: text(2),
  body: one(BODY, 'TransactionCall holds no call that this version knows'),
});

const CALL: Codec<TransactionCall> = {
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

// Messages between nodes.

/** The others are for whoever is asked, and are not handed on. */
const sessionCall: Field<SessionCall> = (what) => {
  const { readings, writings } = part(2, CALL)(what);
  const missing = 'SessionForward holds no call for a session';
  return {
    readings,
    writings,
    missing,
    value: (reader, call: TransactionCall) =>
      call.type === 'StartTransaction' || call.type === 'RunScript' ? malformed(reader, missing) : call,
  };
};

const SESSION_ANSWER = message<Omit<SessionAnswer, 'revision'>>('SessionAnswer', {
  family: 'session',
  code: unsigned(1, known(SessionCode)),
  id: optional(timestamp(2)),
  holder: optional(timestamp(3)),
  anchorKey: explicitText(4),
  outcome: optionalOne(oneOf<KeyValueOutcome | PageOutcome>({ key: [5, OUTCOME], page: [6, PAGE] })),
  reason: explicitText(7),
  refusal: optional(choice(8, COMMIT_REFUSALS)),
  commitTimestamp: optional(timestamp(9)),
});

/** Transactions of which each waits for the next one: so many at least. */
function way(number: number, least: number): Field<readonly TransactionId[]> {
  const read = (reader: Reader, what: string): TransactionId =>
    checkedTransaction(reader, readText(reader, what), what);
  return several(number, { read, write: writePresentText }, (reader, transactions, what) => {
    const { length } = transactions;
    if (length < least || length > MAX_PATH) {
      malformed(reader, `${what} must name ${least} to ${MAX_PATH} transactions, but names ${length}`);
    }
    return transactions;
  });
}

export const SESSION_MESSAGES: Alternatives<SessionMessage> = {
  SessionForward: [
    60,
    message<SessionForward>('SessionForward', {
      type: 'SessionForward',
      id: text(1, checkedRequestId),
      call: sessionCall,
    }),
  ],
  SessionForwarded: [
    61,
    message<SessionForwarded>('SessionForwarded', {
      type: 'SessionForwarded',
      id: text(1, checkedRequestId),
      answer: part(2, SESSION_ANSWER),
    }),
  ],
  WaitProbe: [
    62,
    message<WaitProbe>('WaitProbe', { type: 'WaitProbe', path: way(1, 1), on: text(2, checkedTransaction) }),
  ],
  Condemn: [63, message<Condemn>('Condemn', { type: 'Condemn', cycle: way(1, 2) })],
};
