/** The members of the cluster in a node's status. */

import { formerMember } from '../../../core/actors/membership/former-members.js';
import { radixGet } from '../../../core/collections/radix-array.js';
import type { NodeId } from '../../../core/machine/units.js';
import type { NodeState } from '../../../core/node/state.js';
import { leavingVoters } from '../../../core/placement/leaving.js';
import { nodeOfMember } from '../../../core/placement/member-id.js';
import { foundingRoster, META_GROUP } from '../../../core/placement/roster.js';
import type { NodeOptions } from '../../../core/settings/options.js';
import type { MemberStatus } from '../../adapter/support/member-answers.js';

export function describeMembers(
  options: NodeOptions,
  { groups, identity, membership }: NodeState,
  isLinked: (node: NodeId) => boolean,
): readonly MemberStatus[] {
  const roster = membership.roster ?? foundingRoster(options);
  const meta = radixGet(groups, META_GROUP)?.partition;
  // A node that has just joined may have a partition before it has the roster.
  const leaving =
    meta === undefined || membership.roster === undefined
      ? []
      : leavingVoters(groups, roster).map((node) => formerMember(meta, roster, options, node));
  const isConnected = (node: NodeId): boolean =>
    node === options.node
      ? identity?.phase !== 'seeking' && identity?.phase !== 'refused'
      : isLinked(node) && (identity?.verified.includes(node) ?? true);
  return [...roster.members, ...leaving.map((member) => ({ ...member, role: 'leaving' as const }))]
    .map(({ node: member, address, role }) => {
      const node = nodeOfMember(member);
      return { node, address, role, isConnected: isConnected(node) };
    })
    .sort((a, b) => a.node - b.node);
}
