/**
 * In a cluster that has finalized an upgrade, every message says to which version. A receiver at an earlier version finalizes too, before it
 * looks at the message. The transport keeps such messages from releases that do not know the version.
 */

import { NO_NODE } from '../machine/units.js';
import { isSameCluster } from '../actors/identity/clusters.js';
import type { Addressed } from '../actors/outbox.js';
import { send } from '../actors/turn.js';
import {
  beganAtFirstVersion,
  CLUSTER_VERSION,
  versionInUse,
  type ClusterVersion,
} from '../versions/cluster-version.js';
import { nodeOfMember } from '../placement/member-id.js';
import type { MemberMessage, NodeMessage } from '../messages/node-message.js';
import { mailed } from './member-mail.js';
import type { NodeTurn } from './turn.js';

/** The messages of a turn as they leave a node that has finalized. */
export function upgradedMail(turn: NodeTurn, messages: readonly Addressed[]): readonly Addressed[] {
  const from = turn.options.node;
  const { state } = turn.membership;
  const clusterVersion = versionInUse(state);
  return messages.map(({ to, message }) => {
    const mail: { -readonly [Key in keyof MemberMessage]: MemberMessage[Key] } = {
      type: 'MemberMessage',
      from,
      to,
      message,
      clusterVersion,
    };
    if (beganAtFirstVersion(state)) mail.upgrade = 'finalized';
    return { to: nodeOfMember(to), message: mail };
  });
}

/**
 * Notes the cluster version in an envelope, and returns the message as a node that was never upgraded would have sent it.
 * Undefined if the message must be ignored.
 */
export function openUpgradedMail(turn: NodeTurn, mail: MemberMessage): NodeMessage | undefined {
  const { from, to, message, clusterVersion } = mail;
  if (clusterVersion === undefined) return mail;
  if (clusterVersion > CLUSTER_VERSION) return undefined;
  const own = versionInUse(turn.membership.state);
  // A node that joins learns the cluster version from the identity answer that lets it take part.
  const isJoining =
    turn.identity.state?.phase === 'seeking' &&
    message.type === 'IdentityAnswer' &&
    message.member !== NO_NODE;
  // A joining node that was started at a later version than the cluster's ignores the answer. Otherwise it would make the cluster
  // finalize its upgrade.
  if (isJoining && clusterVersion < own && turn.membership.state.upgrade === undefined) return undefined;
  if (isJoining || (clusterVersion > own && isOfOwnCluster(turn, message))) {
    const version = clusterVersion as ClusterVersion;
    send(turn, { to: 'membership', type: 'UpgradeHeard', version, beganLater: mail.upgrade === undefined });
  }
  return mailed(from, { to, message }).message;
}

/**
 * False if this node or the sender has the data folder of another cluster or node. Such nodes still exchange identity messages,
 * and those must not finalize an upgrade.
 */
function isOfOwnCluster({ identity: { state } }: NodeTurn, message: NodeMessage): boolean {
  if (state === undefined) return true;
  if (state.phase === 'refused') return false;
  const isAboutIdentity = message.type === 'IdentityAsk' || message.type === 'IdentityAnswer';
  return !isAboutIdentity || isSameCluster(state.cluster, message.cluster);
}
