/**
 * Decides which transactions share a one-round commit (`operations/members.ts`): the scripts and sessions of this node that are
 * ready at the same time. They wait for each other like joined writes (`gathering.ts`), so a lone transaction waits for nothing.
 */

import { added } from '../../collections/list.js';
import { NO_NODE, type GroupId, type MonotonicMs } from '../../machine/units.js';
import { MAX_MEMBERS } from '../../operations/members.js';
import { bytesOfParts } from '../../transactions/commit-requests.js';
import type { Ready } from '../../transactions/one-round/state.js';
import { takeWaiting } from '../gathering.js';
import { joinsWrites } from '../joinable.js';
import type { Turn } from '../turn.js';
import { leaderOf } from '../views.js';
import { beginCommit, PACE } from './commits.js';
import type { Committer, Coordinator } from './state.js';

/**
 * Commits a transaction in one round.
 *
 * @param mayShare false if it is to be the only member of its commit.
 */
export function commitReady(
  turn: Turn,
  own: Coordinator,
  ready: Ready,
  caller: Committer['caller'],
  mayShare: boolean,
): void {
  const committer = { ready, caller, readyAt: turn.now.monotonic };
  if (mayShare && gainsFromSharing(turn, ready)) own.arrived = added(own.arrived, committer);
  else beginCommit(turn, own, [committer], undefined);
}

/** A large transaction would delay the other members. One that waits for an election would keep the next commit waiting. */
function gainsFromSharing(turn: Turn, ready: Ready): boolean {
  if (!joinsWrites(turn)) return false;
  for (const { participant } of ready.parts) if (leaderOf(turn, participant.group) === NO_NODE) return false;
  return bytesOfParts(ready.parts) <= turn.limits.joinableWriteBytes;
}

/** Begins the commits of the waiting transactions, unless they should wait for more. The node calls this when no message between actors waits. */
export function beginWaitingCommits(turn: Turn, own: Coordinator, hasSpareCpu: boolean): void {
  const waiting = takeWaiting(turn, own, PACE, !hasSpareCpu);
  if (waiting.length === 0) return;
  const since = own.joining?.since as MonotonicMs;
  for (const members of commitsOf(turn, waiting)) beginCommit(turn, own, members, since);
}

interface Forming {
  readonly members: Committer[];
  readonly keys: Set<string>;
  readonly groups: Set<GroupId>;
  bytes: number;
}

/** Divides transactions into commits. One that writes a key of an earlier member gets a commit of its own. */
function commitsOf(
  { options, limits }: Turn,
  waiting: readonly Committer[],
): readonly (readonly Committer[])[] {
  if (waiting.length === 1) return [waiting];
  // Like a batch, a commit stays well below the retry window.
  const most = Math.min(options.maxJoinedWrites, Math.ceil(options.retryWindow / 4), MAX_MEMBERS);
  const commits: Committer[][] = [];
  let open: Forming | undefined;
  for (const committer of waiting) {
    const { ready } = committer;
    if (
      open === undefined ||
      open.members.length >= most ||
      open.bytes >= limits.joinedBytes ||
      open.groups.size >= limits.sharedCommitParts
    ) {
      open = { members: [], keys: new Set(), groups: new Set(), bytes: 0 };
      commits.push(open.members);
    }
    if (addKeys(open, ready)) open.members.push(committer);
    else commits.push([committer]);
  }
  return commits;
}

/** Returns false, having added nothing, if an earlier member writes one of the keys. */
function addKeys(open: Forming, ready: Ready): boolean {
  const { keys, groups } = open;
  for (const { writes } of ready.parts) for (const { key } of writes) if (keys.has(key)) return false;
  for (const { participant, writes } of ready.parts) {
    groups.add(participant.group);
    for (const { key } of writes) keys.add(key);
  }
  open.bytes += bytesOfParts(ready.parts);
  return true;
}
