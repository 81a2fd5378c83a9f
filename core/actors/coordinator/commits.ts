/** Drives the one-round commits of a node (`transactions/one-round/commit.ts`), and tells each member its result. */

import { timestampAfter } from '../../clock/hybrid-clock.js';
import { radixDelete, radixGet, radixSet } from '../../collections/radix-array.js';
import type { MonotonicMs } from '../../machine/units.js';
import type { AskerAnswer } from '../../messages/asking.js';
import { OWN_REQUEST_ID_PREFIX, type RequestId } from '../../operations/command.js';
import { transactionIdOf, type TransactionId } from '../../operations/transaction-command.js';
import { oneRoundDue, startOneRound, voterAnswered, wakeAtOf } from '../../transactions/one-round/commit.js';
import { newOneRound } from '../../transactions/one-round/forming.js';
import {
  openOneRound,
  type OneRoundCommit,
  type OneRoundEffect,
  type OneRoundTurn,
  type Voter,
} from '../../transactions/one-round/state.js';
import { isRefusedByPartition } from '../../transactions/refusals.js';
import { newNumber, setAlarm } from '../alarms.js';
import { finishLater, withUnfinished } from '../finishing.js';
import { noteAnswered, type Pace } from '../gathering.js';
import { newTimestamp } from '../outbox.js';
import { send, type Turn } from '../turn.js';
import { basisOf } from '../views.js';
import {
  noteContention,
  type CommitCounts,
  type Committer,
  type Coordinator,
  type RunningCommit,
} from './state.js';

/**
 * A commit costs a log entry in each partition, however few members it has. A wait that ended before a slow round would make small
 * commits, and those make the rounds slower still.
 */
export const PACE: Pace = { patience: 8, alwaysLingers: true };

export function beginCommit(
  turn: Turn,
  own: Coordinator,
  committers: readonly Committer[],
  countedSince: MonotonicMs | undefined,
): void {
  const number = newNumber(own);
  const members = committers.map(({ ready }) => ready);
  const session = members.length === 1 ? members[0]?.session : undefined;
  const transaction = session ?? newCommitId(turn, number, members.length);
  const commit = newOneRound(transaction, members, (group) => basisOf(turn, group));
  const callers = committers.map(({ caller }) => caller);
  own.commitCounts = withCommit(own.commitCounts, committers, turn.now.monotonic);
  step(turn, own, number, { commit, callers, countedSince, wakeAt: undefined }, startOneRound);
}

/** An id that is never used again, even if the clock goes back. The timestamps after its own identify the members in watches. */
function newCommitId(turn: Turn, number: number, members: number): TransactionId {
  const stamp = newTimestamp(turn);
  if (members > 1) turn.clock.newest = timestampAfter(stamp, members);
  return transactionIdOf(stamp, `${turn.incarnation}.c${number}`);
}

function withCommit(counts: CommitCounts, committers: readonly Committer[], now: MonotonicMs): CommitCounts {
  const size = 32 - Math.clz32(committers.length - 1);
  const bySize = counts.bySize.slice();
  while (bySize.length <= size) bySize.push(0);
  bySize[size] = (bySize[size] as number) + 1;
  let { waitedMs } = counts;
  for (const { readyAt } of committers) waitedMs += now - readyAt;
  return { bySize, members: counts.members + committers.length, waitedMs };
}

export function commitAnswered(turn: Turn, own: Coordinator, { asker, answer }: AskerAnswer): void {
  if (asker.type !== 'OneRound') return;
  const running = radixGet(own.commits, asker.commit);
  if (running === undefined) return;
  const { reason = 'it did not answer' } = answer;
  const heard = { outcome: answer, reason, isByPartition: isRefusedByPartition(answer) };
  step(turn, own, asker.commit, running, (opened) => voterAnswered(opened, asker.voter, heard));
}

/** Returns false if no commit has this number. */
export function commitDue(turn: Turn, own: Coordinator, number: number): boolean {
  const running = radixGet(own.commits, number);
  if (running !== undefined) step(turn, own, number, running, oneRoundDue);
  return running !== undefined;
}

function step(
  turn: Turn,
  own: Coordinator,
  number: number,
  running: RunningCommit,
  change: (opened: OneRoundTurn) => void,
): void {
  const { callers } = running;
  const opened = openOneRound(running.commit, turn.now.monotonic);
  change(opened);
  const { commit, effects } = opened;
  const { transaction } = commit;
  // The requests go first. A script that runs again must find its `Settle` ahead of it.
  for (const effect of effects) {
    if (effect.type === 'Ask') ask(turn, own, number, commit, effect);
    else if (effect.type === 'Settled')
      finishLater(turn, own, { type: 'Finish', group: effect.group, transaction });
  }
  for (const effect of effects) if (effect.type === 'Ended') tell(turn, own, callers, effect);
  // Members that are left after the first results wait for a slow partition, and the next commit must not wait for them.
  const isRoundOver = effects.some(({ type }) => type === 'Ended');
  if (isRoundOver) noteAnswered(turn, own, PACE, running.countedSince, callers.length);
  const countedSince = isRoundOver ? undefined : running.countedSince;
  if (effects.at(-1)?.type === 'Gone') return void (own.commits = radixDelete(own.commits, number));
  const wakeAt = wakeAtOf(commit, turn.now.monotonic);
  if (wakeAt !== running.wakeAt) setAlarm(own, number, wakeAt);
  own.commits = radixSet(own.commits, number, { commit, callers, countedSince, wakeAt });
}

function ask(
  turn: Turn,
  own: Coordinator,
  number: number,
  { transaction, voters }: OneRoundCommit,
  { voter, operation: given, once, mayWait }: Extract<OneRoundEffect, { readonly type: 'Ask' }>,
): void {
  const operation = withUnfinished(own, given);
  const asker = { type: 'OneRound', commit: number, voter } as const;
  if (once === undefined) return send(turn, { to: 'gateway', type: 'Ask', operation, asker });
  const requestId = `${OWN_REQUEST_ID_PREFIX}${once}:${transaction}` as RequestId;
  const { writes: settles } = (voters[voter] as Voter).prepare;
  if (mayWait) send(turn, { to: 'gateway', type: 'Ask', operation, asker, requestId, settles });
  else send(turn, { to: 'gateway', type: 'Ask', operation, asker, requestId });
}

function tell(
  turn: Turn,
  own: Coordinator,
  callers: RunningCommit['callers'],
  { number, verdict, isBlocked }: Extract<OneRoundEffect, { readonly type: 'Ended' }>,
): void {
  const caller = callers[number - 1] as Committer['caller'];
  if (typeof caller !== 'number') {
    const isShared = callers.length > 1;
    return send(turn, { to: 'scripts', type: 'Voted', site: caller, verdict, isBlocked, isShared });
  }
  // A partition may have refused the whole `Prepare` because of another member. The session's next attempt then commits alone.
  const hasFailed = callers.length > 1 && verdict.type === 'Aborted' && verdict.refusal === 'faulted';
  if (isBlocked || hasFailed) noteContention(turn.now.monotonic, own);
  send(turn, { to: 'coordinator', type: 'Voted', session: caller, verdict });
}
