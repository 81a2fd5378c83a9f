/** The steps of a commit: the requests of each step, and what follows from the answers. */

import { compareTimestamps, type Timestamp } from '../clock/hybrid-clock.js';
import { monotonicMs, type GroupId } from '../machine/units.js';
import {
  TransactionCode,
  type Decision,
  type Observation,
  type Participant,
  type TransactionId,
  type TransactionOperation,
  type TransactionOutcome,
} from '../operations/transaction-command.js';
import { announce, conclude, endSession, withoutLocks } from './verdict.js';
import { releaseAll } from './locks.js';
import { timestampOf } from './names.js';
import { classOf } from './refusals.js';
import type { Aborted, Finalizing, FinalizingStep, Job, Part, Told, Verdict } from './session-state.js';
import { ask, finalizingOf, nameOfParticipant, type SessionTurn } from './session-turn.js';

/**
 * How often a request is repeated because of another transaction's write intent. The older transaction tries more
 * often, so that of two that block each other one continues.
 */
const MAX_TRIES_OF_THE_OLDER = 8;
const MAX_TRIES_OF_THE_YOUNGER = 4;

/** How often a participant is asked to settle. After that the leader of the record's group continues. */
const MAX_SETTLE_TRIES = 20;
const SETTLE_PAUSE_MS = 250;

/** How often the record is asked for the decision. Meanwhile callers are answered that it is not known yet. */
const MAX_DECIDE_TRIES = 60;
const MAX_DECIDE_PAUSE_MS = 1_000;

/** Starts the first step after the checks of locks. */
function startCommit(turn: SessionTurn, parts: readonly Part[]): void {
  if (parts.every(({ writes }) => writes.length === 0)) return startStep(turn, 'Validating');
  return startStep(turn, parts.length === 1 ? 'CommittingAtOnce' : 'Preparing');
}

/** Starts a step: sends its requests to all participants concerned, at the same time. */
export function startStep(turn: SessionTurn, step: FinalizingStep): void {
  const { session } = turn;
  const phase = finalizingOf(turn);
  if (phase === undefined) return;
  const jobs =
    step === 'CheckingLocks'
      ? phase.checks.map((_, i): Job => ({ part: i, state: 'asked', attempt: 0 }))
      : phase.parts.flatMap((part, i): readonly Job[] =>
          concerns(step, phase, part) ? [{ part: i, state: 'asked', attempt: 0 }] : [],
        );
  session.phase = { ...phase, step, jobs };
  if (jobs.length === 0) return stepDone(turn);
  for (let job = 0; job < jobs.length; job += 1) askJob(turn, job);
}

/** Reads of keys that are not written must be validated after all write intents are placed, so they need the separate steps. */
export function mayBeShort(parts: readonly Part[]): boolean {
  return (
    parts.length > 1 &&
    parts.every((part) => part.participant.ephemeral !== true && toValidate(part).length === 0)
  );
}

/** The steps whose requests go to the parts. */
type PartStep = Exclude<FinalizingStep, 'CheckingLocks'>;

function concerns(step: PartStep, { isShort, decision }: Finalizing, part: Part): boolean {
  const isLast = isShort === true && part.record === true;
  switch (step) {
    case 'CommittingAtOnce':
      return isShort === true ? isLast : takesPart(part);
    case 'Preparing':
      return takesPart(part) && !isLast;
    case 'Settling':
      return takesPart(part) && !(isLast && decision?.type === 'Commit');
    case 'Validating':
      return toValidate(part).length > 0;
    case 'Deciding':
    case 'Finishing':
      return part.record === true;
  }
}

function takesPart({ writes, record }: Part): boolean {
  return writes.length > 0 || record === true;
}

function askJob(turn: SessionTurn, job: number): void {
  const phase = finalizingOf(turn);
  if (phase === undefined) return;
  const { step } = phase;
  const request = requestOf(turn, job);
  // Requests after a decision may be repeated many times. They share a request id, so that repetitions add no entries
  // to the log of a slow partition.
  const isFinal = step === 'Deciding' || step === 'Settling' || step === 'Finishing';
  const once = isFinal ? `${step}-${nameOfParticipant(request)}` : undefined;
  ask(turn, { type: 'ForFinalizing', step, job }, request, once);
}

function requestOf(turn: SessionTurn, job: number): TransactionOperation {
  const phase = finalizingOf(turn) as Finalizing;
  const { part } = phase.jobs[job] as Job;
  return phase.step === 'CheckingLocks'
    ? (phase.checks[part] as TransactionOperation)
    : operationOf(phase.step, phase, phase.parts[part] as Part, turn.session);
}

/** The verdict on a transaction whose request has failed. */
function failure(
  turn: SessionTurn,
  job: number,
  outcome: TransactionOutcome | undefined,
  reason: string,
): Aborted {
  return { type: 'Aborted', refusal: classOf(requestOf(turn, job), outcome), reason };
}

function operationOf(
  step: PartStep,
  phase: Finalizing,
  part: Part,
  { id: transaction, options }: SessionTurn['session'],
): TransactionOperation {
  const { participant, writes, reads, since, lockTerm } = part;
  const inPart = { transaction, ...participant };
  const sinceThen = since === undefined ? {} : { since };
  const locked = lockTerm === undefined ? {} : { lockTerm };
  const labelled = options.origin === undefined ? {} : { origin: options.origin };
  // A transaction with writes has an anchor.
  const anchor = phase.anchor as GroupId;
  switch (step) {
    case 'CommittingAtOnce':
      if (phase.isShort === true) {
        const notBefore = latestOf(phase.parts) as Timestamp;
        return {
          type: 'CommitAtOnce',
          group: anchor,
          transaction,
          writes,
          reads,
          participants: participantsOf(phase),
          notBefore,
          ...sinceThen,
          ...locked,
          ...labelled,
        };
      }
      return { type: 'CommitAtOnce', ...inPart, writes, reads, ...sinceThen, ...locked, ...labelled };
    case 'Preparing': {
      return {
        type: 'Prepare',
        ...inPart,
        anchor,
        ...(part.record && { participants: participantsOf(phase) }),
        writes,
        reads: ofWritten(part, true),
        ...sinceThen,
        ...locked,
        ...labelled,
      };
    }
    case 'Validating':
      return phase.commitAt === undefined
        ? { type: 'Validate', ...inPart, reads, ...locked }
        : {
            type: 'Validate',
            ...inPart,
            reads: toValidate(part),
            at: phase.commitAt,
            ...(writes.length === 0 && locked),
          };
    case 'Deciding': {
      const decision = phase.decision as Decision;
      const participants = participantsOf(phase);
      const decided = { type: 'Decide', group: anchor, transaction, decision, ...sinceThen } as const;
      return decision.type === 'Abort'
        ? { ...decided, participants, ...(options.onlySets && { show: true }) }
        : decided;
    }
    case 'Settling':
      return { type: 'Settle', ...inPart, decision: phase.decision as Decision };
    case 'Finishing':
      return { type: 'Finish', group: anchor, transaction };
  }
}

/**
 * What must be validated after the preparation. Keys that the transaction writes were checked when they were
 * prepared, and its write intents protect them since.
 */
function toValidate(part: Part): readonly Observation[] {
  return part.writes.length === 0 ? part.reads : ofWritten(part, false);
}

/** The observations of keys that the part writes, or all others. */
function ofWritten({ writes, reads }: Part, isWritten: boolean): readonly Observation[] {
  if (reads.length === 0) return reads;
  const written = new Set(writes.map(({ key }) => key));
  return reads.filter((read) => (read.type === 'Key' && written.has(read.key)) === isWritten);
}

function participantsOf({ parts }: Finalizing): readonly Participant[] {
  return parts.filter(takesPart).map(({ participant }) => participant);
}

/** A participant has answered, or its answer was lost. */
export function jobAnswered(turn: SessionTurn, step: FinalizingStep, job: number, told: Told): void {
  const phase = finalizingOf(turn);
  if (phase === undefined || phase.step !== step || phase.jobs[job]?.state !== 'asked') return;
  const outcome = told.type === 'Told' && told.outcome.family === 'transaction' ? told.outcome : undefined;
  const reason = told.reason ?? 'it did not answer';
  switch (step) {
    case 'CheckingLocks': {
      const isHeld = outcome?.code === TransactionCode.done || outcome?.code === TransactionCode.locked;
      return isHeld ? jobDone(turn, job) : conclude(turn, failure(turn, job, outcome, reason));
    }
    case 'CommittingAtOnce':
      return committedAtOnce(turn, phase, job, outcome, reason);
    case 'Preparing':
      return prepared(turn, job, outcome, reason);
    case 'Validating':
      return validated(turn, job, outcome, reason);
    case 'Deciding':
      return decided(turn, phase, job, outcome, reason);
    case 'Settling':
    case 'Finishing': {
      if (outcome?.code === TransactionCode.done) return jobDone(turn, job);
      const { attempt } = phase.jobs[job] as Job;
      if (attempt < MAX_SETTLE_TRIES) return pause(turn, job, SETTLE_PAUSE_MS);
      // The record is not finished, so the leader of its group continues.
      return endSession(turn);
    }
  }
}

function committedAtOnce(
  turn: SessionTurn,
  phase: Finalizing,
  job: number,
  outcome: TransactionOutcome | undefined,
  reason: string,
): void {
  if (outcome?.code === TransactionCode.committed) {
    return phase.isShort === true
      ? decided(turn, phase, job, outcome, reason)
      : conclude(turn, committed(turn, outcome));
  }
  const part = phase.parts[phase.jobs[job]?.part ?? -1];
  const refusal = failure(turn, job, outcome, reason);
  if (outcome?.code === TransactionCode.aborted) {
    const { blocker } = outcome;
    const known = phase.jobs[job];
    if (mayWait(turn, known, blocker)) return pause(turn, job);
    // A lock conflict leaves no trace in the log, so a delayed copy of the request may still arrive when the lock is
    // free. And a new leader may not yet have applied the entry with which the old one committed.
    const isNewLeader = outcome.refusal === 'lostLock';
    // A frozen range may be released again.
    if (outcome.refusal === 'rangeQuiesced') {
      turn.session.phase = { ...phase, tainted: true, refusal };
      return decide(turn, { type: 'Abort' });
    }
    const mayCome =
      (blocker !== undefined || isNewLeader || (known?.attempt ?? 0) > 0) &&
      part?.participant.ephemeral !== true;
    if (!mayCome && phase.isShort !== true) return conclude(turn, refusal);
    turn.session.phase = { ...phase, tainted: true, refusal };
    return decide(turn, { type: 'Abort' });
  }
  if (part?.participant.ephemeral === true) {
    const unknown = `whether the transaction was committed is not known: ${reason}`;
    return conclude(turn, { type: 'Unknown', reason: unknown });
  }
  // The transaction may have been committed, or may still be. An abort in the record, where there is none yet,
  // prevents that for ever.
  turn.session.phase = { ...phase, tainted: true, refusal };
  return decide(turn, { type: 'Abort' });
}

function committed(turn: SessionTurn, { at, revisions }: TransactionOutcome): Verdict {
  const isStored = finalizingOf(turn)?.parts.some(
    ({ participant, writes }) => participant.ephemeral !== true && writes.length > 0,
  );
  if (at === undefined || isStored !== true) return { type: 'Committed' };
  const writes = finalizingOf(turn)?.parts.find(({ record }) => record)?.writes;
  const revision = revisions?.find((_, i) => writes !== undefined && writes[i]?.key === turn.session.lastKey);
  return revision === undefined ? { type: 'Committed', at } : { type: 'Committed', at, revision };
}

function prepared(
  turn: SessionTurn,
  job: number,
  outcome: TransactionOutcome | undefined,
  reason: string,
): void {
  const phase = finalizingOf(turn) as Finalizing;
  if (outcome?.code === TransactionCode.prepared && outcome.at !== undefined) {
    const { at } = outcome;
    const place = (phase.jobs[job] as Job).part;
    const parts = phase.parts.map((part, i) => (i === place ? { ...part, preparedAt: at } : part));
    turn.session.phase = { ...phase, parts, tainted: true };
    return jobDone(turn, job);
  }
  const isRefused = outcome?.code === TransactionCode.aborted;
  if (isRefused && phase.verdict === undefined && mayWait(turn, phase.jobs[job], outcome.blocker)) {
    return pause(turn, job);
  }
  // Without an answer the request may have taken effect, and so may a copy that an earlier leader got.
  if (!isRefused || outcome.refusal === 'lostLock') taint(turn);
  if (outcome?.refusal === 'rangeQuiesced') taint(turn);
  announce(turn, failure(turn, job, outcome, reason));
  stopWaiting(turn);
  return jobDone(turn, job);
}

function validated(
  turn: SessionTurn,
  job: number,
  outcome: TransactionOutcome | undefined,
  reason: string,
): void {
  const phase = finalizingOf(turn) as Finalizing;
  if (outcome?.code === TransactionCode.done) {
    const { latest = outcome.at } = phase;
    const isLater =
      latest !== undefined && outcome.at !== undefined && compareTimestamps(outcome.at, latest) > 0;
    if (latest !== undefined) turn.session.phase = { ...phase, latest: isLater ? outcome.at : latest };
    return jobDone(turn, job);
  }
  // What is valid at a later time was also valid before, so the validation can be repeated.
  if (outcome?.code === TransactionCode.aborted && phase.verdict === undefined) {
    if (mayWait(turn, phase.jobs[job], outcome.blocker)) return pause(turn, job);
  }
  announce(turn, failure(turn, job, outcome, reason));
  stopWaiting(turn);
  return jobDone(turn, job);
}

/** Whether to try again after a conflict with another transaction's write intent or lock. */
function mayWait(turn: SessionTurn, job: Job | undefined, blocker: TransactionId | undefined): boolean {
  if (job === undefined || blocker === undefined || turn.session.options.onlySets === 'blind') return false;
  const other = timestampOf(blocker);
  const isOlder = other === undefined || compareTimestamps(turn.session.stamp, other) < 0;
  return job.attempt < (isOlder ? MAX_TRIES_OF_THE_OLDER : MAX_TRIES_OF_THE_YOUNGER);
}

/** 2, 4, 8, 16 and then 20 milliseconds. */
function pauseOf(attempt: number): number {
  return Math.min(2 << attempt, 20);
}

function pause(turn: SessionTurn, job: number, ms?: number): void {
  const { session, context } = turn;
  const phase = finalizingOf(turn) as Finalizing;
  const jobs = phase.jobs.map((one, i): Job => {
    if (i !== job) return one;
    const retryAt = monotonicMs(context.now.monotonic + (ms ?? pauseOf(one.attempt)));
    return { part: one.part, state: 'paused', attempt: one.attempt + 1, retryAt };
  });
  session.phase = { ...phase, jobs };
}

/** Repeats the paused requests that are due. */
export function retryJobs(turn: SessionTurn): void {
  const { session, context } = turn;
  const phase = finalizingOf(turn);
  if (phase === undefined) return;
  const due = phase.jobs.flatMap(({ state, retryAt }, i) =>
    state === 'paused' && retryAt !== undefined && retryAt <= context.now.monotonic ? [i] : [],
  );
  if (due.length === 0) return;
  session.phase = {
    ...phase,
    jobs: phase.jobs.map((job, i): Job => (due.includes(i) ? asked(job) : job)),
  };
  for (const job of due) askJob(turn, job);
}

function asked({ part, attempt }: Job): Job {
  return { part, state: 'asked', attempt };
}

/** The transaction will be aborted: cancels paused requests, but still waits for the answers of sent ones. */
function stopWaiting(turn: SessionTurn): void {
  const phase = finalizingOf(turn) as Finalizing;
  const jobs = phase.jobs.map((job): Job =>
    job.state === 'paused' ? { part: job.part, state: 'done', attempt: job.attempt } : job,
  );
  turn.session.phase = { ...phase, jobs };
}

function taint(turn: SessionTurn): void {
  turn.session.phase = { ...(finalizingOf(turn) as Finalizing), tainted: true };
}

function jobDone(turn: SessionTurn, job: number): void {
  const phase = finalizingOf(turn) as Finalizing;
  const jobs = phase.jobs.map((one, i): Job =>
    i === job ? { part: one.part, state: 'done', attempt: one.attempt } : one,
  );
  turn.session.phase = { ...phase, jobs };
  if (jobs.every(({ state }) => state === 'done')) stepDone(turn);
}

/** All requests of the step are answered: continues with the next one. */
function stepDone(turn: SessionTurn): void {
  const phase = finalizingOf(turn) as Finalizing;
  const { step, verdict, parts, tainted, decision } = phase;
  switch (step) {
    case 'CheckingLocks':
      return startCommit(turn, parts);
    case 'Preparing':
      if (verdict !== undefined) return tainted ? decide(turn, { type: 'Abort' }) : endSession(turn);
      if (phase.isShort === true) return startStep(turn, 'CommittingAtOnce');
      return validate(turn, latestOf(parts));
    case 'Validating': {
      const { commitAt, latest } = phase;
      if (commitAt === undefined) return conclude(turn, verdict ?? { type: 'Committed' });
      if (verdict !== undefined) return decide(turn, { type: 'Abort' });
      // The commit must be later than everything that was read. With this later commit time, check again that nothing
      // of it was overwritten before.
      if (latest !== undefined && compareTimestamps(latest, commitAt) > 0) return validate(turn, latest);
      return decide(turn, { type: 'Commit', at: commitAt });
    }
    case 'CommittingAtOnce':
    case 'Deciding':
      return startStep(turn, 'Settling');
    case 'Settling':
      if (decision?.type === 'Commit' && phase.isShort === true) {
        turn.effects.push({ type: 'Settled', anchor: phase.anchor as GroupId });
        return endSession(turn);
      }

      return decision?.type === 'Commit' ? startStep(turn, 'Finishing') : endSession(turn);
    case 'Finishing':
      return endSession(turn);
  }
}

function validate(turn: SessionTurn, commitAt: Timestamp | undefined): void {
  const phase = finalizingOf(turn) as Finalizing;
  turn.session.phase = commitAt === undefined ? phase : { ...phase, commitAt };
  startStep(turn, 'Validating');
}

/** The commit time: when the last participant was prepared. */
function latestOf(parts: readonly Part[]): Timestamp | undefined {
  let latest: Timestamp | undefined;
  for (const { preparedAt } of parts) {
    if (preparedAt === undefined) continue;
    if (latest === undefined || compareTimestamps(preparedAt, latest) > 0) latest = preparedAt;
  }
  return latest;
}

function decide(turn: SessionTurn, decision: Decision): void {
  turn.session.phase = { ...(finalizingOf(turn) as Finalizing), decision };
  startStep(turn, 'Deciding');
}

const TOO_LATE: Aborted = {
  type: 'Aborted',
  refusal: 'decisionDeadline',
  reason: 'somebody else decided against it, who found it undecided',
};

/** The record has the decision, which may differ from the request. */
function decided(
  turn: SessionTurn,
  phase: Finalizing,
  job: number,
  outcome: TransactionOutcome | undefined,
  reason: string,
): void {
  const wasAtOnce = phase.parts.length === 1;
  if (outcome?.code === TransactionCode.committed) {
    announce(turn, committed(turn, outcome));
    releaseAll(turn, withoutLocks(turn.session.phase));
    // A commit in one step is finished already.
    return wasAtOnce ? endSession(turn) : settle(turn, job, outcome.at);
  }
  if (outcome?.code === TransactionCode.aborted) {
    announce(turn, phase.refusal ?? TOO_LATE);
    return wasAtOnce ? endSession(turn) : settle(turn, job, undefined);
  }
  const { attempt } = phase.jobs[job] as Job;
  // The anchor is removed, with its records.
  const isGone = outcome?.code === TransactionCode.doesNotExist;
  if (attempt < MAX_DECIDE_TRIES && !isGone)
    return pause(turn, job, Math.min(20 << Math.min(attempt, 6), MAX_DECIDE_PAUSE_MS));
  // The partition may have removed the record. The leaders of the participants' groups settle what is left.
  announce(turn, {
    type: 'Unknown',
    reason: `whether the transaction was committed could not be found out: ${reason}`,
  });
  endSession(turn);
}

function settle(turn: SessionTurn, job: number, commitAt: Timestamp | undefined): void {
  const decision: Decision = commitAt === undefined ? { type: 'Abort' } : { type: 'Commit', at: commitAt };
  turn.session.phase = { ...(finalizingOf(turn) as Finalizing), decision };
  jobDone(turn, job);
}
