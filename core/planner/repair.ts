/** Gives each partition as many replicas as its replication factor, on nodes that stay: repair, drain and trim. */

import type { NodeId } from '../machine/units.js';
import { inOrderOfRemoval } from './choice.js';
import { replicasAfter, votersOf, type Draft } from './draft.js';
import type { MoveKind, PlannerPartition } from './types.js';
import { isStaying } from './usage.js';

interface Need {
  readonly partition: PlannerPartition;
  readonly kind: MoveKind;
  /** The number of replicas on nodes that stay. */
  readonly staying: number;
  /** The replica to give up, if it is on a node that is lost or leaving. */
  readonly remove: NodeId | undefined;
}

const URGENCY: readonly MoveKind[] = ['repair', 'drain', 'trim'];

export function restoreReplicaCounts(draft: Draft): void {
  const needs: Need[] = [];
  for (const partition of draft.cluster.partitions) {
    const need = needOf(draft, partition);
    if (need !== undefined) needs.push(need);
  }
  // The partition with the fewest replicas is closest to losing data.
  needs.sort((a, b) => URGENCY.indexOf(a.kind) - URGENCY.indexOf(b.kind) || a.staying - b.staying);
  for (const need of needs) {
    if (!draft.hasMajority(votersOf(need.partition)))
      block(draft, need, 'no majority of its replicas is alive');
    else if (!draft.allows(need.kind)) draft.hasBacklog ||= draft.limits.atOnce[need.kind] > 0;
    else if (need.staying < draft.usage.replicasWanted(need.partition)) addReplica(draft, need);
    else removeReplica(draft, need);
  }
}

function needOf(draft: Draft, partition: PlannerPartition): Need | undefined {
  const { usage } = draft;
  const { replicas, move, replicationFactor } = partition;
  const wanted = usage.replicasWanted(partition);
  let staying = 0;
  for (const node of replicas) if (isStaying(usage.of(node))) staying += 1;
  if (wanted === 0 || (staying === wanted && staying === replicas.length)) return undefined;
  if (move !== undefined) {
    if (!draft.hasLostTarget(partition)) return undefined;
    const isDrain = move.kind === 'drain' || usage.of(move.add)?.info.isLeaving === true;
    return { partition, kind: isDrain ? 'drain' : 'repair', staying, remove: move.add };
  }
  const need = (kind: MoveKind, remove?: NodeId): Need => ({ partition, kind, staying, remove });
  const gone = replicas.find((node) => usage.of(node) === undefined);
  if (gone !== undefined) return need('repair', gone);
  const holders = usage.allOf(replicas);
  const lost = holders.find(({ info }) => info.liveness === 'lost' && !info.isLeaving)?.node;
  const leaving = holders.find(({ info }) => info.isLeaving)?.node;
  if (lost !== undefined && staying < wanted && draft.limits.atOnce.repair > 0) return need('repair', lost);
  if (leaving !== undefined) return need('drain', leaving);
  if (staying < wanted) return need('repair', lost);
  // A lost replica that no node can replace is kept: its node may still return.
  return replicationFactor > 0 && staying >= replicationFactor ? need('trim', lost) : undefined;
}

function addReplica(draft: Draft, need: Need): void {
  const { partition, kind, remove } = need;
  const candidates = draft.usage.receivers;
  const target = draft.targetFor(partition, draft.usage.of(remove), candidates);
  if (target === 'none') block(draft, need, 'no other live node has disk space for it');
  else if (target === 'busy') draft.hasBacklog = true;
  else draft.moveReplica(partition, { kind, add: target.node, remove }, causeOf(draft, need));
}

function removeReplica(draft: Draft, need: Need): void {
  const { partition, kind } = need;
  const holders = draft.usage.allOf(partition.replicas);
  const remove = need.remove ?? inOrderOfRemoval(draft.usage, partition, holders)[0]?.node;
  const change = { kind, add: undefined, remove };
  if (draft.hasMajority(replicasAfter(partition, change)))
    draft.moveReplica(partition, change, causeOf(draft, need));
  else block(draft, need, 'no majority of the other replicas is alive');
}

function block(draft: Draft, need: Need, obstacle: string): void {
  draft.blocked.push({ partition: need.partition.id, reason: `${causeOf(draft, need)}, but ${obstacle}` });
}

function causeOf({ usage }: Draft, { partition, staying, remove }: Need): string {
  if (remove === undefined) {
    return `the partition has ${staying} ${staying === 1 ? 'replica' : 'replicas'} and should have ${usage.replicasWanted(partition)}`;
  }
  const info = usage.of(remove)?.info;
  if (info === undefined) return `node ${remove} is no longer a member`;
  return `node ${remove} is ${info.isLeaving ? 'leaving' : 'lost'}`;
}
