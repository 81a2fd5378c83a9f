/** Finds the result of each member of a one-round commit from what its partitions have answered, and reports it. */

import type { CommitRefusal } from '../../machine/commit-refusal.js';
import { ABORT, decisionAbout, forEachMember } from '../../operations/members.js';
import type { Decision } from '../../operations/transaction-command.js';
import type { Aborted, Verdict } from '../commit-state.js';
import { TOO_LATE, unknownVerdict } from '../refusals.js';
import { decisionByVotes } from '../votes.js';
import { voterOf, type Member, type OneRoundTurn, type Result, type Voter } from './state.js';

const FORGOTTEN = 'its partitions have forgotten it';

/**
 * Reports the result of a member, if it has one now. It waits until each of its partitions was tried. Otherwise an aborted script
 * would run again before its `Settle` is sent, and meet its own write intents.
 */
export function conclude(turn: OneRoundTurn, member: Member): void {
  const { commit } = turn;
  const voters = member.groups.map((group) => voterOf(commit, group));
  if (!voters.every(({ isTried }) => isTried)) return;
  const decision = decisionByVotes(member, (group) => voterOf(commit, group).vote) ?? byRecount(voters);
  if (decision?.type === 'Commit') return committed(turn, member, decision, voters);
  if (decision !== undefined) return end(turn, member, decision, abortOf(member, voters), voters);
  if (mayLearnMore(voters)) return;
  const reason = voters.find(({ givenUp }) => givenUp !== undefined)?.givenUp ?? FORGOTTEN;
  end(turn, member, 'unknown', unknownVerdict(reason), voters);
}

/**
 * A participant without a record may never have been prepared, or it may have forgotten a commit. But none forgets a commit before
 * all have settled it. So if another participant has still not settled the member afterwards, the member is aborted.
 */
function byRecount(voters: readonly Voter[]): Decision | undefined {
  const firstLost = firstLostOf(voters);
  return voters.some(({ heardAfter }) => heardAfter >= firstLost) ? ABORT : undefined;
}

/** The lowest `lostAs` of these participants; infinite if all have their records. */
export function firstLostOf(voters: readonly Voter[]): number {
  return voters.reduce((first, { lostAs }) => (lostAs > 0 ? Math.min(first, lostAs) : first), Infinity);
}

function mayLearnMore(voters: readonly Voter[]): boolean {
  const needsRecount = firstLostOf(voters) < Infinity;
  return voters.some((voter) => isAsked(voter) && (needsRecount || voter.vote === undefined));
}

/** Whether the coordinator still sends requests to the participant. */
export function isAsked({ lostAs, givenUp }: Voter): boolean {
  return lostAs === 0 && givenUp === undefined;
}

function committed(
  turn: OneRoundTurn,
  member: Member,
  decision: Extract<Decision, { readonly type: 'Commit' }>,
  voters: readonly Voter[],
): void {
  const { shown } = member;
  const { at } = decision;
  if (shown === undefined) return end(turn, member, decision, { type: 'Committed', at }, voters);
  // Only one partition knows the revision that the answer must have.
  const knowing = voterOf(turn.commit, shown.group);
  if (knowing.vote === undefined && isAsked(knowing)) return;
  const revision = knowing.revisions?.[shown.write];
  const verdict: Verdict =
    revision === undefined
      ? unknownVerdict(knowing.givenUp ?? FORGOTTEN)
      : { type: 'Committed', at, revision };
  end(turn, member, decision, verdict, voters);
}

function abortOf(member: Member, voters: readonly Voter[]): Aborted {
  for (const voter of voters) {
    const refusal = decisionAbout(voter.vote?.decisions, member.number)?.refusal;
    if (refusal !== undefined) return { type: 'Aborted', refusal, reason: reasonFor(refusal, member, voter) };
  }
  return voters.find(({ failure }) => failure !== undefined)?.failure ?? TOO_LATE;
}

/** A vote has no text, so this names the member's keys in the partition that has refused it. */
function reasonFor(refusal: CommitRefusal, { number }: Member, { group, prepare }: Voter): string {
  if (refusal === 'lostLock') return `the transaction has lost its locks in partition ${group}: run it again`;
  let keys = '';
  forEachMember(prepare.members ?? [], (member, firstWrite) => {
    if (member.number !== number) return;
    const others =
      member.writes === 1 ? '' : ` or another of its ${member.writes} keys in partition ${group}`;
    keys = `the key "${prepare.writes[firstWrite]?.key}"${others}`;
  });
  if (refusal === 'rangeQuiesced')
    return `${keys} is moving to another partition, or has moved: run it again`;
  return refusal === 'prepareExhausted'
    ? `another transaction has a lock or a write intent on ${keys}`
    : `${keys} has changed since it was read`;
}

function end(
  { commit, effects }: OneRoundTurn,
  { number }: Member,
  result: Result,
  verdict: Verdict,
  voters: readonly Voter[],
): void {
  commit.results[number - 1] = result;
  const isRefusedByOther =
    verdict.type === 'Aborted' && commit.members.length > 1 && verdict.refusal === 'prepareExhausted';
  effects.push({
    type: 'Ended',
    number,
    verdict,
    isBlocked: isRefusedByOther || voters.some(({ isBlocked }) => isBlocked),
  });
}
