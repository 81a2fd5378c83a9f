/** Translates a client's requests about sessions and scripts into calls of an embedded node. */

import type { KeyValueOutcome } from '../../../core/operations/key-value-command.js';
import {
  SessionCode,
  type RunAnswer,
  type SessionAnswer,
  type SessionOperation,
  type TransactionAnswer,
  type TransactionCall,
} from '../../../core/transactions/calls.js';
import type {
  AnswerTo,
  AskInSession,
  BatchOutcome,
  EndRequest,
  InSessionOutcome,
  InSessionRequest,
  ScriptOutcome,
  SessionOutcome,
  SessionRequest,
} from '../client/port.js';
import { operate, pagesOf } from '../service/calls/session.js';
import { ofAnyNode, type InSession } from '../service/requests/request.js';
import { stepOf } from '../service/requests/session.js';
import { asRead } from './as-read.js';
import { withOwnBytes } from './copies.js';
import { bucketRows, rangePage } from './pages.js';

export interface TransactingNode {
  /** Sends a transaction's call to the node. Rejects with `HostStopped` if the node stops before it answers. */
  transact(call: TransactionCall): Promise<TransactionAnswer>;
}

type Explained<Outcome> = Outcome & { readonly reason?: string };

/** @param id the operation id, for an operation in a session. */
export async function answerSession(
  node: TransactingNode,
  ask: SessionRequest,
  id: string,
): Promise<Explained<SessionOutcome | InSessionOutcome | ScriptOutcome>> {
  switch (ask.type) {
    case 'Begin': {
      const { options, coordinatorKey } = ask;
      const { readTimestamp: at } = options;
      const read = at === undefined ? options : { ...options, readTimestamp: ofAnyNode(at) };
      return sessionIn(await node.transact({ type: 'StartTransaction', coordinatorKey, options: read }));
    }
    case 'Commit':
    case 'Rollback':
      return sessionIn(await node.transact(endOf(ask)));
    case 'RunScript':
      return scriptIn(await node.transact({ ...ask, script: new Uint8Array(ask.script) }));
    case 'InSession':
      return answerInSession(node, ask, id);
    case 'LockInTransaction':
    case 'UnlockInTransaction':
      throw new Error('a lock of a session is asked for in one');
  }
}

function endOf({ type, ...rest }: EndRequest): TransactionCall {
  return { type: type === 'Commit' ? 'CommitTransaction' : 'RollbackTransaction', ...rest };
}

function sessionIn(answer: TransactionAnswer): SessionAnswer {
  if (answer.family !== 'session') throw new Error('a call of a session was answered as a script');
  return answer;
}

function scriptIn(answer: TransactionAnswer): RunAnswer {
  if (answer.family !== 'script') throw new Error('a script was answered as a session');
  return { ...answer, entries: answer.entries.map(withOwnBytes) };
}

async function answerInSession(
  node: TransactingNode,
  { handle, ask }: InSessionRequest,
  operationId: string,
): Promise<Explained<InSessionOutcome>> {
  const session = { handle, operationId };
  if (ask.type === 'LockInTransaction' || ask.type === 'UnlockInTransaction') {
    // In one process there is no round trip to save, so the client makes its own get.
    const { readsValue: _, ...operation }: SessionOperation & { readonly readsValue?: true } = ask;
    const answer = sessionIn(await node.transact({ type: 'OperateInTransaction', ...session, operation }));
    return { ...answer, answer };
  }
  const { reason, ...answer }: Explained<{ readonly code: number }> = await answerKeys(node, session, ask);
  return {
    code: answer.code,
    answer: answer as AnswerTo<AskInSession>,
    ...(reason === undefined ? {} : { reason }),
  };
}

type OfKeys = Exclude<AskInSession, { readonly type: 'LockInTransaction' | 'UnlockInTransaction' }>;

async function answerKeys(
  node: TransactingNode,
  session: InSession,
  ask: OfKeys,
): Promise<BatchOutcome | { readonly code: number; readonly reason?: string }> {
  switch (ask.type) {
    case 'DeleteMany': {
      const rows = await Promise.all(
        ask.items.map((item, i) => operate(node, stepOf(session, i), item) as Promise<KeyValueOutcome>),
      );
      return { code: SessionCode.operated, rows };
    }
    case 'Bucket':
      return withOwnBytes(await bucketRows(pagesOf(node, session), { ...ask, session }));
    case 'Range':
      return withOwnBytes(await rangePage(pagesOf(node, session), { ...ask, session }));
    default:
      return withOwnBytes(await operate(node, session, withOwnBytes(asRead(ask) as typeof ask)));
  }
}
