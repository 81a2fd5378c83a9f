/**
 * The sessions of a node: delivers calls and answers to them, and carries out their requests.
 *
 * The rules of a session are in `core/transactions`. A session lives on the node where it began, and its timestamp contains that
 * node. When it has ended, its result is kept for a while. After that, or when its node is gone, the record of the transaction
 * has the result.
 */

import { fifoPeek, fifoPop, fifoPush } from '../../collections/fifo.js';
import { mapDelete, mapGet, mapSet } from '../../collections/ordered-map.js';
import { radixDelete, radixGet, radixSet } from '../../collections/radix-array.js';
import { unreachable } from '../../machine/assert.js';
import { monotonicMs, type GroupId } from '../../machine/units.js';
import type { AskerAnswer } from '../../messages/asking.js';
import {
  OWN_REQUEST_ID_PREFIX,
  type ClientAnswer,
  type Outcome,
  type RequestId,
} from '../../operations/command.js';
import { transactionIdOf, type TransactionId } from '../../operations/transaction-command.js';
import { SessionCode, type SessionAnswer, type TransactionHandle } from '../../transactions/calls.js';
import { OF_ANOTHER_USER, ownerIn } from '../../transactions/owner.js';
import { isRefusedByPartition } from '../../transactions/refusals.js';
import { stepSession } from '../../transactions/session.js';
import type { Verdict } from '../../transactions/commit-state.js';
import type {
  Finalizing,
  SessionCall,
  SessionEffect,
  SessionInput,
  SessionState,
  Told,
} from '../../transactions/session-state.js';
import { answerOf } from '../../transactions/verdict.js';
import { newNumber, setAlarm, withoutSpentAlarms } from '../alarms.js';
import { FINISHING_ALARM, finishLater, withUnfinished } from '../finishing.js';
import { withHolding } from '../holdings.js';
import { isLastRelease } from '../operation-kinds.js';
import { send, type Turn } from '../turn.js';
import { basisOf, groupView, hasRecentIndex, isHosted, mapOf } from '../views.js';
import { longestWaitMs } from '../waiters.js';
import { refuse, tell, tooLate, wishOf } from './answers.js';
import { probe, type Victim } from './deadlocks.js';
import { hasReleasedLocks, lockedTooLate, RELEASE_TIMEOUT_MS } from './late-locks.js';
import { callGone } from './lookups.js';
import { whyNoRoom } from './memory.js';
import { freePlace } from './starting.js';
import { commitReady } from './sharing.js';
import { noteContention, type CallerPlace, type Coordinator } from './state.js';
import { mapVersion } from '../../placement/partition-map.js';

/** Handles a call for a session that began on this node. The session may already have ended. */
export function called(turn: Turn, own: Coordinator, place: CallerPlace, call: SessionCall): void {
  const id = transactionIdOf(call.handle.id, turn.incarnation);
  const number = mapGet(own.numbers, id);
  const session = number === undefined ? mapGet(own.retained, id) : radixGet(own.sessions, number);
  if (session !== undefined && session.owner !== ownerIn(call.handle.coordinatorKey))
    return refuse(turn, place, SessionCode.invalidInput, OF_ANOTHER_USER);
  if (number !== undefined) {
    const full =
      call.type === 'OperateInTransaction' ? whyNoRoom(turn, own, number, call.operation) : undefined;
    if (full !== undefined) {
      abort(turn, own, { number, reason: full });
      return refuse(turn, place, SessionCode.aborted, full);
    }
    const until = monotonicMs(turn.now.monotonic + turn.options.requestTimeoutMs);
    const caller = newNumber(own);
    own.callers = radixSet(own.callers, caller, place);
    return step(turn, own, number, { type: 'Called', caller, call, until });
  }
  const known = mapGet(own.retained, id);
  if (known === undefined || known.until <= turn.now.monotonic) return callGone(turn, own, place, call);
  const { verdict, anchorKey } = known;
  if (call.type === 'OperateInTransaction') return tell(turn, place, tooLate(verdict));
  tell(turn, place, answerOf(verdict, wishOf(call), anchorKey));
}

/** Handles a partition's answer to a request of a session. */
export function answered(turn: Turn, own: Coordinator, session: string, reply: AskerAnswer): void {
  const number = mapGet(own.numbers, session);
  if (number === undefined) return lockedTooLate(turn, reply);
  if (hasReleasedLocks(radixGet(own.sessions, number) as SessionState)) lockedTooLate(turn, reply);
  const { asker, answer } = reply;
  const { reason } = answer;
  if (answer.family === 'transaction' && answer.blockerAnchor !== undefined)
    noteContention(turn.now.monotonic, own);
  const told: Told = {
    type: 'Told',
    outcome: outcomeIn(answer),
    ...(reason !== undefined && { reason }),
    ...(isRefusedByPartition(answer) && { isByPartition: true }),
  };
  if (asker.type === 'Session') step(turn, own, number, { type: 'Answered', ask: asker.step, told });
}

function outcomeIn({ reason: _reason, servedAt: _servedAt, ...outcome }: ClientAnswer): Outcome {
  return outcome;
}

/** Aborts the victim of a deadlock, if it is a session of this node. */
export function abort(turn: Turn, own: Coordinator, victim: Victim | undefined): void {
  if (victim === undefined) return;
  const { number, reason } = victim;
  step(turn, own, number, { type: 'Condemned', reason });
}

/** Rolls back the session of a script that has ended, unless the session has already ended or is being committed. */
export function discard(turn: Turn, own: Coordinator, { id }: TransactionHandle): void {
  const number = mapGet(own.numbers, transactionIdOf(id, turn.incarnation));
  if (number !== undefined) abort(turn, own, { number, reason: 'its script is over' });
}

/**
 * Runs one step of a session, and carries out its effects.
 *
 * A commit needs a recent log index of each of its partitions (`Since`). If this node has no replica of a partition and knows no
 * recent index of it, the step is discarded, and repeated once routing has learnt the index.
 */
export function step(
  turn: Turn,
  own: Coordinator,
  number: number,
  input: SessionInput,
  mayWait = true,
): void {
  const before = radixGet(own.sessions, number);
  if (before === undefined) return;
  const map = mapOf(turn);
  const unknown: GroupId[] = [];
  const { state, effects } = stepSession(before, input, {
    now: turn.now,
    partitions: turn.options.partitions,
    map: mapVersion(map) === 0 ? undefined : map,
    isContended: turn.now.monotonic < (own.contendedUntil ?? 0),
    limits: turn.limits,
    longestWaitMs: longestWaitMs(turn),
    maxMutations: turn.options.maxTransactionMutations,
    appliedOf: (group) => {
      if (isHosted(turn, group)) return groupView(turn, group).partition.applied;
      if (!hasRecentIndex(turn, group)) unknown.push(group);
      return basisOf(turn, group);
    },
  });
  if (mayWait && unknown.length > 0) {
    const then = { to: 'coordinator', type: 'RoutesKnown', session: number, input } as const;
    return send(turn, { to: 'routing', type: 'AwaitRoutes', groups: unknown, then });
  }
  own.sessions = radixSet(own.sessions, number, state);
  if (state.wakeAt !== before.wakeAt) setAlarm(own, number, state.wakeAt);
  for (const effect of effects) carryOut(turn, own, number, state, effect);
}

function carryOut(
  turn: Turn,
  own: Coordinator,
  number: number,
  { id, owner, phase }: SessionState,
  effect: SessionEffect,
): void {
  switch (effect.type) {
    case 'Ask':
      return ask(turn, own, id, effect);
    case 'Ready': {
      const { parts, waitsFor, shownKey, origin } = phase as Finalizing;
      return commitReady(turn, own, { parts, waitsFor, shownKey, origin, session: id }, number, true);
    }
    case 'Settled':
      return finishLater(turn, own, { type: 'Finish', group: effect.anchor, transaction: id });
    case 'Waits':
      return abort(turn, own, probe(turn, own, { path: [id], on: effect.on }));
    case 'Reply': {
      const place = radixGet(own.callers, effect.caller);
      if (place === undefined) return;
      own.callers = radixDelete(own.callers, effect.caller);
      return tell(turn, place, newestAnswer(own, id, effect.answer));
    }
    case 'Ended':
      return retain(turn, own, id, effect.verdict, effect.anchorKey, owner);
    case 'Gone':
      return remove(turn, own, number, id);
    default:
      return unreachable(effect);
  }
}

function ask(
  turn: Turn,
  own: Coordinator,
  id: TransactionId,
  { ask: number, operation, once }: Extract<SessionEffect, { readonly type: 'Ask' }>,
): void {
  const requestId =
    once === undefined ? {} : { requestId: `${OWN_REQUEST_ID_PREFIX}${once}:${id}` as RequestId };
  send(turn, {
    to: 'gateway',
    type: 'Ask',
    operation: withUnfinished(own, operation),
    asker: { type: 'Session', session: id, step: number },
    within: id,
    ...(isLastRelease(operation) ? { timeoutMs: RELEASE_TIMEOUT_MS } : requestId),
  });
}

/**
 * Replaces an answer that says "wait and retry" by "aborted" if the session has ended meanwhile. It may have become the victim of
 * a deadlock in the same step.
 */
function newestAnswer({ retained }: Coordinator, id: TransactionId, answer: SessionAnswer): SessionAnswer {
  if (answer.code !== SessionCode.alreadyLocked && answer.code !== SessionCode.mustRetry) return answer;
  const known = mapGet(retained, id);
  return known === undefined ? answer : tooLate(known.verdict);
}

/** Keeps the result of a session for calls that come late or are repeated. */
function retain(
  { now, limits }: Turn,
  own: Coordinator,
  id: TransactionId,
  verdict: Verdict,
  anchorKey: string | undefined,
  owner: string | undefined,
): void {
  const until = monotonicMs(now.monotonic + limits.outcomeRetainedMs);
  let retained = mapSet(own.retained, id, {
    verdict,
    until,
    ...(anchorKey !== undefined && { anchorKey }),
    ...(owner !== undefined && { owner }),
  });
  let order = fifoPush(own.retainedOrder, id);
  for (let oldest = fifoPeek(order); oldest !== undefined; oldest = fifoPeek(order)) {
    const known = mapGet(retained, oldest);
    if (retained.size <= limits.retainedOutcomes && known !== undefined && known.until > now.monotonic) break;
    order = fifoPop(order);
    retained = mapDelete(retained, oldest);
  }
  own.retained = retained;
  own.retainedOrder = order;
}

function remove(turn: Turn, own: Coordinator, number: number, id: TransactionId): void {
  const admitted = radixGet(own.admitted, number);
  own.sessions = radixDelete(own.sessions, number);
  own.numbers = mapDelete(own.numbers, id);
  own.sessionCount -= 1;
  own.holdings = withHolding(own.holdings, number, 0, turn.limits.sessionBytes);
  own.alarms = withoutSpentAlarms(
    own.alarms,
    (other) =>
      other === FINISHING_ALARM ||
      [own.sessions, own.waiting, own.forwarded, own.commits].some(
        (table) => radixGet<unknown>(table, other) !== undefined,
      ),
  );
  if (admitted === undefined) return;
  own.admitted = radixDelete(own.admitted, number);
  freePlace(turn, own, admitted);
}
