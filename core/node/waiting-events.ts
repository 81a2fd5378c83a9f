/**
 * Decides which events may wait for the next turn instead of getting their own (`Machine.mayWait`): events after which a turn
 * would send, write and answer nothing.
 *
 * Such an event is handled at the start of the next turn, so no guarantee depends on these rules. To the node it is a late
 * message or a slow disk. A wrong rule delays a request until the next heartbeat.
 */

import { needsReport } from '../clock/cluster-time.js';
import { fifoPeek, fifoPop } from '../collections/fifo.js';
import { radixGet } from '../collections/radix-array.js';
import type { GroupId, MonotonicMs, NodeId, WriteNumber } from '../machine/units.js';
import type { HeartbeatAnswers, NodeMessage } from '../messages/node-message.js';
import type { PartitionState } from '../partition/partition.js';
import { isSpared } from '../raft/append-quorum.js';
import type { AppendAccepted } from '../raft/messages.js';
import { placeOf, reachedByMembers } from '../raft/progress.js';
import type { RaftState } from '../raft/state.js';
import { isMuted } from '../actors/identity/state.js';
import { linkOf } from '../actors/links.js';
import type { FullNodeOptions } from '../settings/options.js';
import { isUpgradePending } from '../versions/cluster-version.js';
import { isDiskStalled } from './disk-stall.js';
import type { NodeEvent } from './host.js';
import type { NodeState } from './state.js';

type Raft = RaftState<PartitionState>;

export function mayWait(options: FullNodeOptions, state: NodeState, event: NodeEvent): boolean {
  const { timerAt } = state;
  if (timerAt === undefined || isMuted(state) || state.threads?.shared !== undefined) return false;
  if (event.type === 'MessageReceived') return isOnlyNoted(state, event.from, event.message, timerAt);
  if (event.type !== 'WriteCompleted') return false;
  if (event.background !== undefined || state.diskWork?.background !== undefined) return false;
  // Do not defer the event if the disk would look stalled by the next timer. Health checks read the state between turns.
  return !isDiskStalled(state.diskWork, timerAt, options.diskStallMs) && releasesNothing(state, event.write);
}

/** Whether the writes up to this one have only appended entries, and nothing waits for them in this node. */
function releasesNothing(state: NodeState, durable: WriteNumber): boolean {
  if (state.writing.length > 0 || state.receiving.length > 0) return false;
  let { held } = state;
  for (let write = state.durableWrite + 1; write <= durable; write += 1) {
    const first = fifoPeek(held);
    if (first?.write !== write || first.onlyAppends !== true) return false;
    if (first.groups.some((group) => waitsForDisk(raftOf(state, group)))) return false;
    held = fifoPop(held);
  }
  return (fifoPeek(held)?.write ?? Infinity) > durable;
}

/** Whether the group waits for its own disk. A leader does when its own copy would complete a majority. */
function waitsForDisk(raft: Raft | undefined): boolean {
  if (raft?.role !== 'leader') return raft?.role !== 'follower';
  return reachedByMembers(raft, raft.log.lastIndex, ({ match }) => match) > raft.commit;
}

/**
 * Whether handling a message would only update bookkeeping, such as a follower's acknowledgement of entries that a majority has
 * already committed.
 */
function isOnlyNoted(state: NodeState, from: NodeId, message: NodeMessage, timerAt: MonotonicMs): boolean {
  switch (message.type) {
    case 'Group':
      return (
        message.message.type === 'AppendAccepted' &&
        acceptsCommitted(raftOf(state, message.group), from, message.message)
      );
    case 'HeartbeatAnswers':
      // The answer carries the peer's clock. If that reading is needed, handle it at once, because a delay makes it less exact.
      return !needsReport(state.time, from, timerAt) && confirmsNothing(state, from, message);
    case 'ProgressNote':
      return true;
    case 'MemberMessage':
      // During an upgrade this message may finalize it, so it must not wait.
      return !isUpgradePending(state) && isOnlyNoted(state, message.from, message.message, timerAt);
    default:
      return false;
  }
}

function acceptsCommitted(raft: Raft | undefined, from: NodeId, { term, index }: AppendAccepted): boolean {
  if (!leadsSteadily(raft, term)) return false;
  const place = placeOf(raft.peers, from);
  const progress = raft.peers[place];
  // The follower must already have been sent all that it is to get. Otherwise its answer opens the window for further entries, and
  // must not wait.
  const hasAll =
    progress?.mode === 'replicate' &&
    (progress.next > raft.log.lastIndex || isSpared(raft.appendQuorum, place));
  return hasAll && index <= raft.commit;
}

function confirmsNothing(state: NodeState, from: NodeId, { items, agrees }: HeartbeatAnswers): boolean {
  if (agrees !== undefined || linkOf(state.links, from).lacking > 0) return false;
  return items.every(({ group, message }) => {
    const raft = raftOf(state, group);
    return leadsSteadily(raft, message.term) && fifoPeek(raft.readRounds) === undefined;
  });
}

/** Whether this node leads in this term, and neither hands over nor becomes quiescent. */
function leadsSteadily(raft: Raft | undefined, term: number): raft is Raft {
  return (
    raft?.role === 'leader' && raft.term === term && raft.transfer === undefined && raft.rest.round === 0
  );
}

function raftOf({ groups }: NodeState, group: GroupId): Raft | undefined {
  return radixGet(groups, group)?.raft;
}
