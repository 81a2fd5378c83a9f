/**
 * Two-phase commit with one decision record (`operations/transaction-command.ts`): the requests of each step, and what follows
 * from the answers. Sessions (`finalize.ts`) and scripts without a session (`actors/scripts/committing.ts`) carry out its
 * effects.
 *
 * It is serializable because all write intents are placed before the first read is validated: of two transactions that each write
 * what the other has read, at least one sees the other's write intent. It is atomic because the one decision record alone says
 * whether the transaction is committed. In a one-round commit, the votes of all participants say that (`votes.ts`).
 */

import { withFields } from '../collections/with-fields.js';
import { compareTimestamps, type Timestamp } from '../clock/hybrid-clock.js';
import { assert } from '../machine/assert.js';
import { monotonicMs, type MonotonicMs } from '../machine/units.js';
import type { Outcome } from '../operations/command.js';
import {
  TransactionCode,
  type Decision,
  type TransactionOutcome,
} from '../operations/transaction-command.js';
import { withoutOutcome } from '../operations/unknown-outcome.js';
import { anchorOf, jobsOf, requestOf } from './commit-requests.js';
import type {
  Aborted,
  Commit,
  CommitEffect,
  CommitInput,
  FinalizingStep,
  Job,
  Part,
  Verdict,
} from './commit-state.js';
import { timestampOf } from './names.js';
import { classOf } from './refusals.js';
import { nameOfParticipant } from './session-turn.js';

/**
 * How often a request is repeated because of another transaction's write intent. The older transaction tries more
 * often, so that of two that block each other one continues.
 */
const MAX_TRIES_OF_THE_OLDER = 8;
const MAX_TRIES_OF_THE_YOUNGER = 4;

/** How often a request to apply the decision is repeated. After that, the leader of the partition with the decision record takes over. */
const MAX_SETTLE_TRIES = 20;
const SETTLE_PAUSE_MS = 250;

/** How often the request to record the decision is repeated. Meanwhile callers are answered that the result is not known yet. */
const MAX_DECIDE_TRIES = 60;
const MAX_DECIDE_PAUSE_MS = 1_000;

/** A mutable copy of a commit's state for one step, with the effects that the step produces. */
export interface CommitTurn<Own extends Commit = Commit> {
  readonly commit: { -readonly [Field in keyof Own]: Own[Field] };
  readonly now: MonotonicMs;
  readonly effects: CommitEffect[];
}

export function openCommit<Own extends Commit>(commit: Own, now: MonotonicMs): CommitTurn<Own> {
  return { commit: withFields(commit, {}), now, effects: [] };
}

/** A copy of a commit, or a new one that `startCommit` is to begin. */
export function commitFrom(from: CommitInput & Partial<Commit>): Commit {
  return {
    transaction: from.transaction,
    parts: from.parts,
    checks: from.checks,
    isShort: from.isShort,
    waitsFor: from.waitsFor,
    shownKey: from.shownKey,
    origin: from.origin,
    step: from.step ?? 'CheckingLocks',
    jobs: from.jobs ?? [],
    commitAt: from.commitAt,
    latest: from.latest,
    verdict: from.verdict,
    decision: from.decision,
    tainted: from.tainted ?? false,
    refusal: from.refusal,
    oneRound: from.oneRound,
    revisions: from.revisions,
  };
}

export function startCommit(turn: CommitTurn): void {
  startStep(turn, 'CheckingLocks');
}

/** Starts a step: sends its requests to all participants concerned, at the same time. */
function startStep(turn: CommitTurn, step: FinalizingStep): void {
  const { commit } = turn;
  commit.step = step;
  commit.jobs = jobsOf(commit);
  if (commit.jobs.length === 0) return stepDone(turn);
  for (let job = 0; job < commit.jobs.length; job += 1) askJob(turn, job);
}

function askJob({ commit, effects }: CommitTurn, job: number): void {
  const { step } = commit;
  const operation = requestOf(commit, job);
  // Requests after a decision may be repeated many times. They share a request id, so that repetitions add no entries
  // to the log of a slow partition.
  const isFinal = step === 'Deciding' || step === 'Settling' || step === 'Finishing';
  const name = operation.type === 'Decide' && operation.oneRound === true ? 'Probing' : step;
  const once = isFinal ? `${name}-${nameOfParticipant(operation)}` : undefined;
  effects.push({ type: 'Ask', step, job, operation, once });
}

/** A participant's answer to one request of the commit. `outcome` is undefined if the answer was lost, or is no transaction outcome. */
interface Heard {
  readonly job: number;
  readonly attempt: number;
  readonly outcome: TransactionOutcome | undefined;
  readonly reason: string;
  /** See `isRefusedByPartition`. */
  readonly isByPartition: boolean;
}

/** A participant has answered. @param given undefined if its answer was lost. */
export function jobAnswered(
  turn: CommitTurn,
  { step, job }: { readonly step: FinalizingStep; readonly job: number },
  given: Outcome | undefined,
  reason: string = 'it did not answer',
  isByPartition: boolean = false,
): void {
  const known = turn.commit.jobs[job];
  if (turn.commit.step !== step || known?.state !== 'asked') return;
  const outcome = given?.family === 'transaction' ? given : undefined;
  const heard = { job, attempt: known.attempt, outcome, reason, isByPartition };
  switch (step) {
    case 'CheckingLocks': {
      const isHeld = outcome?.code === TransactionCode.done || outcome?.code === TransactionCode.locked;
      return isHeld ? jobDone(turn, job) : conclude(turn, failure(turn, heard));
    }
    case 'CommittingAtOnce':
      return committedAtOnce(turn, heard);
    case 'Preparing':
      return prepared(turn, heard);
    case 'Validating':
      return validated(turn, heard);
    case 'Deciding':
      if (isByPartition && known.found === undefined) return askOldRecord(turn, heard);
      return turn.commit.oneRound === true ? probed(turn, heard) : decided(turn, heard);
    case 'Recounting':
      return recounted(turn, heard);
    case 'Settling':
    case 'Finishing':
      if (outcome?.code === TransactionCode.done) return jobDone(turn, job);
      if (known.attempt < MAX_SETTLE_TRIES) return pause(turn, heard, SETTLE_PAUSE_MS);
      // Give up. The decision record stays open, so the leader of its partition completes the remaining steps.
      return end(turn);
  }
}

/** The verdict on a transaction whose request has failed. It is aborted, even if the outcome of that request is not known. */
function failure({ commit }: CommitTurn, { job, outcome, reason }: Heard): Aborted {
  return {
    type: 'Aborted',
    refusal: classOf(requestOf(commit, job), outcome),
    reason: withoutOutcome(reason),
  };
}

function committedAtOnce(turn: CommitTurn, heard: Heard): void {
  const { commit } = turn;
  const { job, attempt, outcome, reason } = heard;
  if (outcome?.code === TransactionCode.committed) return decided(turn, heard);
  const isEphemeral = commit.parts[(commit.jobs[job] as Job).part]?.participant.ephemeral === true;
  const refusal = failure(turn, heard);
  if (outcome?.code === TransactionCode.aborted) {
    const { blocker } = outcome;
    if (mayWait(commit, heard)) return pause(turn, heard);
    // Whether a copy of the refused request may still commit. A lock conflict leaves no trace in the log, so a delayed copy may
    // arrive when the lock is free. And a new leader may not yet have applied the entry with which the old one committed.
    const mayCome = (blocker !== undefined || outcome.refusal === 'lostLock' || attempt > 0) && !isEphemeral;
    // A range that was frozen for a move may accept writes again, so a delayed copy may commit in that case too.
    if (!mayCome && !commit.isShort && outcome.refusal !== 'rangeQuiesced') return conclude(turn, refusal);
  } else if (isEphemeral) {
    const unknown = `whether the transaction was committed is not known: ${reason}`;
    return conclude(turn, { type: 'Unknown', reason: unknown });
  }
  // The transaction may have been committed, or may still be. So ask to record an abort: that returns the decision if there is
  // one, and otherwise prevents a later commit.
  commit.refusal = refusal;
  return decide(turn, { type: 'Abort' });
}

function committed(
  { parts, shownKey }: Commit,
  at: Timestamp | undefined,
  revisions: Commit['revisions'],
): Verdict {
  const isStored = parts.some(
    ({ participant, writes }) => participant.ephemeral !== true && writes.length > 0,
  );
  if (at === undefined || !isStored) return { type: 'Committed' };
  const writes = parts.find(({ record }) => record)?.writes;
  const revision = revisions?.find((_, i) => writes !== undefined && writes[i]?.key === shownKey);
  return revision === undefined ? { type: 'Committed', at } : { type: 'Committed', at, revision };
}

function prepared(turn: CommitTurn, heard: Heard): void {
  const { commit } = turn;
  const { outcome } = heard;
  if (outcome?.code === TransactionCode.prepared && outcome.at !== undefined)
    return partPrepared(turn, heard, outcome.at);
  // Write intents may exist although the prepare failed: an unanswered request may have taken effect, and so may a copy that an
  // earlier leader got.
  const isRefused = outcome?.code === TransactionCode.aborted;
  if (!isRefused || outcome.refusal === 'lostLock' || outcome.refusal === 'rangeQuiesced')
    commit.tainted = true;
  failed(turn, heard);
}

function partPrepared(turn: CommitTurn, { job, outcome }: Heard, at: Timestamp): void {
  const { commit } = turn;
  commit.commitAt = laterOf(commit.commitAt, at);
  if (outcome?.revisions !== undefined) commit.revisions = outcome.revisions;
  commit.tainted = true;
  jobDone(turn, job);
}

function validated(turn: CommitTurn, heard: Heard): void {
  const { job, outcome } = heard;
  // Observations that are valid at a later time were also valid before, so the validation can be repeated.
  if (outcome?.code !== TransactionCode.done) return failed(turn, heard);
  if (outcome.at !== undefined) turn.commit.latest = laterOf(turn.commit.latest, outcome.at);
  jobDone(turn, job);
}

function laterOf(known: Timestamp | undefined, at: Timestamp): Timestamp {
  return known === undefined || compareTimestamps(at, known) > 0 ? at : known;
}

/**
 * Handles a failed request: schedules a repetition, or aborts the transaction. An abort cancels the scheduled repetitions, but
 * still waits for the answers to requests that were sent.
 */
function failed(turn: CommitTurn, heard: Heard): void {
  const { commit } = turn;
  if ((commit.verdict ?? commit.refusal) === undefined && mayWait(commit, heard)) return pause(turn, heard);
  // Another copy of a failed `Prepare` may take effect, and so complete a one-round commit. Only a probe excludes that.
  if (commit.oneRound === true) commit.refusal ??= failure(turn, heard);
  else announce(turn, failure(turn, heard));
  commit.jobs = commit.jobs.map((job) => (job.state === 'paused' ? inState(job, 'done') : job));
  jobDone(turn, heard.job);
}

/** Whether to try again after a conflict with another transaction's write intent or lock. */
function mayWait(
  { transaction, waitsFor, oneRound, parts }: Commit,
  { job, attempt, outcome }: Heard,
): boolean {
  if (outcome?.code !== TransactionCode.aborted || outcome.blocker === undefined) return false;
  if (waitsFor === 'nothing' || (waitsFor === 'intents' && outcome.blockerAnchor === undefined)) return false;
  const [own, other] = [timestampOf(transaction), timestampOf(outcome.blocker)];
  const isOlder = other === undefined || (own !== undefined && compareTimestamps(own, other) < 0);
  // One-round commits often each get a part of the same keys. The younger gives way soon if that costs little: a script runs
  // again, and a key that was read is probably about to change.
  const givesWay =
    oneRound === true &&
    outcome.blockerAnchor !== undefined &&
    (waitsFor === 'intents' || (parts[job] as Part).reads.length > 0);
  if (givesWay && !isOlder) return attempt === 0;
  return attempt < (isOlder ? MAX_TRIES_OF_THE_OLDER : MAX_TRIES_OF_THE_YOUNGER);
}

/**
 * Schedules the repetition of a request.
 *
 * @param ms the delay; by default 2, 4, 8, 16 and then 20 milliseconds.
 */
function pause({ commit, now }: CommitTurn, { job, attempt }: Heard, ms = Math.min(2 << attempt, 20)): void {
  const paused = inState(commit.jobs[job] as Job, 'paused');
  commit.jobs = commit.jobs.with(job, { ...paused, attempt: attempt + 1, retryAt: monotonicMs(now + ms) });
}

/** When the next paused request is due; infinite if none is paused. */
export function nextRetryOf({ jobs }: Commit): number {
  return jobs.reduce((first, { retryAt }) => Math.min(first, retryAt ?? first), Number.POSITIVE_INFINITY);
}

/** Repeats the paused requests that are due. */
export function retryJobs(turn: CommitTurn): void {
  const { commit, now } = turn;
  commit.jobs.forEach((job, i) => {
    if (job.retryAt === undefined || job.retryAt > now) return;
    commit.jobs = commit.jobs.with(i, inState(job, 'asked'));
    askJob(turn, i);
  });
}

function inState({ part, attempt, found }: Job, state: Job['state']): Job {
  return found === undefined ? { part, state, attempt } : { part, state, attempt, found };
}

function noteFound({ commit }: CommitTurn, job: number, found: NonNullable<Job['found']>): void {
  commit.jobs = commit.jobs.with(job, { ...(commit.jobs[job] as Job), found });
}

function jobDone(turn: CommitTurn, job: number): void {
  const { commit } = turn;
  commit.jobs = commit.jobs.with(job, inState(commit.jobs[job] as Job, 'done'));
  if (commit.jobs.every(({ state }) => state === 'done')) stepDone(turn);
}

/** All requests of the step are answered: continues with the next one. */
function stepDone(turn: CommitTurn): void {
  const { commit } = turn;
  if (commit.oneRound === true) return oneRoundStepDone(turn);
  const { step, verdict, parts, tainted, isShort, decision, commitAt, latest } = commit;
  switch (step) {
    case 'CheckingLocks':
      if (parts.every(({ writes }) => writes.length === 0)) return startStep(turn, 'Validating');
      return startStep(turn, parts.length === 1 ? 'CommittingAtOnce' : 'Preparing');
    case 'Preparing':
      if (verdict !== undefined) return tainted ? decide(turn, { type: 'Abort' }) : end(turn);
      return startStep(turn, isShort ? 'CommittingAtOnce' : 'Validating');
    case 'Validating':
      if (commitAt === undefined) return conclude(turn, verdict ?? { type: 'Committed' });
      if (verdict !== undefined) return decide(turn, { type: 'Abort' });
      if (latest === undefined || compareTimestamps(latest, commitAt) <= 0)
        return decide(turn, { type: 'Commit', at: commitAt });
      // The commit time must not be before any change that the transaction has read. Move it forward, and validate the reads
      // again for the new time.
      commit.commitAt = latest;
      return startStep(turn, 'Validating');
    case 'CommittingAtOnce':
    case 'Deciding':
    case 'Recounting':
      return startStep(turn, 'Settling');
    case 'Settling':
      if (decision?.type !== 'Commit') return end(turn);
      if (!isShort) return startStep(turn, 'Finishing');
      turn.effects.push({ type: 'Settled', anchor: anchorOf(commit) });
      return end(turn);
    case 'Finishing':
      return end(turn);
  }
}

function oneRoundStepDone(turn: CommitTurn): void {
  const { commit, effects } = turn;
  const { step, refusal, commitAt, jobs, parts, decision } = commit;
  if (step === 'CheckingLocks') return startStep(turn, 'Preparing');
  if (step === 'Preparing' && refusal !== undefined) return decide(turn, { type: 'Abort' });
  if (step === 'Settling') {
    if (decision?.type === 'Commit')
      for (const { participant } of parts) effects.push({ type: 'Settled', anchor: participant.group });
    return end(turn);
  }
  if (step === 'Recounting') return giveUp(turn, FORGOTTEN);
  if (jobs.some(({ found }) => found === 'no record')) return startStep(turn, 'Recounting');
  // All participants have answered the prepare or the probe with their vote.
  commitByVotes(turn, commitAt as Timestamp);
}

function commitByVotes(turn: CommitTurn, at: Timestamp): void {
  const { commit } = turn;
  announce(turn, committed(commit, at, commit.revisions));
  commit.decision = { type: 'Commit', at };
  startStep(turn, 'Settling');
}

function abortByVotes(turn: CommitTurn): void {
  announce(turn, turn.commit.refusal ?? TOO_LATE);
  startStep(turn, 'Settling');
}

function decide(turn: CommitTurn, decision: Decision): void {
  const { transaction, verdict, latest } = turn.commit;
  assert(
    decision.type === 'Abort' ||
      (verdict === undefined && compareTimestamps(latest ?? decision.at, decision.at) <= 0),
    () => `${transaction} is to be committed although it has failed, or before a change that it has read`,
  );
  turn.commit.decision = decision;
  startStep(turn, 'Deciding');
}

const TOO_LATE: Aborted = {
  type: 'Aborted',
  refusal: 'decisionDeadline',
  reason: 'it was aborted by another request while it was still undecided',
};

/** Handles the answer of the partition with the decision record. The recorded decision may differ from the requested one. */
function decided(turn: CommitTurn, heard: Heard): void {
  const { commit } = turn;
  const { job, outcome } = heard;
  if (outcome?.code === TransactionCode.committed || outcome?.code === TransactionCode.aborted) {
    const isCommitted = outcome.code === TransactionCode.committed;
    announce(
      turn,
      isCommitted ? committed(commit, outcome.at, outcome.revisions) : (commit.refusal ?? TOO_LATE),
    );
    // With a single participant, the one request has already applied the result.
    if (commit.parts.length === 1) return end(turn);
    commit.decision = isCommitted ? { type: 'Commit', at: timeOfCommit(commit, outcome) } : { type: 'Abort' };
    return jobDone(turn, job);
  }
  decideAgain(turn, heard);
}

/** Handles a participant's answer to the request to abort a one-round commit. One abort is enough, but a commit needs all votes. */
function probed(turn: CommitTurn, heard: Heard): void {
  if (lacksRecord(turn.commit, heard)) {
    noteFound(turn, heard.job, 'no record');
    return jobDone(turn, heard.job);
  }
  const { code, at } = heard.outcome ?? {};
  const hasVoted = code === TransactionCode.prepared || code === TransactionCode.committed;
  if (hasVoted && at !== undefined) return partPrepared(turn, heard, at);
  if (code !== TransactionCode.aborted) return decideAgain(turn, heard);
  abortByVotes(turn);
}

/**
 * Asks once more after a refusal for the age of a request. The age may be that of the message alone. If it is that of the
 * transaction, a one-round commit learns more from a resolver's probe (`requestOf`).
 */
function askOldRecord(turn: CommitTurn, { job }: Heard): void {
  noteFound(turn, job, 'too old');
  askJob(turn, job);
}

/**
 * Whether a probed participant has no record: a merge has removed the partition, or a resolver's probe has found nothing. It may
 * never have been prepared, or it may have forgotten a commit.
 */
function lacksRecord({ jobs }: Commit, { job, outcome }: Heard): boolean {
  if (outcome?.code === TransactionCode.doesNotExist) return true;
  const isUnrecorded = outcome?.code === TransactionCode.aborted && outcome.participants === undefined;
  return isUnrecorded && jobs[job]?.found === 'too old';
}

const FORGOTTEN = 'its partitions have forgotten it';

/**
 * Handles an answer to a question that was sent after a participant was found without a record. Nobody forgets a commit before all
 * have settled it. So if another participant is still prepared now, the first one never was, and the transaction is aborted.
 */
function recounted(turn: CommitTurn, heard: Heard): void {
  const { shownKey, revisions } = turn.commit;
  const { code, at } = heard.outcome ?? {};
  if (code === TransactionCode.prepared || code === TransactionCode.aborted) return abortByVotes(turn);
  if (code === TransactionCode.doesNotExist) return jobDone(turn, heard.job);
  if (code !== TransactionCode.committed || at === undefined) return decideAgain(turn, heard);
  // Only the anchor knew the revision that the answer must have.
  if (shownKey !== undefined && revisions === undefined) return giveUp(turn, FORGOTTEN);
  commitByVotes(turn, at);
}

function decideAgain(turn: CommitTurn, heard: Heard): void {
  const { attempt, outcome, reason, isByPartition } = heard;
  // Asking again is useless if the partition with the decision record was removed, or has forgotten the record.
  const isForgotten = isByPartition && turn.commit.oneRound !== true;
  if (attempt >= MAX_DECIDE_TRIES || outcome?.code === TransactionCode.doesNotExist || isForgotten)
    return giveUp(turn, reason);
  pause(turn, heard, Math.min(20 << Math.min(attempt, 6), MAX_DECIDE_PAUSE_MS));
}

/** Ends the commit without a result. The leaders of the participants resolve any remaining write intents. */
function giveUp(turn: CommitTurn, reason: string): void {
  const unknown = `whether the transaction was committed could not be found out: ${reason}`;
  conclude(turn, { type: 'Unknown', reason: unknown });
}

function timeOfCommit({ transaction, commitAt }: Commit, { at }: TransactionOutcome): Timestamp {
  assert(
    at !== undefined && commitAt !== undefined && compareTimestamps(at, commitAt) >= 0,
    () => `${transaction} is committed at a time before one of its prepares`,
  );
  return at;
}

/** Reports the result of the transaction with an `Ended` effect. Only the first verdict is reported. */
function announce({ commit, effects }: CommitTurn, verdict: Verdict): void {
  const known = commit.verdict;
  assert(
    known === undefined || verdict.type === known.type || verdict.type === 'Unknown',
    () => `${commit.transaction} was reported as ${known?.type}, but it is ${verdict.type}`,
  );
  if (known !== undefined) return;
  commit.verdict = verdict;
  effects.push({ type: 'Ended', verdict });
}

function conclude(turn: CommitTurn, verdict: Verdict): void {
  announce(turn, verdict);
  end(turn);
}

function end({ commit, effects }: CommitTurn): void {
  assert(commit.verdict !== undefined, () => `the commit of ${commit.transaction} ends without a verdict`);
  effects.push({ type: 'Gone' });
}
