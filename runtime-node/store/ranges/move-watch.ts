/** Follows the partition map of a node: it logs splits, merges and moves, and keeps the last ones for the report. */

import type { NodeOptions } from '../../../core/settings/options.js';
import { mapGet } from '../../../core/collections/ordered-map.js';
import { NO_NODE, type NodeId } from '../../../core/machine/units.js';
import { nodeOfMember } from '../../../core/placement/member-id.js';
import { foundingRoster, rosterVoters } from '../../../core/placement/roster.js';
import type { NodeState } from '../../../core/node/state.js';
import { mapOfNode } from '../../../core/node/status.js';
import { MAP_HEAD_KEY } from '../../../core/operations/range-command.js';
import type { PartitionRecord, RangeMove } from '../../../core/placement/map-records.js';
import {
  headOf,
  mapVersion,
  partitionRecord,
  partitionRecords,
  type PartitionMap,
} from '../../../core/placement/partition-map.js';
import type { Log } from '../../adapter/support/log.js';
import { leaderMoveOf, rangeMoveOf, replicaMoveOf } from './moves.js';
import type { Move, PastMove } from '../protocol/placement-report.js';

export interface MoveCounts {
  /** The numbers of replicas that the map has added to this node, and removed from it. */
  gained: number;
  lost: number;
}

export interface MoveWatch {
  /** Must be called after every step of the node. It costs one lookup unless the partition map has changed. */
  follow(state: NodeState): void;
  /** The most recent moves, oldest first. */
  readonly recent: readonly PastMove[];
  readonly counts: Readonly<MoveCounts>;
}

const KEPT_MOVES = 50;

/** @param now the wall clock. */
export function createMoveWatch(options: NodeOptions, log: Log, now: () => number = Date.now): MoveWatch {
  const startedAt = now();
  const recent: PastMove[] = [];
  const counts: MoveCounts = { gained: 0, lost: 0 };
  let seen: PartitionMap | undefined;

  function tell(event: string, words: string, { kind, partitionId, description, reason }: Move): void {
    log.info({ event, kind, partition: partitionId, reason }, `${words}: ${description}; reason: ${reason}`);
  }

  function keep(event: string, words: string, move: Move): void {
    tell(event, words, move);
    if (recent.push({ ...move, atMs: now() }) > KEPT_MOVES) recent.shift();
  }

  function ended(move: RangeMove, isDone: boolean): void {
    const told = rangeMoveOf(move);
    if (isDone) keep(`range-${move.kind}`, `${move.kind} done`, told);
    else keep('range-move-undone', `${move.kind} undone`, { ...told, kind: `${move.kind} undone` });
  }

  function followRanges(before: PartitionMap, map: PartitionMap): void {
    const { move: old } = headOf(before);
    const { move, lastMove } = headOf(map);
    const isSame = move?.number === old?.number;
    if (!isSame && old?.phase === 'copying') ended(old, lastMove >= old.number);
    if (move === undefined) return;
    if (!isSame) tell('range-move-begun', `${move.kind} begun`, rangeMoveOf(move));
    if (move.phase !== 'copying' && (!isSame || old?.phase === 'copying'))
      ended(move, move.phase === 'purging');
  }

  function followPartition(
    old: PartitionRecord | undefined,
    record: PartitionRecord,
    voters: readonly NodeId[],
  ): void {
    const { id, leader, reason } = record;
    const membersOf = (one?: PartitionRecord): readonly NodeId[] =>
      one?.replicas.length ? one.replicas : voters;
    const isNew = old === undefined && id > options.partitions;
    const [was, is] = [isNew ? [] : membersOf(old), membersOf(record)];
    const from = was.filter((member) => !is.includes(member));
    const to = is.filter((member) => !was.includes(member));
    if (to.some((member) => nodeOfMember(member) === options.node)) counts.gained += 1;
    if (from.some((member) => nodeOfMember(member) === options.node)) counts.lost += 1;
    if (isNew) return;
    if (from.length + to.length > 0)
      keep('replica-move', 'replica move', replicaMoveOf(id, from, to, reason));
    else if (leader !== NO_NODE && leader !== old?.leader)
      keep('leader-move', 'leader move', leaderMoveOf(id, leader, reason));
  }

  return {
    recent,
    counts,
    follow(state) {
      const map = mapOfNode(options, state);
      const before = seen ?? map;
      seen = map;
      if (map.keys === before.keys || mapVersion(map) === mapVersion(before)) return;
      // Ignores changes from before this node's start: a starting node replays its log, which has moves that ended long ago.
      if ((mapGet(map.keys, MAP_HEAD_KEY)?.lastModified.wall ?? 0) < startedAt) return;
      // A node that joins gets the whole map at once, which must not be logged as moves.
      if (mapVersion(before) === 0 && mapVersion(map) > 1) return;
      followRanges(before, map);
      const records =
        mapVersion(map) === mapVersion(before) + 1
          ? headOf(map).changed.flatMap((id) => partitionRecord(map, id) ?? [])
          : partitionRecords(map);
      const voters = rosterVoters(state.membership.roster ?? foundingRoster(options));
      for (const record of records) followPartition(partitionRecord(before, record.id), record, voters);
    },
  };
}
