/** Whether this node may stop: each group in which it votes must keep a quorum of voters that take part and are up to date. */

import type { GroupId, NodeId } from '../../machine/units.js';
import { nodeOfMember } from '../../placement/member-id.js';
import { memberOf, nameNodes } from '../../placement/roster.js';
import { whyVoterIsNeeded } from '../../raft/spare-voter.js';
import { membersOfGroup } from '../group-rosters.js';
import type { Turn } from '../turn.js';
import { isHosted } from '../views.js';
import { newestReports, type Led } from './admin-rules.js';
import type { MembershipActor, MemberSurvey } from './state.js';
import { groupsOf } from './survey.js';

/** Why this node must keep running, by the answers to a survey; undefined if it may stop. */
export function whyNeeded(
  turn: Turn,
  own: MembershipActor,
  surveys: readonly MemberSurvey[],
): string | undefined {
  const led = newestReports(surveys);
  const leaving = own.state.leaving.filter(({ until }) => until > turn.now.monotonic).map(({ node }) => node);
  // Do not count a muted node. A node with a new, empty disk answers too, and the leader still remembers how much log the old
  // disk had.
  const staying = surveys.filter(({ node, isMuted }) => !isMuted && !leaving.includes(node));
  const [first, ...others] = groupsOf(turn).flatMap((group) => {
    // Do not count a damaged replica. It votes, but this node may have the only copy of the state that can repair it.
    const sound = staying
      .filter(({ damagedGroups = [] }) => !damagedGroups.includes(group))
      .map(({ node }) => node);
    const problem = problemIn(turn, group, led.get(group), sound);
    return problem === undefined ? [] : [`partition ${group} ${problem}`];
  });
  if (first === undefined) return undefined;
  const damaged = staying
    .filter(({ damagedGroups }) => damagedGroups !== undefined)
    .map(({ node }) => nodeOfMember(node));
  return (
    first +
    (others.length === 0 ? '' : ` (${others.length + 1} partitions need this node)`) +
    (damaged.length === 0 ? '' : `. Data is damaged on ${nameNodes(damaged)}: see \`wavetank status\``)
  );
}

function problemIn(
  turn: Turn,
  group: GroupId,
  led: Led | undefined,
  staying: readonly NodeId[],
): string | undefined {
  const self = turn.options.node;
  const isOwn = isHosted(turn, group) || memberOf(membersOfGroup(turn, group), self) !== undefined;
  if (led === undefined) return isOwn ? 'has no leader' : undefined;
  const { voters, outgoing, committed } = led.report;
  if (!committed && isOwn) return 'is changing its leader or its members';
  for (const half of [voters, outgoing]) {
    const why = whyVoterIsNeeded(half, self, {
      isUpToDate: (node) => canBeCountedOn(turn, node, led, staying),
      name: (nodes) => nameNodes(nodes.map(nodeOfMember)),
    });
    if (why !== undefined) return why;
  }
  return undefined;
}

function canBeCountedOn(
  { options }: Turn,
  node: NodeId,
  { leader, report }: Led,
  staying: readonly NodeId[],
): boolean {
  if (!staying.includes(node)) return false;
  if (node === leader) return true;
  const peer = report.peers.find((one) => one.node === node);
  if (peer === undefined || peer.heardMsAgo > 2 * options.electionTimeoutMs) return false;
  return peer.match > 0 && report.lastIndex - peer.match <= options.maxPromotionLag;
}
