/**
 * Addresses messages between members, which the transport carries between nodes.
 *
 * A member that came back without its storage has a member id that differs from its node id (`member-id.ts`). Messages from and
 * to such a member go into an envelope that names both members, and a node drops a message that is meant for another member id.
 * All other messages need no envelope, because member id and node id are equal.
 */

import { detourTo } from '../health/detours.js';
import type { Health } from '../health/state.js';
import type { NodeId } from '../machine/units.js';
import type { IdentityMessage } from '../messages/identity.js';
import { FIRST_REJOINED_ID, nodeOfMember } from '../placement/member-id.js';
import type { NodeMessage } from '../messages/node-message.js';
import type { Addressed } from '../actors/outbox.js';

/** Whether the message is part of the identity check. Such messages are addressed to nodes, not to members. */
export function isIdentityMessage(message: NodeMessage): message is IdentityMessage {
  const { type } = message;
  return type === 'IdentityAsk' || type === 'IdentityAnswer' || type === 'ProgressNote';
}

/** Addresses a message to the member that is to pass it on, if the link to its receiver is bad. */
export function detoured(self: NodeId, health: Health, addressed: Addressed): Addressed {
  const { to, message } = addressed;
  const via = detourTo(health, to);
  const isDirect = message.type === 'HealthProbe' || message.type === 'Detour' || isIdentityMessage(message);
  if (via === undefined || isDirect) return addressed;
  return { to: via, message: { type: 'Detour', from: self, to, message } };
}

/**
 * Addresses an outgoing message of the member `self` to the receiver's node. Wraps it in a `MemberMessage` if either member id
 * differs from its node id.
 */
export function mailed(self: NodeId, addressed: Addressed): Addressed {
  const { to, message } = addressed;
  if ((self < FIRST_REJOINED_ID && to < FIRST_REJOINED_ID) || isIdentityMessage(message)) return addressed;
  return { to: nodeOfMember(to), message: { type: 'MemberMessage', from: self, to, message } };
}

export interface Delivered {
  readonly from: NodeId;
  readonly message: NodeMessage;
}

/** The message as this member receives it; undefined if it is meant for another member. */
export function delivered(self: NodeId, from: NodeId, message: NodeMessage): Delivered | undefined {
  if (message.type !== 'MemberMessage') {
    return self < FIRST_REJOINED_ID || isIdentityMessage(message) ? { from, message } : undefined;
  }
  if (message.to !== self || nodeOfMember(message.from) !== from) return undefined;
  return { from: message.from, message: message.message };
}
