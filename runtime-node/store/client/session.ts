/**
 * An interactive transaction: reads and writes that take effect together when it is committed, or not at all.
 *
 * A session that is not committed expires. A session cannot commit after a write that failed but may have reached the node. So
 * only the outcome of a commit can be unknown.
 */

import type { Timestamp } from '../../../core/clock/hybrid-clock.js';
import type { CommitRefusal } from '../../../core/machine/commit-refusal.js';
import type { LockNeed } from '../../../core/operations/transaction-command.js';
import { SessionCode, type TransactionHandle } from '../../../core/transactions/calls.js';
import type { CallOptions } from '../../service/client/call-options.js';
import { afterPossibleEffect, isWavetankError, WavetankError } from '../../service/client/error.js';
import { spaceOf, type SpaceOptions } from './key-options.js';
import { createKeys } from './keys.js';
import type { SetItem } from './many-keys.js';
import type {
  AskInSession,
  AttemptLimits,
  ClientPort,
  EndRequest,
  SessionLockRequest,
  Settled,
} from './port.js';
import { describeAsk, unexpectedAnswer } from './request.js';
import { persist } from './retry-policy.js';
import { sleepUnlessAborted } from '../../service/client/sleep.js';
import { setAll, type SetAllResult } from './session-batch.js';
import {
  keysOf,
  nameOfLock,
  needOf,
  rangeNeed,
  type RangeLockOptions,
  type SessionKeys,
  type SessionLockOptions,
} from './session-needs.js';
import { createSessionPort, type CarriedRead } from './session-port.js';

/** Whether a session is open, and if not, how it has ended. */
export type SessionState = 'open' | 'committed' | 'rolledBack' | 'aborted' | 'unknown';

/**
 * A transaction. Its reads see its own writes; nobody else sees them before the commit.
 *
 * A pessimistic session locks a key, a bucket or a range before it reads or writes it. It waits for the lock of another
 * transaction, and then fails with `alreadyLocked`. An optimistic session locks nothing. Both kinds check all their reads at
 * the commit, also those that found no key. If a read is out of date, `commit` fails with `aborted` and writes nothing.
 */
export interface Session extends SessionKeys, AsyncDisposable {
  readonly id: Timestamp;
  readonly state: SessionState;
  /** The `lastModified` of all its writes, once it is committed; undefined if it wrote no persistent key. */
  readonly commitTimestamp?: Timestamp | undefined;
  /**
   * Sets all keys, or none if a condition does not hold. It reads all keys first. If a write fails after that, the session is rolled back.
   *
   * @throws WavetankError
   */
  setAll(items: readonly SetItem[], options?: CallOptions): Promise<SetAllResult>;
  /** Locks a key exclusively until the session ends. @throws WavetankError */
  lock(key: string, options?: SessionLockOptions): Promise<void>;
  /** Locks all keys of a bucket, including absent ones. A key space that is placed by ranges needs `lockRange`. @throws WavetankError */
  lockBucket(prefix: string, options?: SessionLockOptions): Promise<void>;
  unlockBucket(prefix: string, options?: SpaceOptions): Promise<void>;
  /** Locks all keys between two bounds, including absent ones. @throws WavetankError */
  lockRange(prefix: string, options?: RangeLockOptions): Promise<void>;
  /** Releases the range lock that has the same bounds. */
  unlockRange(prefix: string, options?: RangeLockOptions): Promise<void>;
  /**
   * Commits all writes atomically. If it fails with `aborted`, nothing was written, and the transaction can be retried from the
   * beginning. Any other failure may leave the outcome unknown (`isOutcomeUnknown`).
   *
   * @throws WavetankError
   */
  commit(options?: CallOptions): Promise<void>;
  /**
   * Discards all writes. Calling it again is safe.
   *
   * @returns false if the session had already been committed.
   * @throws WavetankError
   */
  rollback(options?: CallOptions): Promise<boolean>;
}

export interface SessionContext {
  readonly port: ClientPort;
  readonly handle: TransactionHandle;
  readonly near: string;
  readonly timeoutMs: number;
  /** Applies to every operation of the session. */
  readonly signal?: AbortSignal;
  readonly lockWaitMs: number;
  /** Whether keys are locked before they are read. */
  readonly locksReads: boolean;
  /** Whether the session has the conflict policy `yield`. It then reads buckets and ranges without a lock. */
  readonly yields: boolean;
  readonly onBackgroundError: (error: unknown) => void;
}

/** The fields of a session that change. */
interface Outcome {
  state: SessionState;
  commitTimestamp: Timestamp | undefined;
}

/** The bounds of the pause between attempts to commit. */
const FIRST_PAUSE_MS = 1;
const LONGEST_PAUSE_MS = 250;

const OVER: Readonly<Record<Exclude<SessionState, 'open'>, string>> = {
  committed: 'the transaction is committed: begin another one',
  rolledBack: 'the transaction was rolled back: begin another one',
  aborted: 'the transaction was aborted: begin another one',
  unknown: 'whether the transaction is committed is not known: begin another one',
};

export function createSession(context: SessionContext): Session {
  const { port, handle, near, lockWaitMs, locksReads, onBackgroundError } = context;
  /** The locks taken or requested, by description. A failed request is removed, so that it is tried again. */
  const locks = new Map<string, Promise<unknown>>();

  const sessionPort = createSessionPort(port, {
    handle,
    near,
    lockWaitMs,
    lockFor: (ask, limits) => (locksReads ? lockBefore(ask, limits) : undefined),
    over: () => (session.state === 'open' ? undefined : OVER[session.state]),
    onAborted: () => {
      if (session.state === 'open') session.state = 'aborted';
    },
  });

  function callOptions<Options extends CallOptions>(
    options: Options | undefined,
  ): Options & { readonly timeoutMs: number } {
    const { timeoutMs, signal } = context;
    return { timeoutMs, ...(signal === undefined ? {} : { signal }), ...(options as Options) };
  }

  /**
   * Takes the lock that a read needs, unless the session has already requested it. So a retry of a read does not take a lost lock
   * again. Only the read that requests the lock gets the value that comes with it, because the session may write the key later.
   */
  function lockBefore(
    ask: AskInSession,
    { timeoutMs, signal }: AttemptLimits,
  ): Promise<CarriedRead | undefined> | undefined {
    const need = needOf(ask);
    if (need === undefined || (context.yields && need.type !== 'KeyLock')) return undefined;
    const ephemeral = 'ephemeral' in ask && ask.ephemeral === true;
    const options = { timeoutMs, ephemeral, ...(signal === undefined ? {} : { signal }) };
    const name = nameOfLock(need, options);
    const known = locks.get(name);
    if (known !== undefined) return known.then(() => undefined);
    const taken = lockToRead(ask, need, options);
    locks.set(name, taken);
    taken.catch(() => locks.delete(name));
    return taken;
  }

  async function lockToRead(
    read: AskInSession,
    need: LockNeed,
    options: SessionLockOptions,
  ): Promise<CarriedRead | undefined> {
    if (read.type === 'Get' && read.mode === undefined) return lockAndGet(need, options);
    await (need.type === 'PrefixLock' ? lockBucketToRead(need, options) : lock(need, options));
    return undefined;
  }

  /** Resolves with undefined if the node has only locked the key, as an older one does, or if its get must be retried. */
  async function lockAndGet(need: LockNeed, options: SessionLockOptions): Promise<CarriedRead | undefined> {
    const ask = {
      type: 'LockInTransaction',
      need,
      leaseMs: 0,
      readsValue: true,
      ...spaceOf(options),
    } as const;
    const {
      answer: { read },
      endpoint,
    } = await changeLock(ask, SessionCode.locked, options);
    return read === undefined || read.code === SessionCode.mustRetry
      ? undefined
      : { type: 'Answered', answer: read, endpoint };
  }

  /**
   * Locks a bucket before it is read. A key space that is divided into ranges supports no prefix locks, so a range lock without
   * bounds is taken there.
   */
  async function lockBucketToRead(
    need: LockNeed & { readonly prefix: string },
    options: SessionLockOptions,
  ): Promise<void> {
    const ask: SessionLockRequest = { type: 'LockInTransaction', need, leaseMs: 0, ...spaceOf(options) };
    const settled = await persist(sessionPort, ask, callOptions(options));
    if (settled.answer.code === SessionCode.prefixLockUnsupported)
      return lock(rangeNeed(need.prefix, {}), options);
    if (settled.answer.code !== SessionCode.locked) throw unexpectedAnswer(ask, settled);
  }

  async function lock(need: LockNeed, options: SessionLockOptions): Promise<void> {
    const { leaseMs = 0 } = options;
    await changeLock(
      { type: 'LockInTransaction', need, leaseMs, ...spaceOf(options) },
      SessionCode.locked,
      options,
    );
  }

  async function unlock(ask: SessionLockRequest, options: CallOptions | undefined): Promise<void> {
    locks.delete(nameOfLock(ask.need, ask));
    await changeLock(ask, SessionCode.unlocked, options);
  }

  async function changeLock(
    ask: SessionLockRequest,
    done: SessionCode,
    options: CallOptions | undefined,
  ): Promise<Settled<SessionLockRequest>> {
    const settled = await persist(sessionPort, ask, callOptions(options));
    if (settled.answer.code !== done) throw unexpectedAnswer(ask, settled);
    return settled;
  }

  async function commit(options?: CallOptions): Promise<void> {
    let ask: EndRequest = { type: 'Commit', handle };
    if (session.state === 'committed' || session.state === 'unknown')
      throw afterPossibleEffect(failure(ask, 'aborted', OVER[session.state]));
    if (session.state !== 'open') throw failure(ask, 'aborted', OVER[session.state]);
    const doubtful = sessionPort.writeInDoubt();
    if (doubtful !== undefined) {
      await rollback(options).catch(onBackgroundError);
      const reason = `${doubtful} failed, but may be a part of the transaction, which is therefore rolled back: begin another one`;
      throw failure(ask, 'aborted', reason);
    }
    const { timeoutMs, signal } = callOptions(options);
    const deadline = performance.now() + timeoutMs;
    /** The reason why a node could not decide the commit; undefined until a node has answered. */
    let undecided: string | undefined;
    // From here on the commit may have taken effect, until a node reports its outcome.
    session.state = 'unknown';
    for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS)) {
      const leftMs = Math.max(1, deadline - performance.now());
      const policy = { timeoutMs: leftMs, near, ...(signal === undefined ? {} : { signal }) };
      const settled = await persist(port, ask, policy).catch((error: unknown) => {
        if (undecided === undefined || !isWavetankError(error)) throw error;
        // The deadline cut the last attempt short, so the earlier answer is the more informative error.
        if (performance.now() >= deadline) throw failure(ask, 'mustRetry', undecided, 'unresolved');
        // This attempt may have sent nothing, but an earlier one has reached a node.
        throw afterPossibleEffect(error);
      });
      const { code, anchorKey, reason, refusal } = settled.answer;
      switch (code) {
        case SessionCode.committed:
          session.state = 'committed';
          session.commitTimestamp = settled.answer.commitTimestamp;
          return;
        case SessionCode.aborted:
        case SessionCode.rolledBack:
          session.state = 'aborted';
          throw failure(ask, 'aborted', reason ?? 'the transaction was aborted', refusal);
        case SessionCode.mustRetry:
          if (anchorKey !== undefined) ask = { ...ask, anchorKey };
          undecided = reason ?? 'it was not decided in time';
          break;
        default:
          throw unexpectedAnswer(ask, undecided === undefined ? settled : { ...settled, wasUncertain: true });
      }
      if (signal?.aborted === true || performance.now() >= deadline)
        throw failure(ask, 'mustRetry', undecided, 'unresolved');
      await sleepUnlessAborted(pauseMs * (0.5 + Math.random()), signal);
    }
  }

  async function rollback(options?: CallOptions): Promise<boolean> {
    if (session.state === 'rolledBack' || session.state === 'aborted') return true;
    if (session.state === 'committed') return false;
    const wasOpen = session.state === 'open';
    const ask: EndRequest = { type: 'Rollback', handle };
    if (wasOpen) session.state = 'rolledBack';
    const settled = await persist(port, ask, { ...callOptions(options), near });
    switch (settled.answer.code) {
      case SessionCode.committed:
        session.state = 'committed';
        session.commitTimestamp = settled.answer.commitTimestamp;
        return false;
      case SessionCode.rolledBack:
      case SessionCode.aborted:
        session.state = 'rolledBack';
        return true;
      default:
        // The node no longer knows the session. No commit was attempted, so it counts as rolled back.
        if (wasOpen && settled.answer.code === SessionCode.errored) return true;
        throw unexpectedAnswer(ask, settled);
    }
  }

  const keys = keysOf(createKeys(sessionPort, context.timeoutMs), context.signal);
  // Its fields are no getters. V8 allocates those in its old generation, where they keep the whole session until a full collection.
  const session: Session & Outcome = {
    id: handle.id,
    state: 'open',
    commitTimestamp: undefined,
    setAll: (items, options) => setAll(keys, () => rollback().catch(onBackgroundError), items, options),
    lock: (key, options = {}) => lock({ type: 'KeyLock', key }, options),
    lockBucket: (prefix, options = {}) => lock({ type: 'PrefixLock', prefix }, options),
    unlockBucket: (prefix, options = {}) =>
      unlock(
        { type: 'UnlockInTransaction', need: { type: 'PrefixLock', prefix }, ...spaceOf(options) },
        options,
      ),
    lockRange: (prefix, options = {}) => lock(rangeNeed(prefix, options), options),
    unlockRange: (prefix, options = {}) =>
      unlock({ type: 'UnlockInTransaction', need: rangeNeed(prefix, options), ...spaceOf(options) }, options),
    commit,
    rollback: (options) =>
      rollback(options).catch((error: unknown) => {
        throw session.state === 'unknown' ? afterPossibleEffect(error) : error;
      }),
    async [Symbol.asyncDispose]() {
      if (session.state === 'open') await rollback().catch(onBackgroundError);
    },
    ...keys,
  };
  return session;
}

function failure(
  ask: EndRequest,
  code: 'aborted' | 'mustRetry',
  reason: string,
  refusal?: CommitRefusal,
): WavetankError {
  const isOutcomeUnknown = code === 'mustRetry';
  return new WavetankError({ operation: describeAsk(ask), code, reason, isOutcomeUnknown, refusal });
}
