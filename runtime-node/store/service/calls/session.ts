/** Executes calls about sessions and operations in them, and converts the answers to the outcomes of those operations. */

import { ZERO_TIMESTAMP } from '../../../../core/clock/hybrid-clock.js';
import type { Told } from '../../../../core/operations/command.js';
import {
  KeyValueCode,
  type KeyValueOperation,
  type KeyValueOutcome,
  type PageOutcome,
  type ScanOperation,
} from '../../../../core/operations/key-value-command.js';
import { refusal } from '../../../../core/operations/operation.js';
import { ScriptCode } from '../../../../core/script/effects.js';
import {
  SessionCode,
  type RunAnswer,
  type SessionAnswer,
  type TransactionAnswer,
  type TransactionCall,
} from '../../../../core/transactions/calls.js';
import { HostStopped } from '../../../adapter/host/host.js';
import { gateOf, limitsOf, overload, type ApiBackend, type MaybeRefused } from '../backend.js';
import { enterWaiter, waitsForLock, withoutWait } from './lock-waits.js';
import { excessOfCall } from '../request-limits.js';
import type { InSession } from '../requests/request.js';
import { stepOf, type ParsedCall } from '../requests/session.js';
import { wasNotExecuted, withUnknownOutcome } from '../../../../core/operations/unknown-outcome.js';

/** The codes of operations on keys, and those that they have only in a session. */
export type KeyCode = KeyValueCode | SessionCode;

/** The answer to an operation on a key in a session. */
export type SessionedAnswer = Omit<KeyValueOutcome, 'code'> & { readonly code: KeyCode } & Told;
export type SessionedPage = Omit<PageOutcome, 'code'> & { readonly code: KeyCode } & Told;

type Transact = Pick<ApiBackend, 'transact'>;

/** One operation on a key. */
export async function operate(
  backend: Transact,
  session: InSession,
  operation: KeyValueOperation,
): Promise<SessionedAnswer> {
  const { outcome, code, reason } = await operateOn(backend, session, operation);
  const why = reason === undefined ? {} : { reason };
  if (code !== SessionCode.operated || outcome === undefined)
    return { ...refusal(KeyValueCode.errored), code, ...why };
  if (outcome.family === 'page') throw new Error('an operation on a key was answered with a page');
  return { ...outcome, ...why };
}

/** Returns a function that reads the pages of a scan in a session. Each page gets the next operation id. */
export function pagesOf(
  backend: Transact,
  session: InSession,
): (operation: ScanOperation) => Promise<SessionedPage> {
  let step = 0;
  return async (operation) => {
    const answer = await operateOn(backend, stepOf(session, step), operation);
    step += 1;
    const { outcome, code, reason } = answer;
    const why = reason === undefined ? {} : { reason };
    if (code !== SessionCode.operated || outcome === undefined)
      return { family: 'page', code, items: [], hasMore: false, lastKey: '', at: ZERO_TIMESTAMP, ...why };
    if (outcome.family !== 'page') throw new Error('a scan was not answered with a page');
    return { ...outcome, ...why };
  };
}

async function operateOn(
  backend: Transact,
  session: InSession,
  operation: KeyValueOperation,
): Promise<SessionAnswer> {
  return sessionIn(await transactWith(backend, { type: 'OperateInTransaction', ...session, operation }));
}

/** Executes a call that starts or ends a session, or that takes or releases one of its locks. */
export async function callSession(backend: ApiBackend, asked: ParsedCall): Promise<SessionAnswer> {
  return asked.type === 'Call'
    ? sessionIn(await transactWithinLimits(backend, asked.call))
    : { family: 'session', code: asked.code, reason: asked.reason };
}

export async function callScript(backend: ApiBackend, asked: ParsedCall): Promise<RunAnswer> {
  const answer =
    asked.type === 'Call'
      ? await transactWithinLimits(backend, asked.call)
      : scriptRefusal(ScriptCode.invalidInput, asked.reason);
  if (answer.family !== 'script') throw new Error('a script was answered as a session');
  return answer;
}

function transactWithinLimits(
  backend: ApiBackend,
  call: TransactionCall,
): Promise<TransactionAnswer & MaybeRefused> {
  const excess = excessOfCall(limitsOf(backend), call);
  if (excess !== undefined) {
    return Promise.resolve(
      call.type === 'RunScript'
        ? scriptRefusal(ScriptCode.errored, excess)
        : { family: 'session', code: SessionCode.invalidInput, reason: excess },
    );
  }
  const refused = overload(backend, call.type !== 'RunScript' && call.type !== 'StartTransaction');
  if (refused === undefined) return transactCounted(backend, call);
  return Promise.resolve(
    call.type === 'RunScript'
      ? { ...scriptRefusal(ScriptCode.mustRetry, refused.reason), ...refused }
      : { family: 'session', code: SessionCode.mustRetry, ...refused },
  );
}

function transactCounted(backend: ApiBackend, call: TransactionCall): Promise<TransactionAnswer> {
  if (call.type !== 'OperateInTransaction' || !waitsForLock(call))
    return gateOf(backend).during(transactWith(backend, call));
  const left = enterWaiter(backend);
  return left === undefined
    ? transactCounted(backend, withoutWait(call))
    : transactWith(backend, call).finally(left);
}

/** Sends the call to the node. If the node stops, this resolves with a refusal and does not reject. */
async function transactWith(backend: Transact, call: TransactionCall): Promise<TransactionAnswer> {
  try {
    return await backend.transact(call);
  } catch (error) {
    if (!(error instanceof HostStopped)) throw error;
    // A script that is run again may take effect twice, so the client is told to retry only if nothing was executed.
    if (call.type === 'RunScript') {
      const refused = scriptRefusal(ScriptCode.mustRetry, error.message);
      return wasNotExecuted(refused)
        ? refused
        : scriptRefusal(ScriptCode.errored, withUnknownOutcome(error.message));
    }
    return { family: 'session', code: SessionCode.mustRetry, reason: error.message };
  }
}

function sessionIn(answer: TransactionAnswer): SessionAnswer {
  if (answer.family !== 'session') throw new Error('a call of a session was answered as a script');
  return answer;
}

function scriptRefusal(code: ScriptCode, reason: string): RunAnswer {
  return { family: 'script', code, entries: [], reason };
}
