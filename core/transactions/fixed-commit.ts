/**
 * The commit of a script with fixed keys, which has no session and no locks: the requests of each step, and the step that follows.
 *
 * Partitions get the same requests as from a session (`commit.ts`), so the same records decide, and the intent resolver ends what a crash
 * leaves. A step ends when all its requests are answered. Nobody repeats the settling here: if it fails, the intent resolver does it.
 */

import { compareTimestamps, ZERO_TIMESTAMP, type Timestamp } from '../clock/hybrid-clock.js';
import type { GroupId, Revision } from '../machine/units.js';
import type { ClientAnswer } from '../operations/command.js';
import {
  TransactionCode,
  type Decision,
  type Participant,
  type Since,
  type TransactionId,
  type TransactionOperation,
} from '../operations/transaction-command.js';
import type { FixedPart } from './fixed-parts.js';

export type FixedStep = 'Preparing' | 'CommittingAtOnce' | 'Validating' | 'Committing' | 'Aborting';

export interface FixedCommit {
  readonly transaction: TransactionId;
  /** If any part has writes, the first one has, and is the anchor. */
  readonly parts: readonly FixedPart[];
  /** For each part. */
  readonly since: readonly Since[];
  /** The anchor is not prepared: one entry there validates, writes and decides. */
  readonly isShort: boolean;
  readonly step: FixedStep;
  /** How many requests of the step are unanswered. */
  readonly awaited: number;
  /** How often the step was repeated. */
  readonly tries: number;
  /** The commit time so far: not before any prepare, nor before any change of what was read. */
  readonly at: Timestamp;
  /** An answer of this step has made `at` later. */
  readonly isLater: boolean;
  /** An answer of this step named a write intent that may soon be gone. */
  readonly isBlocked: boolean;
  /** Why it is not to be committed; undefined while it may be. */
  readonly failure: Failure | undefined;
}

export interface Failure {
  readonly reason: string;
  /** It has met the write intent of another transaction. */
  readonly isBlocked: boolean;
}

/** The transaction has its result. With a `decision`, the parts of `toSettle` are still to be told. */
export type FixedEnd =
  | { readonly type: 'Committed'; readonly decision?: Decision; readonly revisions?: readonly Revision[] }
  | { readonly type: 'Aborted'; readonly decision?: Decision; readonly failure: Failure }
  | { readonly type: 'Unknown'; readonly decision?: undefined; readonly reason: string };

export type FixedProgress =
  | FixedEnd
  | { readonly type: 'Waits'; readonly commit: FixedCommit }
  /** The requests of its step are to be sent after so many milliseconds. */
  | { readonly type: 'Asks'; readonly commit: FixedCommit; readonly afterMs: number };

/** How often a step is repeated because of a write intent. Of two transactions that block each other, one gives up first. */
const MAX_TRIES_OF_THE_FIRST = 6;
const MAX_TRIES_OF_THE_SECOND = 3;

/** How often the record is asked for the decision. */
const MAX_DECIDE_TRIES = 60;

const TOO_LATE: Failure = {
  reason: 'somebody else decided against it, who found it undecided',
  isBlocked: false,
};

const ABORT: Decision = { type: 'Abort' };

export function newFixedCommit(
  transaction: TransactionId,
  parts: readonly FixedPart[],
  since: readonly Since[],
): FixedCommit {
  const writes = parts.some((part) => part.writes.length > 0);
  // A key that is only read must be validated after all write intents are placed. The anchor's entry does that only for its own keys.
  const isShort = writes && parts.every(({ unwritten }, place) => place === 0 || unwritten.length === 0);
  const step = !writes ? 'Validating' : parts.length === 1 ? 'CommittingAtOnce' : 'Preparing';
  return atStep({ transaction, parts, since, isShort, at: ZERO_TIMESTAMP, failure: undefined }, step, 0);
}

type Lasting = Omit<FixedCommit, 'step' | 'awaited' | 'tries' | 'isLater' | 'isBlocked'>;

function atStep(commit: Lasting, step: FixedStep, tries: number): FixedCommit {
  const { transaction, parts, since, isShort, at, failure } = commit;
  let awaited = 0;
  for (let place = 0; place < parts.length; place += 1) if (isAsked(commit, step, place)) awaited += 1;
  return {
    transaction,
    parts,
    since,
    isShort,
    step,
    awaited,
    tries,
    at,
    isLater: false,
    isBlocked: false,
    failure,
  };
}

function isAsked({ parts, isShort }: Lasting, step: FixedStep, place: number): boolean {
  const { writes, unwritten } = parts[place] as FixedPart;
  if (step === 'Preparing') return writes.length > 0 && !(isShort && place === 0);
  return step === 'Validating' ? unwritten.length > 0 : place === 0;
}

/** The request of the present step to a part; undefined if it gets none. */
export function requestOf(commit: FixedCommit, place: number): TransactionOperation | undefined {
  const { transaction, parts, step, at } = commit;
  if (!isAsked(commit, step, place)) return undefined;
  const { group, writes, written, unwritten } = parts[place] as FixedPart;
  const since = commit.since[place] as Since;
  switch (step) {
    case 'Preparing': {
      const { group: anchor } = parts[0] as FixedPart;
      const prepare = { type: 'Prepare', group, transaction, anchor, writes, reads: written, since } as const;
      return place === 0 ? { ...prepare, participants: participantsOf(commit) } : prepare;
    }
    case 'CommittingAtOnce': {
      const reads = unwritten.length === 0 ? written : written.concat(unwritten);
      if (parts.length === 1) return { type: 'CommitAtOnce', group, transaction, writes, reads, since };
      const participants = participantsOf(commit);
      return { type: 'CommitAtOnce', group, transaction, writes, reads, since, participants, notBefore: at };
    }
    case 'Validating':
      return { type: 'Validate', group, transaction, reads: unwritten, ...(hasWrites(commit) && { at }) };
    case 'Committing':
      return { type: 'Decide', group, transaction, decision: { type: 'Commit', at }, since };
    case 'Aborting': {
      const participants = participantsOf(commit);
      return { type: 'Decide', group, transaction, decision: ABORT, participants, show: true, since };
    }
  }
}

function hasWrites({ parts }: FixedCommit): boolean {
  return (parts[0] as FixedPart).writes.length > 0;
}

function participantsOf({ parts }: FixedCommit): readonly Participant[] {
  return parts.filter(({ writes }) => writes.length > 0).map(({ group }) => ({ group }));
}

/** The partitions that may have write intents of the transaction, or may still get them. */
export function toSettle(commit: FixedCommit): readonly GroupId[] {
  return commit.parts.filter((_, place) => isAsked(commit, 'Preparing', place)).map(({ group }) => group);
}

/** A request of the present step is answered. */
export function fixedCommitAnswered(before: FixedCommit, answer: ClientAnswer): FixedProgress {
  const { step } = before;
  const outcome = answer.family === 'transaction' ? answer : undefined;
  const { reason = 'a partition did not answer' } = answer;
  if (outcome?.code === TransactionCode.committed) {
    const { at = before.at, revisions = [] } = outcome;
    return { type: 'Committed', decision: { type: 'Commit', at }, revisions };
  }
  if (step === 'Committing' || step === 'Aborting') return notCommitted(before, outcome?.code, reason);
  const awaited = before.awaited - 1;
  let commit: FixedCommit;
  if (outcome?.code === (step === 'Preparing' ? TransactionCode.prepared : TransactionCode.done)) {
    const { at = before.at } = outcome;
    commit =
      compareTimestamps(at, before.at) > 0
        ? { ...before, awaited, at, isLater: true }
        : { ...before, awaited };
  } else if (outcome?.blockerAnchor !== undefined && mayWait(before, outcome.blocker))
    commit = { ...before, awaited, isBlocked: true };
  else commit = { ...before, awaited, failure: before.failure ?? failureOf(answer) };
  return awaited > 0 ? { type: 'Waits', commit } : stepDone(commit);
}

export function failureOf(answer: ClientAnswer): Failure {
  const { reason = 'the transaction has met a conflict' } = answer;
  return { reason, isBlocked: answer.family === 'transaction' && answer.blockerAnchor !== undefined };
}

/** Only a transaction that has read nothing waits. What another one has read is probably about to change. */
function mayWait({ transaction, parts, tries }: FixedCommit, blocker: TransactionId | undefined): boolean {
  if (parts.some(({ written, unwritten }) => written.length + unwritten.length > 0)) return false;
  const isFirst = blocker !== undefined && transaction < blocker;
  return tries < (isFirst ? MAX_TRIES_OF_THE_FIRST : MAX_TRIES_OF_THE_SECOND);
}

function stepDone(commit: FixedCommit): FixedProgress {
  const { step, isShort, failure, tries } = commit;
  if (failure !== undefined) {
    if (!hasWrites(commit)) return { type: 'Aborted', failure };
    // Nothing that could commit it was sent, and the anchor has no record.
    if (isShort && step === 'Preparing') return { type: 'Aborted', decision: ABORT, failure };
    // The anchor may have committed it, or a late copy of the request may still do so. Only the record can say.
    return asks(commit, 'Aborting');
  }
  if (commit.isBlocked) return again(commit, Math.min(2 << tries, 20));
  if (step === 'Preparing') return asks(commit, isShort ? 'CommittingAtOnce' : 'Validating');
  if (!hasWrites(commit)) return { type: 'Committed' };
  // With a later commit time, check again that nothing that was read is overwritten before it.
  return asks(commit, commit.isLater ? 'Validating' : 'Committing');
}

function asks(commit: FixedCommit, step: FixedStep): FixedProgress {
  return { type: 'Asks', commit: atStep(commit, step, 0), afterMs: 0 };
}

function again(commit: FixedCommit, afterMs: number): FixedProgress {
  return { type: 'Asks', commit: atStep(commit, commit.step, commit.tries + 1), afterMs };
}

/** The record was asked for a decision, and has not answered with a commit. */
function notCommitted(commit: FixedCommit, code: TransactionCode | undefined, reason: string): FixedProgress {
  const { step, isShort, tries, failure = TOO_LATE } = commit;
  if (code === TransactionCode.aborted) return { type: 'Aborted', decision: ABORT, failure };
  // Nobody has asked to commit it, so the intent resolver aborts it.
  if (step === 'Aborting' && !isShort) return { type: 'Aborted', failure };
  // An anchor that does not exist was removed, with its records.
  if (tries === MAX_DECIDE_TRIES || code === TransactionCode.doesNotExist) return { type: 'Unknown', reason };
  return again(commit, Math.min(20 << Math.min(tries, 6), 1_000));
}
