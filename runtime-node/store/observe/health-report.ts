/** The health of the nodes as a node of the store sees it. */

import { hasEphemeral } from '../../../core/actors/group-contents.js';
import { describeGroups } from '../../../core/actors/reach.js';
import { radixForEach } from '../../../core/collections/radix-array.js';
import type { GroupId, NodeId } from '../../../core/machine/units.js';
import type { NodeState } from '../../../core/node/state.js';
import { nodeOfMember } from '../../../core/placement/member-id.js';
import { reportOfHealth, warningsOfHealth, type HealthReport } from '../../adapter/host/node-health.js';

export function healthReportOf(state: NodeState, node: NodeId): HealthReport {
  return reportOfHealth(state.membership.health, node, nodeOfMember);
}

export function healthWarnings(state: NodeState, node: NodeId): readonly string[] {
  const warnings = warningsOfHealth(healthReportOf(state, node));
  if (state.membership.health?.isAvoided !== true) return warnings;
  const kept: GroupId[] = [];
  radixForEach(state.groups, (group) => {
    if (group.raft.role === 'leader' && hasEphemeral(group)) kept.push(group.raft.group);
  });
  if (kept.length === 0) return warnings;
  return [
    ...warnings,
    `it keeps leading ${describeGroups(kept)}, whose ephemeral keys and locks would be lost. \`wavetank transfer-leader\` moves one all the same`,
  ];
}
