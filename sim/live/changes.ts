/** The changes between two reports of a node that an operator looks for. The node keeps those reports, and the page marks them. */

import type { LiveReport, NodeView, PartitionLeader } from './report.js';

export interface LiveChange {
  readonly type: 'trouble' | 'recovery' | 'leader';
  readonly text: string;
}

export function changesOf(before: LiveReport, after: LiveReport): readonly LiveChange[] {
  const changes: LiveChange[] = [];
  const compare = (wasWell: boolean, isWell: boolean, trouble: string, recovery: string): void => {
    if (wasWell !== isWell)
      changes.push(isWell ? { type: 'recovery', text: recovery } : { type: 'trouble', text: trouble });
  };
  const self = `node ${after.node}`;
  if (before.run !== after.run) changes.push({ type: 'recovery', text: `${self} has started again` });
  compare(isReady(before), isReady(after), `${self} is not ready`, `${self} is ready`);
  for (const { node, isReachable, isAvoided } of after.members) {
    const old = before.members.find((member) => member.node === node);
    if (old === undefined) continue;
    compare(old.isReachable, isReachable, `node ${node} cannot be reached`, `node ${node} can be reached`);
    if (isReachable)
      compare(!old.isAvoided, !isAvoided, `node ${node} is avoided`, `node ${node} is no longer avoided`);
  }
  const leaders = new Map(allPartitions(before).map(({ partition, leader }) => [partition, leader]));
  for (const { partition, leader } of allPartitions(after)) {
    if (leader === undefined || leader === leaders.get(partition)) continue;
    if (leader === null) changes.push({ type: 'trouble', text: `group ${partition} has no leader` });
    else if (leaders.get(partition) !== undefined)
      changes.push({ type: 'leader', text: `node ${leader} leads group ${partition}` });
  }
  return changes;
}

export function isReady({ notices }: NodeView): boolean {
  return notices.every(({ type }) => type !== 'not ready');
}

export function allPartitions({
  partitions,
  otherPartitions,
}: Pick<NodeView, 'partitions' | 'otherPartitions'>): readonly PartitionLeader[] {
  return [...partitions, ...otherPartitions].sort((a, b) => a.partition - b.partition);
}
