/**
 * A leader adds to each command the parameters that its partition's state lacks (`partition/parameters.ts`).
 *
 * A restored or recovered cluster has one start time. The leader of the meta partition takes it from its first command. The other
 * leaders copy it from there, so that a key gets the same revisions wherever its range moves.
 */

import type { Command, ParameterChange } from '../../operations/command.js';
import { META_GROUP } from '../../placement/roster.js';
import { isEnabled } from '../../versions/cluster-version.js';
import type { GroupView, Turn } from '../turn.js';

export const NOT_STARTED = 'the restored cluster has not agreed on its first revisions yet';

/** Whether the partition must not execute operations yet. */
export function awaitsStart({ raft, partition }: Pick<GroupView, 'raft' | 'partition'>): boolean {
  return partition.parameters?.awaitsStart === true && raft.group !== META_GROUP;
}

export function withNewParameters(turn: Turn, view: GroupView, command: Command): Command {
  if (!isEnabled(turn, 'partitionParameters')) return command;
  const known = view.partition.parameters;
  const { retryWindow, hotRevisions } = turn.options;
  const hasSettings = known?.retryWindow === retryWindow && known.hotRevisions === hotRevisions;
  const longestLeaseMs = longestLeaseIn(command.operation);
  const isLonger = longestLeaseMs > (known?.longestLeaseMs ?? 0);
  const startedMs = known?.awaitsStart === true ? startOf(turn, view, command) : undefined;
  if (hasSettings && !isLonger && startedMs === undefined) return command;
  const parameters: ParameterChange = {
    ...command.parameters,
    ...(!hasSettings && { retryWindow, hotRevisions }),
    ...(isLonger && { longestLeaseMs }),
    ...(startedMs !== undefined && { startedMs }),
  };
  return { ...command, parameters };
}

/** Undefined while this node does not know it. */
function startOf(turn: Turn, { raft, partition }: GroupView, { stampedAt }: Command): number | undefined {
  if (raft.group !== META_GROUP) return turn.published.membership.state.startedMs;
  return Math.max(stampedAt.wall, partition.lastModified.wall, 1);
}

/** The longest lease of a lock that the operation or its batch asks for; 0 for none. */
function longestLeaseIn(operation: Command['operation'] | undefined): number {
  if (operation?.type === 'AcquireLock' || operation?.type === 'ExtendLock') return operation.expiresMs;
  if (operation?.type !== 'CommitAtOnce' || operation.joined === undefined) return 0;
  let longest = 0;
  for (const write of operation.joined) longest = Math.max(longest, longestLeaseIn(write.operation));
  return longest;
}
