/** Builds the request for a batch of writes, and derives each write's result from the batch's answer. */

import { assert } from '../../machine/assert.js';
import { monotonicMs, type MonotonicMs } from '../../machine/units.js';
import type { ClientAnswer, Named } from '../../operations/command.js';
import { answersIn, isUnrecorded, wasPutOff } from '../../operations/joined-writes.js';
import { refusalOf } from '../../operations/operation.js';
import { TransactionCode } from '../../operations/transaction-command.js';
import { isRemoved } from '../../placement/partition-map.js';
import type { Turn } from '../turn.js';
import { mapOf } from '../views.js';
import { answerOfRemoved } from './removed.js';
import { answerWith, newRequest } from './requests.js';
import { newToken, release, type ClientRequest, type Gateway, type Member } from './state.js';

/**
 * The request for a batch of writes. A single write is sent as a plain request, except a commit without a transaction record:
 * only the retry record of a batch keeps its outcome.
 */
export function requestFor(
  turn: Turn,
  own: Gateway,
  members: readonly Member[],
  countedSince: MonotonicMs | undefined,
): ClientRequest {
  const [first] = members as [Member];
  if (members.length === 1 && !isUnrecorded(first.operation)) return alone(turn, own, first, countedSince);
  const { group } = first;
  const isOfLocks = 'resource' in first.operation;
  assert(
    members.every((one) => one.group === group && 'resource' in one.operation === isOfLocks),
    () => `a batch for group ${group} has a write of another group, or writes of both locks and keys`,
  );
  const token = newToken(own);
  let deadline = turn.now.monotonic + turn.options.requestTimeoutMs;
  const operations = members.map(
    ({ token: ofMember, requestId, mark, operation, deadline: until }): Named => {
      deadline = Math.min(deadline, until);
      // Only clients' writes carry their ids. The steps of a transaction need none, because the transaction's record makes
      // repetitions harmless.
      if (ofMember < 0 || requestId === undefined) return { operation };
      return mark === undefined ? { requestId, operation } : { requestId, basis: mark.index, operation };
    },
  );
  const operation = { type: 'Batch', group, operations } as const;
  const batch = { token, group, requestId: undefined, operation, deadline: monotonicMs(deadline) };
  return Object.assign(newRequest(turn, batch, countedSince), { members });
}

/**
 * A plain request for a write that was queued for a batch. The write stops counting towards `maxRequests`, because the new
 * request counts in its place.
 */
export function alone(turn: Turn, own: Gateway, member: Member, countedSince?: MonotonicMs): ClientRequest {
  assert(!isUnrecorded(member.operation), unrecordedAlone);
  release(own, member);
  return newRequest(turn, member, countedSince);
}

function unrecordedAlone(): string {
  return 'a commit without a record is sent alone, but only the retry record of a batch keeps its outcome';
}

/**
 * The result of one write in a batch, when the batch's request ends.
 *
 * @returns the write's answer; `alone` if it was not executed and must be sent on its own; `stays` if the batch must be retried
 * to learn its outcome.
 */
export function resultFor(
  turn: Turn,
  { group, wasSent }: ClientRequest,
  { operation, asker, deadline }: Member,
  place: number,
  whole: ClientAnswer,
): ClientAnswer | 'alone' | 'stays' {
  const { servedAt, reason = 'the write was put off' } = whole;
  const given = answersIn(whole)?.[place];
  if (given !== undefined && servedAt !== undefined && !wasPutOff(given)) return answerWith(given, servedAt);
  const isGone = isRemoved(mapOf(turn), group);
  if (isUnrecorded(operation)) {
    if (given !== undefined || !wasSent)
      return { family: 'transaction', code: TransactionCode.aborted, reason };
    // The transaction has no record to look up later, so only an answer to this request says whether it was committed.
    if (servedAt === undefined && !isGone && turn.now.monotonic < deadline) return 'stays';
  } else if (given !== undefined || (isGone && !wasSent)) return 'alone';
  else if (isGone) return answerOfRemoved(operation, asker);
  const isInvalid = whole.code === TransactionCode.invalidInput;
  const { isUnexecuted } = whole;
  return {
    ...refusalOf(operation, isInvalid ? 'invalidInput' : 'mustRetry'),
    reason,
    ...(isUnexecuted && asker === undefined && { isUnexecuted }),
  };
}
