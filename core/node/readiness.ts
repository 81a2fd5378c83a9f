/**
 * Readiness: the partitions in which a node's vote does not count yet. In a rolling restart operators stop the next node when
 * this node is ready, so it must not be ready before its votes count. That is when it is a voter of a committed configuration,
 * and of both halves of a joint configuration. Nor is it ready while it replays its log.
 */

import { isStateUnusable } from '../actors/damage.js';
import { radixGet } from '../collections/radix-array.js';
import type { GroupId } from '../machine/units.js';
import { rosterOfPartition } from '../placement/group-roster.js';
import { partitionRecord, partitionsOf } from '../placement/partition-map.js';
import { foundingRoster, memberOfNode, META_GROUP, type Member } from '../placement/roster.js';
import { isJoint, isMember } from '../raft/configuration.js';
import type { NodeOptions } from '../settings/options.js';
import { stillApplyingLog } from './compaction.js';
import type { GroupState, NodeState } from './state.js';
import { mapOfNode } from './status.js';

/**
 * The groups that this node should be a member of, but has not fully joined yet.
 *
 * @param wasReady true if the node has been ready before. The replicas that moves and splits bring are then left out. Their data
 * has its quorum elsewhere meanwhile, and one split would otherwise take all nodes out of service at once.
 */
export function groupsToJoin(options: NodeOptions, state: NodeState, wasReady: boolean): readonly GroupId[] {
  const roster = state.membership.roster ?? foundingRoster(options);
  const map = mapOfNode(options, state);
  return [...(options.meta ? [META_GROUP] : []), ...partitionsOf(map)].filter((group) => {
    const record = partitionRecord(map, group);
    if (wasReady && (group > options.partitions || (record?.replicas.length ?? 0) > 0)) return false;
    const member = memberOfNode(rosterOfPartition(roster, record, []), options.node);
    return member !== undefined && !hasJoined(radixGet(state.groups, group), member);
  });
}

/**
 * The partitions that have not applied the log that they had in the state `before`. Requests to them would wait for that. A damaged
 * one may never get there, and must not take the others out of service.
 */
export function groupsToReplay(before: NodeState, state: NodeState): readonly GroupId[] {
  return stillApplyingLog(before, state).filter((id) => {
    const group = radixGet(state.groups, id);
    const isDamaged = state.values !== undefined && radixGet(state.values.groups, id)?.damaged !== undefined;
    return group !== undefined && !isStateUnusable(group) && !isDamaged;
  });
}

/** A member that was added as a learner never votes, so it only needs the data. */
function hasJoined(group: GroupState | undefined, { node, role }: Member): boolean {
  const config = group?.raft.configs.findLast(({ index }) => index <= group.partition.applied)?.config;
  if (config === undefined) return false;
  if (role !== 'voter') return isMember(config, node);
  return config.voters.includes(node) && (!isJoint(config) || config.outgoing.includes(node));
}
