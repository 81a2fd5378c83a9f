/** The waits of a compaction. A wait that times out is recorded in `doubts`, and the compaction goes on with the other partitions. */

import { setTimeout as sleep } from 'node:timers/promises';

import { fifoPeek } from '../../../core/collections/fifo.js';
import { radixForEach, radixGet } from '../../../core/collections/radix-array.js';
import { groupId, type GroupId } from '../../../core/machine/units.js';
import type { NodeState } from '../../../core/node/state.js';
import type { TransactionId } from '../../../core/operations/transaction-command.js';
import { META_GROUP } from '../../../core/placement/roster.js';
import { HostStopped } from '../../adapter/host/host.js';
import { ask, type RetentionNode } from './node.js';

export interface Compaction {
  readonly node: RetentionNode;
  readonly stopping: AbortSignal;
  /** For each partition that has timed out, the step that it did not finish. Later steps do not wait for such a partition. */
  readonly doubts: Map<GroupId, string>;
}

const POLL_MS = 25;
const ASK_AGAIN_MS = 200;
/** A wait times out if no partition has advanced for this long. */
export const STALL_MS = 60_000;
/** How long to wait for a leader: enough for several elections. */
export const LEADER_MS = 10_000;

/**
 * Waits until `left` returns no partitions. Those that remain at the timeout are recorded in `doubts`, with the text `what`.
 *
 * @param limitMs the limit for the whole wait, regardless of progress.
 * @throws HostStopped
 */
export async function until(
  { node: { host }, stopping, doubts }: Compaction,
  what: string,
  left: (state: NodeState) => readonly GroupId[],
  limitMs: number = Infinity,
): Promise<void> {
  const end = performance.now() + limitMs;
  for (let [seen, seenAt] = ['', 0]; ; await sleep(POLL_MS)) {
    if (stopping.aborted) throw new HostStopped('this node is stopping');
    const busy = left(host.state()).filter((group) => !doubts.has(group));
    if (busy.length === 0) return;
    const progress = progressOf(host.state(), busy);
    if (progress !== seen) [seen, seenAt] = [progress, performance.now()];
    if (performance.now() > Math.min(end, seenAt + STALL_MS))
      for (const group of busy) doubts.set(group, what);
  }
}

/**
 * Waits until this node has applied what the leaders of its groups have committed.
 *
 * @param leaderMs how long a silent leader is asked again.
 * @returns the groups whose leaders did not answer.
 */
export async function catchUp(compaction: Compaction, leaderMs: number): Promise<readonly GroupId[]> {
  const { node, doubts } = compaction;
  const end = performance.now() + leaderMs;
  const goals = new Map<GroupId, number>();
  const unanswered = (): GroupId[] => {
    const groups: GroupId[] = [];
    radixForEach(node.host.state().groups, (_, id) => void groups.push(groupId(id)));
    return groups.filter((group) => !goals.has(group) && !doubts.has(group));
  };
  const askLeader = async (group: GroupId): Promise<void> => {
    const read = { type: 'Validate', group, transaction: 'compact' as TransactionId, reads: [] } as const;
    const { servedAt } = await ask(node, group === META_GROUP ? { type: 'GetFloor' } : read);
    if (servedAt !== undefined) goals.set(group, servedAt.index);
  };
  for (; ; await sleep(ASK_AGAIN_MS)) {
    await Promise.all(unanswered().map(askLeader));
    await until(compaction, 'catch up', ({ groups }) =>
      [...goals].flatMap(([group, index]) =>
        (radixGet(groups, group)?.partition.applied ?? index) < index ? [group] : [],
      ),
    );
    const left = unanswered();
    if (left.length === 0 || performance.now() >= end) return left;
  }
}

function progressOf({ groups, writing, receiving, values }: NodeState, busy: readonly GroupId[]): string {
  const places = busy.map((group) => {
    const { partition, keyValues } = radixGet(groups, group) ?? {};
    const reclaiming = keyValues?.reclaiming;
    const from = reclaiming?.type === 'Idle' ? '' : reclaiming?.search?.from;
    const { superseded: dead, cleaning } = (values && radixGet(values.groups, group)) ?? {};
    return [
      group,
      partition?.applied,
      from,
      keyValues?.trimming?.from,
      dead && fifoPeek(dead),
      cleaning?.wait,
    ];
  });
  return JSON.stringify([places, [...writing, ...receiving].map(({ chunks }) => chunks)]);
}
