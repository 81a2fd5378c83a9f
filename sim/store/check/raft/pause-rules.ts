/** The rules for a node that stood still: it gives its peers a short time to be heard, and no more. */

import type { NodeState } from '../../../../core/node/state.js';
import type { Pause } from '../../../../core/raft/pause.js';
import { broken } from './broken.js';
import type { Raft } from './group-history.js';
import { isQuorum } from './quorum.js';
import type { GroupLimits } from './state-rules.js';

/** The times of the node's newest pause. The declarations of the core leave this field out. */
export function pauseOf(state: NodeState): Pause | undefined {
  return (state as { readonly pause?: Pause }).pause;
}

/**
 * The time up to which the silence of peers must have had its consequences: now, or the start of a pause that has just ended.
 *
 * @param slackMs how long after the grace the node may need to look at its peers.
 */
export function silenceCountsUntil(pause: Pause | undefined, nowMs: number, slackMs = 0): number {
  return pause !== undefined && nowMs < pause.graceUntil + slackMs ? pause.from : nowMs;
}

/** Whether the replica was in touch with its leader, or with its majority, until a pause that has just ended. */
export function isExcused(
  state: NodeState,
  raft: Raft,
  nowMs: number,
  { electionTimeoutMs }: GroupLimits,
): boolean {
  const pausedMs = silenceCountsUntil(pauseOf(state), nowMs);
  if (pausedMs === nowMs || raft.leader === 0) return false;
  if (raft.role !== 'leader') return pausedMs - raft.leaderHeardAt <= raft.electionPatienceMs;
  const heard = raft.peers.filter(({ heardAt }) => pausedMs - heardAt <= electionTimeoutMs);
  return isQuorum(raft.config, (node) => node === raft.self || heard.some(({ peer }) => peer === node));
}

/** An excused replica keeps its leader. Called for a turn in which its timer fired and it received nothing. */
export function checkKeepsLeader(before: Raft, after: Raft): void {
  // A leader also steps down when its own removal is committed.
  if (after.leader === before.leader || after.commit !== before.commit) return;
  broken('a pause is no election', after, `it gives up leader ${before.leader} right after its own pause`);
}
