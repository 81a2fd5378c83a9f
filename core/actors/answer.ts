/** The result of an operation, and its delivery to the caller. */

import { logIndex, NO_NODE, type GroupId, type LogIndex } from '../machine/units.js';
import type { ReplyAddress } from '../messages/execution.js';
import type { ForwardResult, TryAgain } from '../messages/node-message.js';
import type { Answer as PartitionAnswer } from '../partition/contents.js';
import { isEnabled } from '../versions/cluster-version.js';
import { sendAtOnce } from './outbox.js';
import { send, type GroupView, type Turn } from './turn.js';

export function answer(
  turn: Turn,
  {
    group,
    replyTo,
    basis,
  }: { readonly group: GroupId; readonly replyTo: ReplyAddress; readonly basis?: LogIndex },
  result: ForwardResult,
): void {
  switch (replyTo.type) {
    case 'Client':
      return send(turn, { to: 'gateway', type: 'Answer', group, token: replyTo.token, result });
    case 'Direct': {
      const { thread, token } = replyTo;
      return send(turn, { to: 'threads', type: 'DirectAnswer', thread, token, group, result });
    }
    case 'Node': {
      const { node, requestId } = replyTo;
      const namesBasis =
        result.type === 'Executed' &&
        result.isTooOld === true &&
        basis !== undefined &&
        isEnabled(turn, 'refusedBasis');
      return sendAtOnce(turn, node, {
        type: 'ForwardAnswer',
        group,
        requestId,
        result: namesBasis ? { ...result, refusedBasis: basis } : result,
      });
    }
    case 'Admin': {
      const { task, summary } = replyTo;
      return send(turn, { to: 'membership', type: 'RosterWritten', task, summary, result });
    }
    case 'Entity':
      return send(turn, { to: 'entities', type: 'Answer', group, address: replyTo, result });
    case 'Floor':
      return send(turn, {
        to: 'holds',
        type: 'FloorAnswered',
        group,
        position: replyTo.position,
        result,
      });
  }
}

/**
 * The result of an operation that was executed at this log index. If a range move has refused the operation, the result asks for
 * a retry.
 *
 * @param basis the index that the sender of a write knew to be applied before its first attempt. A refusal by a range move
 * returns it.
 */
export function executed(
  { outcome, reason, fence, isTooOld }: PartitionAnswer,
  index: LogIndex,
  basis = logIndex(0),
): ForwardResult {
  if (fence !== undefined) {
    const isMoved = fence === 'moved';
    return {
      type: 'TryAgain',
      leader: NO_NODE,
      reason: reason ?? '',
      overloaded: false,
      fence: { isMoved, basis, index },
    };
  }
  if (isTooOld === true) return { type: 'Executed', outcome, index, reason: reason ?? '', isTooOld };
  return reason === undefined
    ? { type: 'Executed', outcome, index }
    : { type: 'Executed', outcome, index, reason };
}

export function tryAgain({ raft }: GroupView, reason: string): TryAgain {
  return { type: 'TryAgain', leader: raft.leader, reason, overloaded: false };
}

/** Back-pressure: this node has as many unanswered requests as it may have. The reason names the setting. */
export function overloaded({ raft }: GroupView, reason: string): TryAgain {
  return { type: 'TryAgain', leader: raft.leader, reason: `overloaded: ${reason}`, overloaded: true };
}
