/** The cluster as the planner sees it: the partition map and the roster, with the load that nodes have reported to the leader of the meta partition. */

import { radixGet } from '../collections/radix-array.js';
import { groupId, NO_NODE, type GroupId, type NodeId } from '../machine/units.js';
import { memberOf, META_GROUP, rosterVoters } from '../placement/roster.js';
import type { PartitionRecord, RangeMove } from '../placement/map-records.js';
import { currentMembers, sameNodes } from '../placement/members.js';
import { headOf, partitionRecord, partitionRecords, partitionsOf } from '../placement/partition-map.js';
import type {
  Liveness,
  PlannerCluster,
  PlannerNode,
  PlannerPartition,
  ReplicaChange,
} from '../planner/types.js';
import { placePartitions } from '../planner/planner.js';
import type { FullNodeOptions } from '../settings/options.js';
import type { PartitionLoad, Turn } from './turn.js';
import { groupView, mapOf, rosterOf } from './views.js';

/** The newest load report on a partition. Undefined if there is none, and on a node that does not lead the meta partition. */
export function loadOf({ published }: Turn, partition: GroupId): PartitionLoad | undefined {
  const survey = published.placement.state?.survey;
  return survey === undefined ? undefined : radixGet(survey.loads, partition);
}

/**
 * The record of a partition in the partition map. A hashed partition that is on every member may have no record, and then gets an
 * empty default.
 */
export function recordOf(turn: Turn, id: GroupId): PartitionRecord {
  return (
    partitionRecord(mapOf(turn), id) ?? {
      id,
      generation: 0,
      founders: [],
      foundedIn: 0,
      replicas: [],
      replicationFactor: 0,
      leader: NO_NODE,
      reason: '',
    }
  );
}

/** The partition's replication factor, or else the cluster's. 0 means a replica on every voter. */
export function replicationFactorOf({ options }: Turn, { replicationFactor }: PartitionRecord): number {
  return replicationFactor === 0 ? options.replicationFactor : replicationFactor;
}

export function wantedVoters(turn: Turn, { replicas }: PartitionRecord): readonly NodeId[] {
  const roster = rosterOf(turn);
  return replicas.length === 0 ? rosterVoters(roster) : currentMembers(roster, replicas);
}

/** Whether the partition's last load report shows voters other than the wanted ones, or a change that is not committed yet. */
export function isMoving(turn: Turn, record: PartitionRecord): boolean {
  const load = loadOf(turn, record.id);
  return load !== undefined && !(load.isCommitted && sameNodes(load.voters, wantedVoters(turn, record)));
}

export function balancesLeaders({ leaderBalancer }: FullNodeOptions): boolean {
  return leaderBalancer === 1;
}

/** The time after which a load report counts as missed. */
export function silenceMs({ loadReportIntervalMs, electionTimeoutMs }: FullNodeOptions): number {
  return loadReportIntervalMs + electionTimeoutMs;
}

/** Whether a leader has reported the partition lately. */
export function hasLeader(turn: Turn, partition: GroupId): boolean {
  const load = loadOf(turn, partition);
  return load !== undefined && turn.now.monotonic - load.reportedAt <= silenceMs(turn.options);
}

function livenessOf(turn: Turn, member: NodeId): Liveness {
  const { options, now, published } = turn;
  const survey = published.placement.state?.survey;
  if (survey === undefined || member === options.node) return 'alive';
  const { reportedAt, firstAskedAt = now.monotonic } = survey.nodes.find(({ node }) => node === member) ?? {};
  const silentMs = now.monotonic - (reportedAt ?? firstAskedAt);
  if (reportedAt !== undefined && silentMs <= silenceMs(options)) return 'alive';
  return silentMs >= options.deadNodeAfterMs ? 'lost' : 'down';
}

export function plannerNodes(turn: Turn): readonly PlannerNode[] {
  const survey = turn.published.placement.state?.survey;
  return rosterOf(turn)
    .members.filter(({ role }) => role === 'voter')
    .map(({ node, priority }) => {
      const {
        zone = '',
        diskBytes = 0,
        freeDiskBytes = 0,
      } = survey?.nodes.find((one) => one.node === node) ?? {};
      const isLeaving = survey?.drain?.members.includes(node) === true;
      return { node, liveness: livenessOf(turn, node), isLeaving, zone, priority, diskBytes, freeDiskBytes };
    });
}

export function plannerCluster(turn: Turn): PlannerCluster {
  const map = mapOf(turn);
  const { retiring, move } = headOf(map);
  const nodes = plannerNodes(turn);
  const partitions = partitionsOf(map)
    .filter((id) => !retiring.includes(id))
    .map((id) => plannerPartition(turn, nodes, recordOf(turn, id), move));
  return { nodes, partitions };
}

function plannerPartition(
  turn: Turn,
  nodes: readonly PlannerNode[],
  record: PartitionRecord,
  rangeMove: RangeMove | undefined,
): PlannerPartition {
  const { options, now, published } = turn;
  const { id } = record;
  const load = loadOf(turn, id);
  const replicas = wantedVoters(turn, record);
  const survey = published.placement.state?.survey;
  const changedAt = survey === undefined ? undefined : radixGet(survey.changedAt, id);
  const isRecent = changedAt !== undefined && now.monotonic - changedAt < 2 * options.rebalanceIntervalMs;
  // A new leader of the meta partition knows the load only from the second report on.
  const isUnmeasured = load === undefined || (balancesLeaders(options) && load.sample.isFirst === true);
  const [preferred] = currentMembers(rosterOf(turn), [record.leader]);
  const candidates = isRecent ? [preferred, load?.leader] : [load?.leader, preferred];
  return {
    id,
    replicas,
    leader: candidates.find((node) => node !== undefined && replicas.includes(node)),
    bytes: load?.bytes ?? 0,
    load: load?.writesPerSecond ?? 0,
    replicationFactor: replicationFactorOf(turn, record),
    move: load !== undefined && isMoving(turn, record) ? changeUnderWay(nodes, replicas, load) : undefined,
    isCoolingDown: isRecent || isUnmeasured || rangeMove?.source === id || rangeMove?.target === id,
  };
}

/**
 * The change of a partition's replicas that is in progress. It is derived from the map and the load reports, so a new leader of
 * the meta partition knows it too.
 */
function changeUnderWay(
  nodes: readonly PlannerNode[],
  replicas: readonly NodeId[],
  { voters }: PartitionLoad,
): ReplicaChange {
  const add = replicas.find((node) => !voters.includes(node));
  const remove = voters.find((node) => !replicas.includes(node));
  if (add === undefined) return { kind: 'trim', add, remove };
  const removed = nodes.find(({ node }) => node === remove);
  if (removed === undefined || removed.liveness === 'lost') return { kind: 'repair', add, remove };
  return { kind: removed.isLeaving ? 'drain' : 'balance', add, remove };
}

export type NewReplicas = Pick<
  PartitionRecord,
  'founders' | 'foundedIn' | 'replicas' | 'replicationFactor' | 'leader'
>;

/**
 * The members of a partition that a split creates. Only the leader of the meta partition may ask.
 *
 * @param source the partition that is split: the new one gets its replication factor, and is expected to take half of its load.
 */
export function replicasForNew(turn: Turn, source: GroupId): NewReplicas {
  const roster = rosterOf(turn);
  const record = recordOf(turn, source);
  const { replicationFactor } = record;
  const factor = replicationFactorOf(turn, record);
  const load = loadOf(turn, source);
  const wanted = {
    id: groupId(headOf(mapOf(turn)).nextPartition),
    bytes: Math.floor((load?.bytes ?? 0) / 2),
    load: Math.floor((load?.writesPerSecond ?? 0) / 2),
    replicationFactor: factor,
  };
  const cluster = plannerCluster(turn);
  const [placed] = placePartitions(cluster, [wanted]);
  // A member that is still joining may never start. So only the current voters of the meta partition become the initial members
  // of the new group.
  const voters = rosterVoters(roster);
  const running = groupView(turn, META_GROUP).raft.config.voters.filter((node) => voters.includes(node));
  const founders = running.length > 0 ? running : voters;
  const leader = placed?.leader ?? NO_NODE;
  const foundedIn = roster.version;
  if (factor === 0)
    return {
      founders,
      foundedIn,
      replicas: [],
      replicationFactor,
      leader: balancesLeaders(turn.options) ? leader : NO_NODE,
    };
  // If the planner found too few live nodes, other voters fill the remaining places.
  const chosen = new Set([...(placed?.replicas ?? []), ...founders]);
  const replicas = [...chosen].slice(0, factor).sort((a, b) => a - b);
  return { founders: replicas, foundedIn, replicas, replicationFactor, leader };
}

/** Whether the map names a replica on a node that has left the cluster. */
export function hasStrayReplicas(turn: Turn, record: PartitionRecord): boolean {
  const roster = rosterOf(turn);
  return currentMembers(roster, record.replicas).some((node) => memberOf(roster, node) === undefined);
}

/** The partitions that have a replica on one of these members, according to the partition map. */
export function partitionsOn(turn: Turn, members: readonly NodeId[]): readonly PartitionRecord[] {
  const roster = rosterOf(turn);
  return partitionRecords(mapOf(turn)).filter(({ replicas }) =>
    currentMembers(roster, replicas).some((node) => members.includes(node)),
  );
}
