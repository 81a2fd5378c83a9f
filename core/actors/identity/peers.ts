/**
 * Which peers belong to this node's cluster. Two nodes exchange nothing but their identities until each has seen its own cluster id
 * in a question or an answer of the other. Member ids cannot tell clusters apart, because each cluster has a node 1.
 *
 * A node forgets its peers when it restarts, and forgets one peer when the host reports a new process under that id. So what a
 * peer has said never counts for a process that takes its address later. A message that is dropped here makes the node ask.
 */

import { NO_NODE, type NodeId } from '../../machine/units.js';
import type { IdentityAnswer, IdentityAsk } from '../../messages/identity.js';
import type { NodeMessage } from '../../messages/node-message.js';
import { nodeOfMember } from '../../placement/member-id.js';
import type { Addressed } from '../outbox.js';
import type { Turn } from '../turn.js';
import { isSameCluster } from './clusters.js';
import type { Identity, IdentityActor } from './state.js';

/** Whether a message from this node may be handled. */
export function admit(turn: Pick<Turn, 'now'>, own: IdentityActor, from: NodeId, mail: NodeMessage): boolean {
  const { state } = own;
  if (state === undefined) return true;
  const message = mail.type === 'MemberMessage' ? mail.message : mail;
  if (message.type === 'IdentityAsk' || message.type === 'IdentityAnswer') {
    own.state = withClaim(state, from, message);
    return true;
  }
  if (state.verified.includes(from) || from === state.node) return true;
  if (message.type === 'SurveyAsk' && state.phase === 'seeking') return true;
  askSoon(turn, own, from);
  return message.type === 'SurveyAnswer' && message.isMuted && !isForeign(state, from);
}

/** The messages that may leave this node. */
export function sendable(
  turn: Turn,
  own: IdentityActor,
  messages: readonly Addressed[],
): readonly Addressed[] {
  const { state } = own;
  if (state === undefined) return messages;
  const isVerified = ({ to }: Addressed): boolean =>
    state.verified.includes(nodeOfMember(to)) || nodeOfMember(to) === state.node;
  if (messages.every(isVerified)) return messages;
  return messages.filter((addressed) => {
    if (isVerified(addressed) || isAboutIdentity(addressed.message)) return true;
    askSoon(turn, own, nodeOfMember(addressed.to));
    return false;
  });
}

/** A survey also asks the nodes that have no cluster yet. All that they answer is that they run, and which release. */
function isAboutIdentity(message: NodeMessage): boolean {
  const { type } = message;
  if (type === 'SurveyAnswer') return message.isMuted;
  return type === 'IdentityAsk' || type === 'IdentityAnswer' || type === 'SurveyAsk';
}

/** Another process now runs as this node, and must show its cluster id anew. */
export function peerRestarted(turn: Pick<Turn, 'now'>, own: IdentityActor, node: NodeId): void {
  const { state } = own;
  if (state === undefined || state.phase === 'refused') return;
  own.state = { ...state, verified: state.verified.filter((other) => other !== node) };
  askSoon(turn, own, node);
}

/** Notes the cluster id that a peer has shown. A message without one changes nothing, because it may be a late one. */
function withClaim(state: Identity, from: NodeId, claim: IdentityAsk | IdentityAnswer): Identity {
  const hasCluster = ({ cluster, member }: Identity | typeof claim): boolean =>
    cluster !== '' || member !== NO_NODE;
  if (state.phase === 'refused' || !hasCluster(state) || !hasCluster(claim)) return state;
  const isOurs = isSameCluster(state.cluster, claim.cluster);
  if (isOurs === state.verified.includes(from)) return state;
  const others = state.verified.filter((node) => node !== from);
  return { ...state, verified: isOurs ? [...others, from] : others };
}

function isForeign({ strangers }: Identity, node: NodeId): boolean {
  return strangers.some((one) => one.node === node && one.why === 'other cluster');
}

/** Asks this node in the next round of questions. That is at once, unless there was a round just now. */
export function askSoon({ now }: Pick<Turn, 'now'>, own: IdentityActor, node: NodeId): void {
  const { state } = own;
  if (state === undefined || state.phase === 'refused' || state.met.includes(node)) return;
  const askAt = state.phase === 'running' ? (state.askAt ?? now.monotonic) : now.monotonic;
  own.state = { ...state, met: [...state.met, node], askAt };
}
