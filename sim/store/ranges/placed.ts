/**
 * Checks the placement of replicas at the end of a run: they are on the nodes that the map names, in the right number, and
 * nowhere else.
 */

import { isMuted } from '../../../core/actors/identity/state.js';
import { radixForEach, radixGet } from '../../../core/collections/radix-array.js';
import { COLD_PREFIX } from '../../../core/machine/machine.js';
import type { NodeId } from '../../../core/machine/units.js';
import { nodeOfMember } from '../../../core/placement/member-id.js';
import { memberOfNode, rosterVoters, type Roster } from '../../../core/placement/roster.js';
import type { KnownMap } from '../check/map-rules.js';
import type { NodeWorld } from '../replicas.js';
import type { KeyValueSettings } from '../settings.js';
import { writtenRecords } from '../../world/disk.js';
import { PropertyBroken } from '../../world/state.js';

/** The members that the group is to have, as a roster. */
export function rosterOfGroup({ partitions }: KnownMap, roster: Roster, group: number): Roster {
  const replicas = partitions.find(({ id }) => id === group)?.replicas ?? [];
  if (replicas.length === 0) return roster;
  const members = replicas.map((replica) => ({
    ...(memberOfNode(roster, nodeOfMember(replica)) ?? { node: replica, address: '', priority: 0, since: 0 }),
    role: 'voter' as const,
  }));
  return { ...roster, members: members.toSorted((a, b) => a.node - b.node) };
}

/** Describes a replica that is not in its place yet; undefined if there is none. */
export function misplaced(
  { node: settings }: KeyValueSettings,
  map: KnownMap,
  groups: readonly number[],
  roster: Roster,
  well: NodeWorld['nodes'],
): string | undefined {
  const isWell = (member: NodeId): boolean => well.some(({ id }) => id === nodeOfMember(member));
  const voters = rosterVoters(roster).filter(isWell);
  for (const group of groups.slice(1)) {
    const record = map.partitions.find(({ id }) => id === group);
    const own = record?.replicationFactor ?? 0;
    const factor = own > 0 ? own : (settings.replicationFactor ?? 0);
    const replicas = rosterVoters(rosterOfGroup(map, roster, group));
    const gone = replicas.find((replica) => memberOfNode(roster, nodeOfMember(replica)) === undefined);
    if (gone !== undefined) return `partition ${group} has a replica on node ${gone}, which has left`;
    const count = replicas.filter(isWell).length;
    const wanted = factor === 0 ? voters.length : Math.min(factor, voters.length);
    if (settings.placementRebalancer === 1 && count !== wanted)
      return `partition ${group} has ${count} replicas on nodes that are well, not ${wanted}`;
  }
  let left: string | undefined;
  for (const { id, state } of well) {
    if (state === undefined || memberOfNode(roster, id) === undefined) continue;
    radixForEach(state.groups, ({ raft }, group) => {
      const wanted = rosterOfGroup(map, roster, group);
      // An old replica may stay while the node that is to replace it is down. Only the rebalancer would choose another node, so
      // this is allowed if it is off.
      const isAwaited =
        settings.placementRebalancer !== 1 &&
        raft.config.voters.includes(raft.self) &&
        rosterVoters(wanted).some((member) => !isWell(member) && !raft.config.voters.includes(member));
      if (!groups.includes(group) || (memberOfNode(wanted, id) === undefined && !isAwaited))
        left ??= `node ${id} still has partition ${group}`;
    });
  }
  return left;
}

/**
 * @throws PropertyBroken if a disk has data of a group that its node no longer hosts, other than the term, the vote and the
 * record of the purge.
 */
export function checkNoRemains(nodes: NodeWorld['nodes']): void {
  for (const { id, state, disk } of nodes) {
    if (state === undefined || state.halted || isMuted(state)) continue;
    for (const key of writtenRecords(disk).keys()) {
      const [, group, rest = ''] =
        new RegExp(`^(?:group/|${COLD_PREFIX})([0-9a-f]{8})/(.*)$`).exec(key) ?? [];
      if (group === undefined || radixGet(state.groups, Number.parseInt(group, 16)) !== undefined) continue;
      if (rest !== 'hard' && rest !== 'replica')
        throw new PropertyBroken('purged replicas leave no data', `node ${id} has ${key} on its disk`);
    }
  }
}
