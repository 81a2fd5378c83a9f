/**
 * The coordinator of a one-round commit, which has one member or several (`operations/members.ts`).
 *
 * Each participant goes its own way: it gets a `Prepare`, is probed if that fails, and gets a `Settle` when its members are decided
 * (`votes.ts`). The members wait only briefly for all participants, so one that does not answer holds up only its own members.
 */

import { assert } from '../../machine/assert.js';
import { monotonicMs } from '../../machine/units.js';
import type { Outcome } from '../../operations/command.js';
import { ABORT, addDecision, type OpenDecisions } from '../../operations/members.js';
import {
  TransactionCode,
  type Decision,
  type SettleOperation,
  type TransactionOperation,
  type TransactionOutcome,
} from '../../operations/transaction-command.js';
import { failureOf } from '../refusals.js';
import { conflictPauseMs, decidePauseMs, mayWaitFor, settlePauseMs } from '../retries.js';
import { voteIn, type Vote } from '../votes.js';
import { conclude, firstLostOf, isAsked } from './results.js';
import {
  changeVoter,
  voterOf,
  type Member,
  type OneRoundCommit,
  type OneRoundTurn,
  type Request,
  type Result,
  type Voter,
} from './state.js';

/**
 * How long after the first answer the members wait for the partitions of others. If all get their results at once, their answers
 * share a packet, their clients return together, and one `Settle` serves all.
 */
const SLOW_MS = 50;

/** A participant's answer. */
export interface Heard {
  /** Undefined if the answer was lost. */
  readonly outcome: Outcome | undefined;
  readonly reason: string;
  /** See `isRefusedByPartition`. */
  readonly isByPartition: boolean;
}

export function startOneRound(turn: OneRoundTurn): void {
  turn.commit.voters.forEach((_, place) => ask(turn, place, 'Prepare', 0));
}

/** The participant at this place has answered its request. */
export function voterAnswered(turn: OneRoundTurn, place: number, heard: Heard): void {
  const { commit } = turn;
  const { request, retryAt } = commit.voters[place] as Voter;
  assert(
    request !== undefined && retryAt === undefined,
    () => `a participant of ${commit.transaction} answers, although it was not asked`,
  );
  const outcome = heard.outcome?.family === 'transaction' ? heard.outcome : undefined;
  if (request === 'Prepare') prepared(turn, place, outcome, heard);
  else if (request === 'Settle') settled(turn, place, outcome, heard);
  else probed(turn, place, outcome, heard);
  if (commit.members.length > 1) commit.slowAt ??= monotonicMs(turn.now + SLOW_MS);
  advance(turn);
}

function prepared(
  turn: OneRoundTurn,
  place: number,
  outcome: TransactionOutcome | undefined,
  { reason }: Heard,
): void {
  const { commit } = turn;
  // A refusal of the whole request is no vote, because another copy of it may take effect. Only a probe excludes that.
  const isVote = outcome?.code === TransactionCode.prepared || outcome?.decisions !== undefined;
  const vote = isVote ? voteIn(outcome) : undefined;
  if (vote !== undefined) return voted(turn, place, vote);
  const { prepare, attempt, isBlocked } = commit.voters[place] as Voter;
  changeVoter(turn, place, { isTried: true, isBlocked: isBlocked || outcome?.blockerAnchor !== undefined });
  // One-round commits often each get a part of the same keys. The younger gives way soon if that costs little: a script runs
  // again, and a key that was read is probably about to change.
  const givesWay =
    outcome?.blockerAnchor !== undefined && (commit.waitsFor === 'intents' || prepare.reads.length > 0);
  const hasFailed = commit.voters.some(({ failure }) => failure !== undefined);
  if (!hasFailed && mayWaitFor(commit, outcome, attempt, givesWay))
    return pause(turn, place, conflictPauseMs(attempt));
  changeVoter(turn, place, { failure: failureOf(prepare, outcome, reason) });
  ask(turn, place, 'Probe', 0);
}

function voted(turn: OneRoundTurn, place: number, vote: Vote): void {
  const { revisions, askedAfter } = turn.commit.voters[place] as Voter;
  changeVoter(turn, place, {
    request: undefined,
    isTried: true,
    vote,
    revisions: vote.revisions ?? revisions,
    heardAfter: askedAfter,
  });
}

/** Handles the answer to a probe or a recount. */
function probed(
  turn: OneRoundTurn,
  place: number,
  outcome: TransactionOutcome | undefined,
  { reason, isByPartition }: Heard,
): void {
  const { commit } = turn;
  const { request, attempt } = commit.voters[place] as Voter;
  if (request === 'Probe' && isByPartition) return ask(turn, place, 'LateProbe', attempt);
  if (lacksRecord(request, outcome)) {
    commit.lost += 1;
    return void changeVoter(turn, place, { request: undefined, lostAs: commit.lost });
  }
  const vote = voteIn(outcome);
  if (vote !== undefined) return voted(turn, place, vote);
  pauseOrGiveUp(turn, place, decidePauseMs(attempt), reason);
}

/** Whether a participant has no record: a merge has removed the partition, or a probe that records no decision has found nothing. */
function lacksRecord(request: Request | undefined, outcome: TransactionOutcome | undefined): boolean {
  if (outcome?.code === TransactionCode.doesNotExist) return true;
  const isUnrecorded = outcome?.participants === undefined && outcome?.decisions === undefined;
  return request === 'LateProbe' && outcome?.code === TransactionCode.aborted && isUnrecorded;
}

function settled(
  turn: OneRoundTurn,
  place: number,
  outcome: TransactionOutcome | undefined,
  { reason }: Heard,
): void {
  if (outcome?.code === TransactionCode.done) return void changeVoter(turn, place, { request: undefined });
  pauseOrGiveUp(turn, place, settlePauseMs((turn.commit.voters[place] as Voter).attempt), reason);
}

/** After the coordinator gives up, the leaders of the participants resolve the remaining write intents. */
function pauseOrGiveUp(turn: OneRoundTurn, place: number, ms: number | undefined, reason: string): void {
  if (ms === undefined) changeVoter(turn, place, { request: undefined, givenUp: reason });
  else pause(turn, place, ms);
}

function pause(turn: OneRoundTurn, place: number, ms: number): void {
  changeVoter(turn, place, { retryAt: monotonicMs(turn.now + ms) });
}

/** When the commit needs a turn without an answer; undefined if it needs none. */
export function wakeAtOf({ voters, slowAt }: OneRoundCommit, now: number): number | undefined {
  let first: number | undefined = slowAt !== undefined && slowAt > now ? slowAt : undefined;
  for (const { retryAt } of voters) if (retryAt !== undefined) first = Math.min(first ?? retryAt, retryAt);
  return first;
}

/** Repeats the requests that are due, and settles the members that have waited long enough for others. */
export function oneRoundDue(turn: OneRoundTurn): void {
  turn.commit.voters.forEach(({ request, attempt, retryAt }, place) => {
    if (request !== undefined && retryAt !== undefined && retryAt <= turn.now)
      ask(turn, place, request, attempt + 1);
  });
  advance(turn);
}

/** Reports the new results, and sends the next request to each participant that needs one. Ends the commit if none has any. */
function advance(turn: OneRoundTurn): void {
  const { commit, effects } = turn;
  if (!isSlow(turn) && !commit.voters.every(({ isTried }) => isTried)) return;
  for (const member of commit.members)
    if (commit.results[member.number - 1] === undefined) conclude(turn, member);
  for (let place = 0; place < commit.voters.length; place += 1) advanceVoter(turn, place);
  if (commit.voters.some(({ request }) => request !== undefined)) return;
  assert(
    !commit.results.includes(undefined),
    () => `the commit ${commit.transaction} ends, although a member has no result`,
  );
  // If any participant may not have applied the commit, the leaders of the others finish their records.
  if (commit.voters.every(({ givenUp }) => givenUp === undefined)) {
    for (const { group, numbers } of commit.voters)
      if (numbers.some((number) => isCommit(commit.results[number - 1])))
        effects.push({ type: 'Settled', group });
  }
  effects.push({ type: 'Gone' });
}

function isSlow({ commit, now }: OneRoundTurn): boolean {
  return now >= (commit.slowAt ?? Number.POSITIVE_INFINITY);
}

function isCommit(result: Result | undefined): boolean {
  return result !== 'unknown' && result?.type === 'Commit';
}

function advanceVoter(turn: OneRoundTurn, place: number): void {
  const { commit } = turn;
  const voter = commit.voters[place] as Voter;
  const { request, retryAt, vote } = voter;
  if (!isAsked(voter) || request === 'Settle' || (request !== undefined && retryAt === undefined)) return;
  let [open, decided] = [0, 0];
  for (const number of voter.numbers) {
    const result = commit.results[number - 1];
    if (result === undefined) open += 1;
    else if (result !== 'unknown') decided += 1;
  }
  if (request !== undefined && open > 0) return;
  if (request !== undefined) changeVoter(turn, place, { request: undefined, retryAt: undefined });
  const hasNews = decided > voter.settled && (vote === undefined || vote.code === TransactionCode.prepared);
  if (hasNews && (open === 0 || isSlow(turn))) ask(turn, place, 'Settle', 0);
  else if (open > 0 && commit.lost > voter.heardAfter && needsRecount(commit, voter))
    ask(turn, place, 'Recount', 0);
}

/** Whether the participant was last heard before another partition of one of its open members was found without a record. */
function needsRecount(commit: OneRoundCommit, { numbers, heardAfter }: Voter): boolean {
  return numbers.some((number) => {
    if (commit.results[number - 1] !== undefined) return false;
    const { groups } = commit.members[number - 1] as Member;
    const firstLost = firstLostOf(groups.map((group) => voterOf(commit, group)));
    return heardAfter < firstLost && firstLost < Infinity;
  });
}

function ask(turn: OneRoundTurn, place: number, request: Request, attempt: number): void {
  const { commit, effects } = turn;
  const before = commit.voters[place] as Voter;
  const askedAfter = request === 'Recount' ? commit.lost : before.askedAfter;
  const decided = request === 'Settle' ? decidedIn(commit, before) : undefined;
  const settled = decided?.reduce((sum, { members }) => sum + members.length, 0) ?? before.settled;
  const voter = changeVoter(turn, place, { request, attempt, retryAt: undefined, askedAfter, settled });
  const operation = decided === undefined ? questionOf(commit, voter) : settleOf(voter, decided);
  // Probes and settles may be repeated many times. They keep their request id, so that repetitions add no entries to the log of a
  // slow partition.
  const isFinal = request !== 'Prepare' && request !== 'Recount';
  const once = isFinal ? `${request}-${voter.group}-${decided === undefined ? 0 : settled}` : undefined;
  const mayWait =
    decided !== undefined &&
    attempt === 0 &&
    !commit.hasSession &&
    (commit.members.length > 1 ||
      (isCommit(commit.results[0]) && !commit.voters.some(({ isBlocked }) => isBlocked)));
  effects.push({ type: 'Ask', voter: place, operation, once, mayWait });
}

function decidedIn({ results }: OneRoundCommit, { numbers }: Voter): OpenDecisions {
  const decisions: OpenDecisions = [];
  for (const number of numbers) {
    const result = results[number - 1];
    if (result !== undefined && result !== 'unknown') addDecision(decisions, number, result);
  }
  return decisions;
}

function settleOf(
  { prepare: { group, transaction, members } }: Voter,
  decisions: OpenDecisions,
): SettleOperation {
  const decision =
    members === undefined ? (decisions[0]?.decision as Decision) : ({ type: 'ByMember', decisions } as const);
  return { type: 'Settle', group, transaction, decision };
}

function questionOf({ members }: OneRoundCommit, { request, prepare }: Voter): TransactionOperation {
  if (request === 'Prepare') return prepare;
  const { group, transaction, since, participants } = prepare;
  if (request === 'Recount') return { type: 'GetDecision', group, transaction };
  const show = members.some(({ shown }) => shown?.group === group) ? ({ show: true } as const) : undefined;
  const probe = { type: 'Decide', group, transaction, decision: ABORT, ...show } as const;
  // A late probe needs no age, because it records no decision.
  if (request === 'LateProbe') return { ...probe, oneRound: true };
  return { ...probe, ...(since !== undefined && { since }), ...(participants && { participants }) };
}
