/** The facts about a client's request: its name in errors, its retry policy, and the meaning of its failure codes. */

import { KeyValueCode } from '../../../core/operations/command.js';
import { describeEntityKey } from '../../../core/operations/entity-command.js';
import { HoldCode } from '../../../core/operations/hold-command.js';
import { LockCode } from '../../../core/operations/lock-command.js';
import { SequenceCode } from '../../../core/operations/sequence-command.js';
import type { LockNeed } from '../../../core/operations/transaction-command.js';
import { keepsOrEndsWork } from '../protocol/priority.js';
import { SessionCode } from '../../../core/transactions/calls.js';
import { WavetankError } from '../../service/client/error.js';
import type { ClientRequest, SessionRequest, Settled } from './port.js';
import {
  nameIn,
  OPERATIONS,
  type Family,
  type OperationFacts,
} from '../../../core/operations/operation-table.js';

type Facts = Pick<OperationFacts, 'effect' | 'retry'> & { readonly family?: Family };

const READ: Facts = { effect: 'read', retry: 'again' };
const WRITE_WITHOUT_ID: Facts = { effect: 'write', retry: 'again' };

/**
 * Whether each type of request writes, and whether a retry is recognized. Batches, scripts and commits have no operation id; a
 * commit needs none, because a session commits only once. The requests inside a session count as reads, because they take effect
 * only with the commit, and a session without a commit expires.
 */
const REQUESTS: Readonly<Record<ClientRequest['type'], Facts>> = {
  ...OPERATIONS,
  SetMany: WRITE_WITHOUT_ID,
  DeleteMany: WRITE_WITHOUT_ID,
  GetMany: READ,
  ExistsMany: READ,
  Bucket: READ,
  ScanAll: READ,
  Range: READ,
  MirrorPage: READ,
  Begin: READ,
  InSession: { effect: 'read', retry: 'once' },
  LockInTransaction: READ,
  UnlockInTransaction: READ,
  Commit: WRITE_WITHOUT_ID,
  Rollback: READ,
  RunScript: WRITE_WITHOUT_ID,
};

/** Names a request in an error: `Set users/17`. */
export function describeAsk(ask: ClientRequest): string {
  switch (ask.type) {
    case 'InSession':
      return describeAsk(ask.ask);
    case 'LockInTransaction':
      return `Lock ${describeNeed(ask.need)}`;
    case 'UnlockInTransaction':
      return `Unlock ${describeNeed(ask.need)}`;
    case 'AskEntity':
      return describeEntityKey(ask.key);
    case 'Begin':
      return 'Begin of a transaction';
    case 'Commit':
    case 'Rollback':
      return `${ask.type} of transaction ${ask.handle.id.wall}.${ask.handle.id.counter}`;
    case 'RunScript':
      return `Script ${beginningOf(ask.script)}`;
    default:
      return describeOther(ask);
  }
}

function describeNeed(need: LockNeed): string {
  return need.type === 'KeyLock' ? need.key : need.prefix;
}

const SHOWN_CHARACTERS = 30;

/** The first words of the script, on one line. */
function beginningOf(script: Uint8Array): string {
  const text = new TextDecoder()
    .decode(script.subarray(0, 4 * SHOWN_CHARACTERS))
    .replace(/\s+/g, ' ')
    .trim();
  return text.length > SHOWN_CHARACTERS ? `${text.slice(0, SHOWN_CHARACTERS)}…` : text;
}

function describeOther(ask: Exclude<ClientRequest, SessionRequest>): string {
  if ('items' in ask) return `${ask.type} of ${ask.items.length} keys`;
  if (ask.type === 'GetFloor') return ask.type;
  return `${ask.type} ${'prefix' in ask ? ask.prefix : nameIn(ask)}`;
}

/** The error for an answer whose code says that the operation failed. */
export function unexpectedAnswer(
  ask: ClientRequest,
  { answer, endpoint, attempts, wasUncertain }: Settled<ClientRequest>,
): WavetankError {
  const code = failureOf(ask, answer.code);
  const reason = answer.reason ?? (code === 'unexpected' ? `unexpected outcome ${answer.code}` : WORDS[code]);
  const isOutcomeUnknown = changesSomething(ask) && (wasUncertain || code !== 'invalidInput');
  return new WavetankError({
    operation: describeAsk(ask),
    code,
    reason,
    attempts,
    endpoint,
    isOutcomeUnknown,
    refusal: 'refusal' in answer ? answer.refusal : undefined,
  });
}

const WORDS = {
  invalidInput: 'the input is not valid',
  errored: 'the node could not do it',
  limitReached: 'no more holds are allowed',
  aborted: 'it was given up inside the cluster',
} as const;

function failureOf(ask: ClientRequest, code: number): keyof typeof WORDS | 'unexpected' {
  if (isOfSequence(ask)) {
    if (code === SequenceCode.invalidInput) return 'invalidInput';
    if (code === SequenceCode.error) return 'errored';
    return code === SequenceCode.aborted ? 'aborted' : 'unexpected';
  }
  switch (code) {
    case KeyValueCode.invalidInput:
    case SessionCode.prefixLockUnsupported:
      return 'invalidInput';
    case KeyValueCode.errored:
      return 'errored';
    case HoldCode.limitReached:
      return 'limitReached';
    case LockCode.aborted:
      return 'aborted';
    default:
      return 'unexpected';
  }
}

export function isMustRetry(ask: ClientRequest, { code }: { readonly code: number }): boolean {
  // The session retries a commit itself, because the retry must carry the anchor key from this answer.
  if (ask.type === 'Commit') return false;
  return code === (isOfSequence(ask) ? SequenceCode.mustRetry : KeyValueCode.mustRetry);
}

function isOfSequence({ type }: ClientRequest): boolean {
  return REQUESTS[type].family === 'sequence';
}

export function changesSomething({ type }: ClientRequest): boolean {
  return REQUESTS[type].effect !== 'read';
}

/** Whether all attempts have one request id, so that a retry gets the outcome of the first one. */
export function isDoneOnce({ type }: ClientRequest): boolean {
  return REQUESTS[type].retry === 'once';
}

/** Whether the answer may have many rows, and so be long. */
export function hasRows(ask: ClientRequest): boolean {
  return ask.type === 'InSession' ? hasRows(ask.ask) : 'items' in ask || 'prefix' in ask;
}

/** How long the leader may keep the request while its lock is taken. */
export function lockWaitOf(ask: ClientRequest): number {
  if (ask.type === 'InSession') return lockWaitOf(ask.ask);
  return 'waitMs' in ask ? (ask.waitMs ?? 0) : 0;
}

/** Whether the request keeps or ends earlier work, so that it passes new work under overload. */
export function goesFirst({ type }: ClientRequest): boolean {
  return keepsOrEndsWork(type) || IN_SESSIONS.has(type);
}

const IN_SESSIONS: ReadonlySet<ClientRequest['type']> = new Set([
  'InSession',
  'LockInTransaction',
  'UnlockInTransaction',
  'Commit',
  'Rollback',
] as const);
