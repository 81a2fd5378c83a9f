/**
 * Compaction at an operator's request, for the groups of one node. First its leaders apply the retention. Then every replica takes a
 * checkpoint and drops its dead records. The host begins each step, and watches the state for its end.
 */

import { isStateUnusable } from '../actors/damage.js';
import { hasDeadRecords } from '../actors/garbage.js';
import { send, type Turn } from '../actors/turn.js';
import { forEachGroup } from '../actors/views.js';
import { radixForEach, radixGet } from '../collections/radix-array.js';
import { groupId, type GroupId } from '../machine/units.js';
import type { Compact } from '../messages/admin.js';
import { META_GROUP } from '../placement/roster.js';
import type { NodeState } from './state.js';

export function beginCompaction(turn: Turn, { step }: Compact): void {
  if (turn.isMuted) return;
  forEachGroup(turn, ({ raft }, group) => {
    if (group === META_GROUP) return;
    if (step === 'checkpoints') send(turn, { to: 'background-writer', type: 'CheckpointNow', group });
    else if (raft.role === 'leader')
      send(turn, { to: 'key-values', type: 'ApplyRetention', group, isUrgent: true });
  });
}

/** The partitions whose leaders are still applying retention for a compaction. All groups must be on the main thread. */
export function stillApplyingRetention({ groups }: NodeState): readonly GroupId[] {
  const busy: GroupId[] = [];
  radixForEach(groups, ({ keyValues, partition }, group) => {
    const { reclaiming, trimming } = keyValues ?? {};
    const isReclaiming = reclaiming?.type !== 'Idle' && reclaiming?.search?.isUrgent === true;
    const isTrimming = trimming !== undefined && (trimming.isUrgent ?? trimming.proposed > partition.applied);
    if (isReclaiming || isTrimming) busy.push(groupId(group));
  });
  return busy;
}

/**
 * The partitions that have not yet applied all entries that their logs had in `before`. A compaction waits for that, because a
 * log segment stays on the disk until a checkpoint covers all its entries.
 */
export function stillApplyingLog(before: NodeState, { groups }: NodeState): readonly GroupId[] {
  const busy: GroupId[] = [];
  radixForEach(groups, ({ raft, partition }, group) => {
    const goal = radixGet(before.groups, group)?.raft.log.lastIndex ?? 0;
    if (partition.applied < Math.min(goal, raft.log.lastIndex)) busy.push(groupId(group));
  });
  return busy;
}

/** By partition: a text that changes when this node gets or loses its replica, or installs a snapshot. */
export function replicaMarks({ groups, values, hosting }: NodeState): Readonly<Record<string, string>> {
  const marks: Record<string, string> = {};
  if (hosting !== undefined)
    radixForEach(hosting.replicas, ({ purge }, group) => void (marks[group] = `purged ${purge?.write ?? 0}`));
  radixForEach(groups, (_, group) => {
    marks[group] = `generation ${(values && radixGet(values.groups, group)?.generation) ?? 0}`;
  });
  return marks;
}

/**
 * The partitions that have not yet taken their checkpoint and dropped their dead records, in a compaction whose checkpoint step
 * began in the state `before`.
 */
export function stillCheckpointing(before: NodeState, state: NodeState): readonly GroupId[] {
  const busy: GroupId[] = [];
  radixForEach(state.groups, (view, group) => {
    const goal = group === META_GROUP ? 0 : (radixGet(before.groups, group)?.partition.applied ?? 0);
    const isBehind = (view.raft.snapshot?.index ?? 0) < Math.min(goal, view.partition.applied);
    if (isBehind || isStateUnusable(view) || hasDeadRecords({ values: state.values }, view))
      busy.push(groupId(group));
  });
  return busy;
}
