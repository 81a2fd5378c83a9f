/** The coverage points of threads: the work that was under way when a group moved, and the paths that direct requests took. */

import { fifoPeek } from '../../../core/collections/fifo.js';
import { radixForEach, radixGet, type RadixArray } from '../../../core/collections/radix-array.js';
import { MAIN_THREAD } from '../../../core/messages/thread-post.js';
import type { NodeState } from '../../../core/node/state.js';
import type { GroupTransfer } from '../../../core/node/threads/parcel.js';
import { forEachUnfinished } from '../../../core/partition/transactions/transaction-records.js';
import { isJoint } from '../../../core/raft/configuration.js';
import { parcelsIn, type ThreadStep } from './machine.js';

function hasAny(items: RadixArray<unknown>): boolean {
  let isFound = false;
  radixForEach(items, () => void (isFound = true));
  return isFound;
}

const UNDER_WAY: Readonly<Record<string, (transfer: GroupTransfer) => boolean>> = {
  'as leader': ({ group }) => group.raft.role === 'leader',
  'as follower': ({ group }) => group.raft.role === 'follower',
  'during an election': ({ group }) => group.raft.role === 'candidate' || group.raft.role === 'precandidate',
  'during a transfer of leadership': ({ group }) => group.raft.transfer !== undefined,
  'during a change of members': ({ group: { raft } }) =>
    isJoint(raft.config) || (raft.configs.at(-1)?.index ?? 0) > raft.commit,
  'with a lease': ({ group }) => group.raft.lease.until > 0,
  'with writes that are not durable': ({ group }) => fifoPeek(group.raft.unsynced) !== undefined,
  'with waiting requests': ({ group }) => hasAny(group.waiting),
  'with open reads': ({ reads }) => reads.length > 0,
  'with ephemeral keys or locks': ({ group: { keyValues, locks } }) =>
    (keyValues?.ephemeral.state.keys.size ?? 0) + (locks?.ephemeral.state.locks.size ?? 0) > 0,
  'with locks of transactions': ({ group }) => (group.keyValues?.locks?.persistent?.locks.size ?? 0) > 0,
  'with prepared transactions': ({ group }) => group.partition.transactions.prepared.size > 0,
  'with the vote of a one-round commit': ({ group }) => {
    let hasVote = false;
    forEachUnfinished(group.partition, (_, { oneRound }) => void (hasVote ||= oneRound === true));
    return hasVote;
  },
  'with ranges': ({ group }) => group.partition.ownership !== undefined,
  'while it writes a checkpoint': ({ writing }) => writing.length > 0,
  'while it sends a snapshot': ({ sending }) => sending.length > 0,
  'while it receives a snapshot': ({ receiving }) => receiving.length > 0,
  'while it waits for pages': ({ group }) => (group.paging?.waits.length ?? 0) > 0,
  'while it reads values': ({ values }) => (values?.loads.length ?? 0) > 0,
  'with unwritten values': ({ values }) => values !== undefined && hasAny(values.held),
};

export function noteCoveragePoints(
  { thread, before, step, received, sent }: ThreadStep,
  reach: (feature: string) => void,
): void {
  for (const transfer of parcelsIn(sent)) {
    reach(`partition moved to ${thread === MAIN_THREAD ? 'a worker' : 'the main thread'}`);
    for (const [name, holds] of Object.entries(UNDER_WAY))
      if (holds(transfer)) reach(`partition moved ${name}`);
  }
  if (thread === MAIN_THREAD) {
    for (const { group } of parcelsIn(received))
      if (hasWaitingMail(before, group.raft.group)) reach('messages waited for a recalled partition');
    const isPurging = (group: number): boolean =>
      step.state.hosting?.unsettled.some((id) => id === group) === true;
    if (sent.some(({ post }) => 'recalls' in post && post.recalls.some(isPurging)))
      reach('partition recalled while its replica is to go');
    return;
  }
  for (const { post } of sent) {
    for (const { type } of post.mail) {
      if (type === 'Continue') reach('direct request continued by the main thread');
      else if (type === 'ClientRequested') reach('direct request at the wrong thread');
      else if (type === 'DirectAnswer') reach('direct request answered by another worker');
    }
  }
  if (step.effects.some(({ type }) => type === 'Reply')) reach('direct request answered');
}

function hasWaitingMail({ threads }: NodeState, group: number): boolean {
  const waiting = threads && radixGet(threads.returning, group);
  return waiting !== undefined && fifoPeek(waiting) !== undefined;
}
