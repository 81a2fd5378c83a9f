/**
 * Clients that want one lock: some wait in line, some poll, and some leave or never come back. Sessions wait for two keys in either
 * order, which causes deadlocks. `check/waiter-rules.ts` judges the lines.
 */

import { LockCode, type AcquireLockOperation } from '../../../core/operations/lock-command.js';
import { LINE_MS, MAX_WAIT_MS } from '../../../core/operations/transaction-command.js';
import { SessionCode } from '../../../core/transactions/calls.js';
import { PropertyBroken } from '../../world/state.js';
import { toBytes } from '../text.js';
import { setOperation } from '../transactions/programs.js';
import { callSession, perform, type Round, type RoundContext, type SideClient } from './round.js';

const WAITS_MS = [0, 40, 300, MAX_WAIT_MS, MAX_WAIT_MS];
const LEASES_MS = [80, 300, 900];
const REQUESTS = 4;
const KEYS = ['awaited-a', 'awaited-b'];

export const waiters: SideClient = {
  workers: 5,
  requests: 30,
  pauses: 0.3,
  round: (context) => (context.below(3) === 0 ? waitInSession(context) : waitInLine(context)),
};

function* waitInLine(context: RoundContext): Round {
  const { name, below, oneOf } = context;
  const polls = below(5) === 0;
  const lock = {
    resource: 'awaited',
    owner: toBytes(name),
    ...(!polls && { claim: 1 + below(1_000) }),
    ...(below(4) === 0 && { ephemeral: true as const }),
  };
  const acquire = { type: 'AcquireLock', ...lock, expiresMs: oneOf(LEASES_MS) } as const;
  for (let left = 1 + below(REQUESTS); left > 0; left -= 1) {
    if (yield* isGranted(context, polls ? acquire : { ...acquire, waitMs: oneOf(WAITS_MS) })) {
      yield { pauseMs: below(100) };
      if (below(5) > 0) yield* perform({ type: 'ReleaseLock', ...lock });
      return;
    }
    if (polls) yield { pauseMs: below(200) };
    else if (below(8) === 0) yield { pauseMs: LINE_MS + below(200) };
  }
  if (!polls && below(3) > 0) yield* isGranted(context, { ...acquire, givesUp: true });
}

function* isGranted(
  { nowMs, reach, trustsLeases }: RoundContext,
  operation: AcquireLockOperation,
): Round<boolean> {
  const sentAt = nowMs();
  const answer = yield* perform(operation);
  if (answer?.family !== 'lock' || answer.code !== LockCode.locked) return false;
  const waitedMs = (answer.grantedMs ?? 0) - operation.expiresMs;
  if (waitedMs > 0) reach('a lock was handed over to a waiter');
  if (!trustsLeases || waitedMs <= nowMs() - sentAt) return true;
  const detail = `a grant adds ${waitedMs} ms to its lease, but was asked for ${nowMs() - sentAt} ms ago`;
  throw new PropertyBroken('a lease counts from its grant', detail);
}

function* waitInSession({ name, below, oneOf, reach }: RoundContext): Round {
  const options = {
    locking: 'pessimistic',
    timeoutMs: 3_000,
    admissionWaitMs: 0,
    readValidation: 'none',
    decisionDurability: 'bestEffort',
    asyncRelease: false,
    priority: 'normal',
  } as const;
  const id = (yield* callSession({ type: 'StartTransaction', coordinatorKey: name, options }))?.id;
  if (id === undefined) return;
  const handle = { id, coordinatorKey: name };
  let code: number | undefined;
  for (const key of below(2) === 0 ? KEYS : KEYS.toReversed()) {
    code = SessionCode.alreadyLocked;
    for (let step = 0; step < REQUESTS && code === SessionCode.alreadyLocked; step += 1) {
      const lock = {
        type: 'LockInTransaction',
        need: { type: 'KeyLock', key },
        leaseMs: 0,
        waitMs: oneOf(WAITS_MS),
      } as const;
      const operation = step % 2 === 0 ? setOperation(key, name, {}) : lock;
      code = (yield* callSession({
        type: 'OperateInTransaction',
        handle,
        operationId: `${key}:${step}`,
        operation,
      }))?.code;
      if (step > 1 && code === SessionCode.operated) reach('a session got a lock after it had waited');
    }
    if (code === undefined || code >= SessionCode.errored) break;
    yield { pauseMs: below(60) };
  }
  const hasLocks = code !== undefined && code < SessionCode.errored;
  yield* callSession({ type: hasLocks ? 'CommitTransaction' : 'RollbackTransaction', handle });
}
