/**
 * Locks a key in a session, and then reads it if the request asks for that. A pessimistic read is a lock and a get, and this saves
 * the round trip between them. Each of the two is checked and answered as if it had come alone.
 */

import { SessionCode, type SessionAnswer } from '../../../../core/transactions/calls.js';
import type { ApiBackend } from '../backend.js';
import type { RequestReader } from '../request-reader.js';
import { readGetAfterLock, readKeyLock } from '../requests/session.js';
import { ask, type Answered } from './operation.js';
import { callSession } from './session.js';

export interface KeyLockAnswer extends SessionAnswer {
  /** The answer to the get; absent unless it was asked for and the lock was granted. */
  readonly read?: Answered;
}

/** @throws BadRequest */
export function callKeyLock(backend: ApiBackend, request: RequestReader): Promise<KeyLockAnswer> {
  const lock = readKeyLock(request);
  const get = readGetAfterLock(request, lock);
  const locking = callSession(backend, lock);
  if (get === undefined) return locking;
  return locking.then(async (answer) =>
    answer.code === SessionCode.locked ? { read: await ask(backend, get), ...answer } : answer,
  );
}
