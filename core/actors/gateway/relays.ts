/**
 * A client that gets no answer asks another node. A message between entities does the same: if the target's leader is unknown or
 * silent, a third node passes it on. The target recognizes duplicates by their envelope, so that node makes a request of its own.
 */

import { logIndex, NO_NODE, type NodeId } from '../../machine/units.js';
import type { Ask, Asker } from '../../messages/asking.js';
import type { Forward } from '../../messages/node-message.js';
import { KeyValueCode, type ClientAnswer } from '../../operations/command.js';
import { problemWithRequest } from '../../operations/validate.js';
import { answer, executed } from '../answer.js';
import type { Turn } from '../turn.js';
import type { ClientRequest } from './state.js';

/**
 * The node that is to pass on a request whose last attempt got no answer: the one that was heard last, without the leader and the
 * node of that attempt. Undefined if the request goes to the leader.
 */
export function relayFor(turn: Turn, { asker, sentTo }: ClientRequest, leader: NodeId): NodeId | undefined {
  if (asker?.type !== 'Courier' || leader === turn.options.node) return undefined;
  if (leader !== NO_NODE && leader !== sentTo) return undefined;
  const others = turn.published.heard.filter(({ node }) => node !== sentTo && node !== turn.options.node);
  return others.sort((a, b) => b.at - a.at)[0]?.node;
}

/** The request with which this node passes a message on; undefined if the sender has not asked for that. */
export function relayed(
  { options }: Turn,
  node: NodeId,
  { isToRelay, group, requestId, operation }: Forward,
): Ask | undefined {
  if (isToRelay !== true || operation.type !== 'AskEntity' || operation.envelope === undefined)
    return undefined;
  if (problemWithRequest(operation, true) !== undefined) return undefined;
  const asker = { type: 'Relay', node, group, requestId } as const;
  return { to: 'gateway', type: 'Ask', operation, asker, timeoutMs: options.forwardTimeoutMs };
}

/** Passes back the target's answer. Without one, the sender tries again by itself. */
export function relayAnswered(
  turn: Turn,
  { node, group, requestId }: Extract<Asker, { readonly type: 'Relay' }>,
  given: ClientAnswer,
): void {
  if (given.family !== undefined || given.code === KeyValueCode.mustRetry) return;
  const { code, revision, value, lastModified, reason } = given;
  const result = {
    outcome: { code, revision, value, lastModified },
    ...(reason !== undefined && { reason }),
  };
  answer(turn, { group, replyTo: { type: 'Node', node, requestId } }, executed(result, logIndex(0)));
}
