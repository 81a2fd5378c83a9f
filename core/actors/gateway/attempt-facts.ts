/** What the gateway knows about a client's write that must be retried, so that the client can keep its mark right (`operations/mark.ts`). */

import type { LogIndex } from '../../machine/units.js';
import { KeyValueCode, type ClientAnswer, type Outcome } from '../../operations/command.js';
import { basisIn } from '../../operations/mark.js';
import { isRead } from '../../operations/operation-table.js';
import { SequenceCode } from '../../operations/sequence-command.js';
import type { ClientRequest } from './state.js';

/** The basis with which a request is sent. A client's mark is earlier than the request, and covers all attempts of its call. */
export function basisToSend({ group, basis, mark }: ClientRequest): LogIndex {
  return mark === undefined ? basis : basisIn(group, mark);
}

/**
 * Whether a refusal that has just come covers all copies of the request. That is so only if it was submitted once, on this node:
 * the network may duplicate a forwarded one.
 */
export function isSoleCopy({ isOnlyLocal, isRepeated }: ClientRequest): boolean {
  return isOnlyLocal === true && isRepeated !== true;
}

/**
 * Adds to a `mustRetry` either that the write had no effect, or an index before which it had none.
 *
 * @param request the request that carried the write: its own, or that of its batch.
 */
export function withAttemptFacts(
  request: ClientRequest,
  { operation, mark, asker }: Pick<ClientRequest, 'operation' | 'mark' | 'asker'>,
  answer: ClientAnswer,
): ClientAnswer {
  if (!asksForRetry(answer) || asker !== undefined || isRead(operation)) return answer;
  const { group, basis, wasSent } = request;
  if (!wasSent || (mark !== undefined && basisIn(group, mark) === 0)) return unexecuted(answer);
  if (mark === undefined || answer.isUnexecuted === true) return answer;
  return { ...answer, sentAfter: { group, index: basis } };
}

export function unexecuted(answer: ClientAnswer): ClientAnswer {
  return { ...answer, isUnexecuted: true };
}

function asksForRetry({ family, code }: Outcome): boolean {
  return code === (family === 'sequence' ? SequenceCode.mustRetry : KeyValueCode.mustRetry);
}
