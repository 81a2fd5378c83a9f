/** Queries about damage to a replica, for all actors. `background-writer/repair.ts` repairs it. */

import { EMPTY_LIST } from '../collections/list.js';
import { radixGet } from '../collections/radix-array.js';
import type { GroupId, LogIndex, NodeId } from '../machine/units.js';
import type { TryAgain } from '../messages/node-message.js';
import { EMPTY_PARTITION, type PartitionState } from '../partition/partition.js';
import { nodeOfMember } from '../placement/member-id.js';
import { META_GROUP } from '../placement/roster.js';
import type { Damage } from './background-writer/values.js';
import type { GroupView, Turn } from './turn.js';

/** Stands for the state of a snapshot that could not be read at the start. */
export const LOST_STATE: PartitionState = { ...EMPTY_PARTITION, isOutline: true };

/**
 * Whether the replica's snapshot could not be read at the start. Such a replica still has its whole log, so it votes and
 * acknowledges. It applies and answers nothing.
 */
export function isStateLost({ snapshot }: GroupView['raft']): boolean {
  return snapshot?.state.isOutline === true && snapshot.state.applied === 0;
}

/** Whether a majority of the replicas has another state (`consensus/comparison.ts`). */
export function isOutvoted({ comparison }: Pick<GroupView, 'comparison'>): boolean {
  return comparison?.outvotedBy !== undefined;
}

/** Whether the replica applies and answers nothing until a copy has replaced its state. */
export function isStateUnusable(view: Pick<GroupView, 'raft' | 'comparison'>): boolean {
  return isStateLost(view.raft) || isOutvoted(view);
}

export function damageOf({ published }: Turn, group: GroupId): readonly Damage[] {
  const { values } = published.writer;
  return (values && radixGet(values.groups, group)?.damaged) ?? EMPTY_LIST;
}

export function isDamaged(turn: Turn, group: GroupId, { index }: { readonly index: LogIndex }): boolean {
  return damageOf(turn, group).some((damage) => damage.index === index && damage.failures > 0);
}

/**
 * The number of failed attempts to repair a record, after which a copy of a peer's whole state is fetched. A record that is
 * merely superseded has been dropped by then.
 */
const FAILURES_BEFORE_COPY = 4;

/** The peer from which to copy the whole state, because it could not supply a damaged record on its own; undefined if no copy is needed. */
export function sourceOfCopy(turn: Turn, group: GroupId): NodeId | undefined {
  for (const { failures, lackedBy } of damageOf(turn, group))
    if (failures >= FAILURES_BEFORE_COPY && lackedBy !== undefined) return lackedBy;
  return undefined;
}

export function needsCopy(turn: Turn, view: GroupView): boolean {
  return isStateUnusable(view) || sourceOfCopy(turn, view.raft.group) !== undefined;
}

/**
 * Whether damage keeps this replica from leading. A leader must be able to apply its log, and needs the roster and the retention
 * policies of the meta partition.
 */
export function cannotLead(turn: Turn, view: GroupView): boolean {
  const meta = radixGet(turn.published.consensus.groups, META_GROUP);
  if (isOutvoted(view) || (meta !== undefined && isStateUnusable(meta))) return true;
  return view.partition.applied < view.raft.commit && needsCopy(turn, view);
}

/**
 * The number of failed attempts to repair a record, after which requests that need it fail instead of being retried. The peers
 * have been asked twice by then.
 */
const FAILURES_BEFORE_REFUSAL = 4;

/**
 * The answer to a request that needs a damaged record, or a state that could not be read. At first the gateway retries the
 * request, because a repair may be quick. Later `overloaded` is set, which passes the failure to the client.
 */
export function damageRefusal(turn: Turn, view: GroupView, record?: { readonly index: LogIndex }): TryAgain {
  const { raft } = view;
  if (isOutvoted(view)) {
    const reason = `the state of partition ${raft.group} on node ${nodeOfMember(raft.self)} differs from that of the others, and is being replaced`;
    return { type: 'TryAgain', leader: raft.leader, reason, overloaded: false };
  }
  const failures = damageOf(turn, raft.group).find(({ index }) => index === record?.index)?.failures ?? 0;
  const reason =
    `the request needs a record of partition ${raft.group} that is damaged on the disk of node ${nodeOfMember(raft.self)}. ` +
    'It is repaired if another replica has it; otherwise restore a backup';
  const overloaded = failures >= FAILURES_BEFORE_REFUSAL && sourceOfCopy(turn, raft.group) === undefined;
  return { type: 'TryAgain', leader: raft.leader, reason, overloaded };
}
