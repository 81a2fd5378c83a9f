/**
 * Checks yielding transactions and lost locks, from the requests and answers of clients alone.
 *
 * 1. A yielding transaction that was not asked to commit never blocks a normal transaction or a plain write.
 * 2. A transaction does not commit if another client has locked or written one of its locked keys. That is certain when
 *    the other request was first sent after the lock was granted, and was answered before the commit was first sent.
 *
 * The checker of isolation sees neither: a blind write over a lost key is still serializable.
 */

import type { Operation } from '../../../core/operations/command.js';
import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import { transactionPrefix } from '../../../core/operations/transaction-command.js';
import {
  SessionCode,
  type SessionAnswer,
  type SessionOperation,
  type SessionOptions,
  type TransactionCall,
} from '../../../core/transactions/calls.js';
import { PropertyBroken } from '../../world/state.js';
import type { AnyAnswer, AnyRequest, ClientEnvironment } from './asking.js';

interface Watched {
  /** The prefix of the id of the session's transaction. */
  readonly name: string;
  readonly options: SessionOptions;
  /** By key: when the session first requested its lock. `lockedUs` has when the client first heard that it was granted. */
  readonly askedUs: Map<string, number>;
  readonly lockedUs: Map<string, number>;
  /** Set when another client has taken one of the session's locked keys: a text that names the key and that client. */
  loss?: string;
}

/**
 * A normal transaction may lose a lock when its lease of 15 seconds ends, and still commit. Within this time of the request the
 * lease cannot have ended, even by a fast clock.
 */
const SURELY_LEASED_US = 3_000_000;

type Hear = (answer: AnyAnswer) => void;

/** Wraps the environment so that it throws PropertyBroken at the first answer that breaks a rule. */
export function watchTakeovers(front: ClientEnvironment): ClientEnvironment {
  const sessions = new Map<string, Watched>();
  /** The sessions whose clients have not asked for a commit or a rollback yet. */
  const open = new Set<Watched>();
  const firstSentUs = new Map<string, number>();

  const first = (times: Map<string, number>, name: string): number => {
    const atUs = times.get(name) ?? front.nowUs();
    times.set(name, atUs);
    return atUs;
  };

  const taken = (key: string, sentUs: number, by: string): void => {
    for (const session of open) {
      if (sentUs <= (session.lockedUs.get(key) ?? Infinity)) continue;
      if (!yields(session) && front.nowUs() - first(session.askedUs, key) > SURELY_LEASED_US) continue;
      session.loss ??= `${key} to ${by}`;
      front.reach(
        yields(session) ? 'a yielding transaction lost a key' : 'a lost lock went to another client',
      );
    }
  };

  const checkBlocker = (who: string, named: string): void => {
    const blocker = [...open].find((session) => yields(session) && named.includes(session.name));
    if (blocker === undefined) return;
    throw new PropertyBroken(
      'yielding transactions block nobody',
      `${who} is refused because of the yielding transaction ${blocker.name}, which was not asked to commit`,
    );
  };

  const operated = (session: Watched, operation: SessionOperation): ((answer: SessionAnswer) => void) => {
    const locks =
      operation.type === 'LockInTransaction' || yields(session) || session.options.locking === 'pessimistic';
    const key = locks ? claimedBy(operation) : undefined;
    if (key !== undefined) first(session.askedUs, key);
    const who = `the transaction ${session.name}`;
    return ({ code, holder }) => {
      if (holder !== undefined && !yields(session)) checkBlocker(who, transactionPrefix(holder));
      if (key === undefined || (code !== SessionCode.locked && code !== SessionCode.operated)) return;
      first(session.lockedUs, key);
      taken(key, first(session.askedUs, key), who);
    };
  };

  const ended = (session: Watched, { code, reason = '' }: SessionAnswer): void => {
    if (!yields(session)) checkBlocker(`the commit of ${session.name}`, reason);
    if (code !== SessionCode.committed) return;
    if (yields(session)) front.reach('a yielding transaction committed');
    if (session.loss === undefined) return;
    throw new PropertyBroken(
      'lost keys are not committed',
      `the transaction ${session.name} is committed, but it had lost ${session.loss}`,
    );
  };

  const called = (call: TransactionCall): ((answer: SessionAnswer) => void) | undefined => {
    if (call.type === 'RunScript') return undefined;
    if (call.type === 'StartTransaction') {
      return ({ id }) => {
        if (id === undefined) return;
        const session: Watched = {
          name: transactionPrefix(id),
          options: call.options,
          askedUs: new Map(),
          lockedUs: new Map(),
        };
        sessions.set(session.name, session);
        open.add(session);
      };
    }
    const session = sessions.get(transactionPrefix(call.handle.id));
    if (session === undefined) return undefined;
    if (call.type === 'OperateInTransaction') return operated(session, call.operation);
    open.delete(session);
    return (answer) => ended(session, answer);
  };

  /** Notes a request; returns the check of its answer. */
  const sent = (request: AnyRequest): Hear | undefined => {
    if ('transaction' in request) {
      const hear = called(request.transaction);
      return (answer) => {
        if ('family' in answer && answer.family === 'session') hear?.(answer);
      };
    }
    if (!('operation' in request) || request.requestId === undefined) return undefined;
    const key = claimedBy(request.operation);
    if (key === undefined) return undefined;
    const sentUs = first(firstSentUs, request.requestId);
    const who = `the write ${request.requestId}`;
    return (answer) => {
      if (!('code' in answer)) return;
      if (answer.code === KeyValueCode.set) taken(key, sentUs, who);
      else checkBlocker(who, answer.reason ?? '');
    };
  };

  return {
    ...front,
    ask(salt, request, hear) {
      const check = sent(request);
      front.ask(salt, request, (answer, node) => {
        check?.(answer);
        hear(answer, node);
      });
    },
  };
}

function yields({ options }: Watched): boolean {
  return options.conflictPolicy === 'yield';
}

/**
 * A name for the key that an operation writes or locks, which tells ephemeral keys from persistent ones; undefined for other
 * operations.
 */
function claimedBy(operation: Operation | SessionOperation): string | undefined {
  const space = 'ephemeral' in operation ? 'the ephemeral key' : 'the key';
  if (operation.type === 'Set' || operation.type === 'Delete' || operation.type === 'Extend')
    return `${space} ${operation.key}`;
  return operation.type === 'LockInTransaction' && operation.need.type === 'KeyLock'
    ? `${space} ${operation.need.key}`
    : undefined;
}
