/**
 * Orders one client's writes for one lock and owner, so that they take effect in the order of the calls.
 *
 * A write waits until the one before it has ended. If that one has failed with an unknown outcome, an attempt of it may still be
 * on its way. So it is *withdrawn* first: a request that changes nothing is sent with the same operation id. A partition executes
 * an id once, so afterwards the attempt has either had its effect, or can never have one.
 */

import { randomBytes, randomInt } from 'node:crypto';

import {
  LockCode,
  type LockWrite,
  type ReleaseLockOperation,
} from '../../../core/operations/lock-command.js';
import { isWavetankError, WavetankError } from '../../service/client/error.js';
import { LONGEST_TIMEOUT_MS } from './lease.js';
import type { ClientPort, OperationId, Settled } from './port.js';
import { describeAsk, unexpectedAnswer } from './request.js';
import { persist, type RetryPolicy } from './retry-policy.js';

export type LockTarget = Pick<ReleaseLockOperation, 'resource' | 'owner' | 'ephemeral'>;

/** Sends a write, and returns its grant or refusal. @throws WavetankError */
export type Send = <A extends LockWrite>(ask: A) => Promise<Settled<A>>;

export interface LockOrder {
  /** Runs `work` when the earlier calls for the lock and owner of `ask` have ended. `policy` also limits that wait. */
  inTurn<T>(ask: LockWrite, policy: RetryPolicy, work: (send: Send) => Promise<T>): Promise<T>;
}

/** How many failed writes a client remembers. A write is forgotten when it is withdrawn, and the oldest when there are more. */
const MAX_DOUBTS = 10_000;

const ANSWERS: Readonly<Record<LockWrite['type'], readonly LockCode[]>> = {
  AcquireLock: [LockCode.locked, LockCode.busy],
  ExtendLock: [LockCode.extended, LockCode.lockDoesNotExist, LockCode.invalidOwner],
  ReleaseLock: [LockCode.unlocked, LockCode.lockDoesNotExist, LockCode.invalidOwner],
};

export function createLockOrder(port: ClientPort): LockOrder {
  const lastCalls = new Map<string, Promise<unknown>>();
  const doubts = new Map<string, OperationId>();

  async function send<A extends LockWrite>(key: string, ask: A, policy: RetryPolicy): Promise<Settled<A>> {
    if (doubts.has(key)) await withdraw(key, ask, policy);
    const operationId = { high: randomNumber(), low: randomNumber() };
    try {
      const settled = await persist(port, ask, { ...policy, operationId });
      if (!ANSWERS[ask.type].includes(settled.answer.code as LockCode)) throw unexpectedAnswer(ask, settled);
      return settled;
    } catch (error) {
      // The nodes themselves refuse a late extension or release that has a claim.
      const isHarmless = ask.type !== 'AcquireLock' && ask.claim !== undefined;
      if (isWavetankError(error) && error.isOutcomeUnknown && !isHarmless) doubts.set(key, operationId);
      if (doubts.size > MAX_DOUBTS) doubts.delete(doubts.keys().next().value as string);
      throw error;
    }
  }

  async function withdraw(key: string, ask: LockWrite, policy: RetryPolicy): Promise<void> {
    const { resource, ephemeral } = ask;
    const nobody = randomBytes(16);
    const idle = { type: 'ReleaseLock', resource, owner: nobody, ...(ephemeral && { ephemeral }) } as const;
    try {
      const settled = await persist(port, idle, { ...policy, operationId: doubts.get(key) as OperationId });
      // `invalidInput` says that the failed write has used the id.
      const known: readonly LockCode[] = [...ANSWERS.ReleaseLock, LockCode.invalidInput];
      if (!known.includes(settled.answer.code)) throw unexpectedAnswer(idle, settled);
    } catch (error) {
      if (!isWavetankError(error)) throw error;
      const { code, reason, attempts, retryAfterMs } = error;
      throw new WavetankError({
        operation: describeAsk(ask),
        code,
        reason,
        attempts,
        retryAfterMs,
        cause: error,
      });
    }
    doubts.delete(key);
  }

  return {
    inTurn(ask, policy, work) {
      const key = keyOf(ask);
      const earlier = lastCalls.get(key);
      const begin = (): ReturnType<typeof work> => work((write) => send(key, write, policy));
      const call = earlier === undefined ? begin() : waitFor(earlier, ask, policy).then(begin);
      const ended = Promise.allSettled([earlier, call]).then(() => {
        if (lastCalls.get(key) === ended) lastCalls.delete(key);
      });
      lastCalls.set(key, ended);
      return call;
    },
  };
}

function waitFor(
  earlier: Promise<unknown>,
  ask: LockWrite,
  { timeoutMs, signal }: RetryPolicy,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const stop = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', giveUp);
    };
    const giveUp = (): void => {
      stop();
      const code = signal?.aborted === true ? 'cancelled' : 'unavailable';
      const reason = 'an earlier call for this lock and owner has not ended yet';
      reject(new WavetankError({ operation: describeAsk(ask), code, reason, cause: signal?.reason }));
    };
    const timer = setTimeout(giveUp, Math.min(timeoutMs, LONGEST_TIMEOUT_MS));
    signal?.addEventListener('abort', giveUp);
    if (signal?.aborted === true) giveUp();
    void earlier.then(stop).then(resolve);
  });
}

export function keyOf({ resource, owner, ephemeral }: LockTarget): string {
  return `${ephemeral ? 'e' : 'p'}:${Buffer.from(owner).toString('base64')}:${resource}`;
}

/** Above 0 and below 2^48, which JSON carries exactly. */
export function randomNumber(): number {
  return randomInt(1, 2 ** 48);
}
