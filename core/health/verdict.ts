/**
 * Decides which nodes should not lead. A node has _trouble_ if its disk is slow, or if its good links do not lead to a majority. So one
 * bad link blames neither end.
 *
 * A node is avoided only while some voter has no trouble, and it hands over only to such a voter. So leaders cannot go round in circles.
 */

import type { NodeId } from '../machine/units.js';
import { majorityOf } from '../raft/configuration.js';
import { severityOf, type Health, type LinkTrouble, type Peer, type Trouble } from './state.js';

export interface AvoidedNode {
  readonly node: NodeId;
  readonly trouble: Trouble;
}

/** The trouble of the worst link that this node needs for a majority. */
export function troubleOfLinks(peers: readonly Peer[], isVoter: boolean): LinkTrouble | undefined {
  const voters = peers.filter((peer) => peer.isVoter);
  const needed = majorityOf(voters.length + Number(isVoter)) - Number(isVoter);
  return voters.sort((a, b) => severityOf(a.link) - severityOf(b.link))[needed - 1]?.link;
}

/** Whether this peer is a voter that says that it has no trouble. */
export function isWell({ isVoter, link, probe }: Peer): boolean {
  return isVoter && link !== 'silent' && probe !== undefined && probe.trouble === undefined;
}

/** The peers that get no leadership from this node, unless an operator names them, or it stops and no other can take over. */
export function unwantedLeaders(health: Health | undefined): readonly NodeId[] {
  const returned = health?.peers.filter(({ hasJustReturned }) => hasJustReturned) ?? [];
  return [...avoidedPeers(health), ...returned].map(({ node }) => node);
}

export function avoidedPeers(health: Health | undefined): readonly AvoidedNode[] {
  if (health === undefined || (health.trouble !== undefined && !health.peers.some(isWell))) return [];
  return health.peers.flatMap(({ node, isVoter, link, probe }) => {
    // A node that has just restarted does not know its past yet, so the link counts too. It says nothing if this end has trouble.
    const ofLink = link === 'silent' || health.trouble === undefined ? link : undefined;
    const trouble = link === 'silent' ? link : (probe?.trouble ?? ofLink);
    return isVoter && trouble !== undefined ? { node, trouble } : [];
  });
}

/** How a node that is avoided hands over. */
export interface Relief {
  /** The nodes that may take over. */
  readonly targets: readonly NodeId[];
  /** How much longer than usual a transfer may take: it needs a round trip for the last entries, and then the election. */
  readonly extraMs: number;
}

/** Undefined unless this node is to hand over what it leads. */
export function reliefOf(health: Health | undefined): Relief | undefined {
  if (health?.isAvoided !== true) return undefined;
  const well = health.peers.filter(isWell);
  const slowestMs = Math.max(0, ...well.map(({ delays }) => delays.peakMs));
  return { targets: well.map(({ node }) => node), extraMs: 2 * slowestMs };
}

/** Whether a peer says that it has more work than it can do in time. */
export function isPeerBusy(health: Health | undefined): boolean {
  return health?.peers.some(({ probe, link }) => probe?.isBusy === true && link !== 'silent') === true;
}
