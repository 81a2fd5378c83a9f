/** A feed's view of the cluster: the partition map and the members, as its node has applied them. */

import { radixGet } from '../collections/radix-array.js';
import type { KeySpan } from '../keys/key-span.js';
import { groupId } from '../machine/units.js';
import type { NodeState } from '../node/state.js';
import { nodeOfMember } from '../placement/member-id.js';
import { headOf, mapIn, partitionRecord, rangeAfter, type PartitionMap } from '../placement/partition-map.js';
import { META_GROUP } from '../placement/roster.js';
import type { Layout } from '../watches/scope.js';

/** The settings that do not change while a node runs. */
export interface FeedNode {
  readonly node: number;
  /** The number of partitions over which keys are hashed. */
  readonly partitions: number;
  /** The nodes of the cluster, used until the meta partition has a list of members. */
  readonly voters: readonly number[];
  /** Identifies the data of a node that has no peers and no cluster id. Other data has another one. */
  readonly dataId?: string | undefined;
}

export function mapOfState({ groups }: NodeState, pool: number): PartitionMap {
  return mapIn(pool, radixGet(groups, META_GROUP)?.partition);
}

export function layoutOf(map: PartitionMap): Layout {
  const { version, lastMove, nextPartition } = headOf(map);
  const keySpaces = new Set<string>();
  // The loop takes one step for each key space, however many ranges it has.
  for (let range = rangeAfter(map); range !== undefined; range = rangeAfter(map, lastOf(range)))
    keySpaces.add(range.keySpace);
  return { map, version, lastMove, nextPartition, keySpaces };
}

/** A span that sorts after all ranges of the key space: their starts begin with its name and "/", and "0" follows "/". */
function lastOf({ keySpace }: KeySpan): KeySpan {
  return { keySpace, start: `${keySpace}0`, end: '' };
}

/** The id of the cluster, which cursors carry; empty if it has none. */
export function clusterOf({ state, own }: { readonly state: NodeState; readonly own: FeedNode }): string {
  return state.identity?.cluster ?? own.dataId ?? '';
}

/** The ids of the members' nodes. */
export function nodesOf({ membership }: NodeState, { voters }: FeedNode): readonly number[] {
  return membership.roster?.members.map(({ node }) => nodeOfMember(node)) ?? voters;
}

/** The nodes to which the map assigns replicas of the partition; undefined if every member has one. */
export function placedNodes({ map }: Layout, partition: number): readonly number[] | undefined {
  const replicas = partitionRecord(map, groupId(partition))?.replicas ?? [];
  return replicas.length === 0 ? undefined : replicas.map(nodeOfMember);
}
