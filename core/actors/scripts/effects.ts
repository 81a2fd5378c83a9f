/**
 * Carries out the effects of scripts: in a session where the script is a transaction, and directly on the partition where it is a single
 * command.
 */

import { unreachable } from '../../machine/assert.js';
import type { AskerAnswer } from '../../messages/asking.js';
import type { CallSite } from '../../messages/call-site.js';
import type {
  ClientAnswer,
  ExistsOperation,
  GetOperation,
  KeyValueOutcome,
  PageOutcome,
} from '../../operations/command.js';
import { problemWith } from '../../operations/validate.js';
import { ScriptCode, type BeginEffect, type Effect, type StoreOperation } from '../../script/effects.js';
import type { Evaluation } from '../../script/evaluation.js';
import { onlySets } from '../../script/planner.js';
import {
  SessionCode,
  type LockInTransaction,
  type SessionAnswer,
  type SessionOperation,
  type SessionOptions,
  type TransactionHandle,
  type TransactionPriority,
} from '../../transactions/calls.js';
import {
  endOf,
  locksInOrder,
  storeCallAnswered,
  storeCallOf,
  type StoreCall,
} from '../../transactions/script-operations.js';
import { DEFAULT_ADMISSION_WAIT_MS } from '../../transactions/start.js';
import { enter, moveUp } from '../admission.js';
import { newNumber } from '../alarms.js';
import { send, type Turn } from '../turn.js';
import { queueScan, takeScans, whyRowsDoNotFit } from './memory.js';
import {
  answered,
  newRun,
  runWaiting,
  saveRun,
  saveWait,
  type ScriptRun,
  type Scripts,
  type Wait,
} from './state.js';
import { mapOf } from '../views.js';

type PointRead = GetOperation | ExistsOperation;

/** Starts one effect of a script. `Sleep` is not handled here, because it only needs an alarm. */
export function carryOutEffect(
  turn: Turn,
  own: Scripts,
  site: CallSite,
  effect: Exclude<Effect, { readonly type: 'Sleep' }>,
): void {
  switch (effect.type) {
    case 'Begin':
      return begin(turn, own, site, effect);
    case 'Operate':
      return 'prefix' in effect.operation
        ? queueScan(own, site)
        : beginCall(turn, own, site, effect.operation);
    case 'Commit':
    case 'Rollback':
      return end(turn, own, site, effect.type);
    default:
      return unreachable(effect);
  }
}

/** Begins the waiting scans for which there is room now. */
export function beginScans(turn: Turn, own: Scripts): void {
  for (let sites = takeScans(turn, own); sites.length > 0; sites = takeScans(turn, own)) {
    for (const site of sites) {
      const effect = runWaiting(own, site)?.waits[site.place]?.effect;
      if (effect?.type === 'Operate') beginCall(turn, own, site, effect.operation);
    }
  }
}

function beginCall(turn: Turn, own: Scripts, site: CallSite, operation: StoreOperation): void {
  const asked = 'prefix' in operation ? { ...operation, limit: turn.limits.listingRows } : operation;
  callStore(turn, own, site, storeCallOf(asked, turn.options.partitions, mapOf(turn)));
}

// Begins a transaction: it needs an admission slot, a session, and its locks.

function begin(turn: Turn, own: Scripts, site: CallSite, { options }: BeginEffect): void {
  const run = runWaiting(own, site);
  if (run === undefined) return;
  const { priority = run.priority, admissionWaitMs: waitMs = DEFAULT_ADMISSION_WAIT_MS } = options;
  const entry = enter(turn, own, 'maxConcurrentScripts', { priority, waitMs }, site);
  if (entry.type === 'Refused') return notAdmitted(turn, own, site, entry.reason);
  if (entry.type === 'Admitted') admitted(turn, own, site, entry.admittedAs);
}

function notAdmitted(turn: Turn, own: Scripts, site: CallSite, reason: string): void {
  answered(turn, own, site, { type: 'Stopped', code: ScriptCode.admissionRefused, reason });
}

/** Opens the session for a script that has got an admission slot. Frees the slot if the script has ended meanwhile. */
function admitted(
  turn: Turn,
  own: Scripts,
  site: CallSite,
  admittedAs: TransactionPriority | undefined,
): void {
  const run = runWaiting(own, site);
  const effect = run?.waits[site.place]?.effect;
  if (run === undefined || effect?.type !== 'Begin') {
    if (admittedAs !== undefined) send(turn, { to: 'scripts', type: 'PlaceFree', priority: admittedAs });
    return;
  }
  const options = sessionOptionsOf(turn, run, effect);
  send(turn, { to: 'coordinator', type: 'BeginSession', site, options, admittedAs });
}

function sessionOptionsOf(turn: Turn, run: ScriptRun, effect: BeginEffect): SessionOptions {
  const { snapshotMs, locking, timeoutMs, asyncRelease, priority, admissionWaitMs } = effect.options;
  const { readValidation = 'none', decisionDurability = 'bestEffort' } = effect.options;
  return {
    ...SCRIPT_SESSION,
    readValidation,
    decisionDurability,
    locking,
    // The script enforces its own timeout. The session lasts longer, so that it is the script that reports the timeout.
    timeoutMs: lockWaitMs(turn, effect) + timeoutMs + 1_000,
    admissionWaitMs: admissionWaitMs ?? 0,
    ...(snapshotMs !== undefined && { readTimestamp: endOf(snapshotMs) }),
    asyncRelease,
    priority: priority ?? run.priority,
    ...(onlySets(run.evaluation.plan) && { onlySets: run.blind === undefined ? 'locked' : 'blind' }),
  };
}

/** Begins the transactions that may begin now, and refuses those that have waited too long. */
export function admitNext(turn: Turn, own: Scripts): void {
  const next = moveUp(turn, own, 'maxConcurrentScripts');
  for (const { entrant, reason } of next.refused) notAdmitted(turn, own, entrant, reason);
  for (const { entrant, admittedAs } of next.admitted) admitted(turn, own, entrant, admittedAs);
}

/** The options that all sessions of scripts share. */
const SCRIPT_SESSION: SessionOptions = {
  locking: 'optimistic',
  timeoutMs: 0,
  admissionWaitMs: 0,
  readValidation: 'none',
  decisionDurability: 'bestEffort',
  asyncRelease: false,
  priority: 'normal',
};

/**
 * Handles a new session of a script: starts to take the script's locks, or runs its single command. Discards the session if the
 * script has ended meanwhile.
 */
export function sessionBegun(turn: Turn, own: Scripts, site: CallSite, handle: TransactionHandle): void {
  const run = runWaiting(own, site);
  const wait = run?.waits[site.place];
  if (run === undefined || wait === undefined) {
    return send(turn, { to: 'coordinator', type: 'DiscardSession', handle });
  }
  const begun = { ...run, handle };
  if (wait.effect.type !== 'Begin') {
    saveRun(own, site.run, begun);
    if (wait.call !== undefined) operate(turn, own, site, wait.call.next);
    return;
  }
  const locks =
    run.blind === undefined ? locksInOrder(wait.effect.locks, turn.options.partitions, mapOf(turn)) : [];
  const mayWait = lockWaitMs(turn, wait.effect) > 0;
  saveWait(own, begun, site, mayWait ? { locks, lockingSince: turn.now.monotonic } : { locks });
  lockNext(turn, own, site, locks);
}

function lockNext(
  turn: Turn,
  own: Scripts,
  site: CallSite,
  [next]: readonly LockInTransaction[],
  waitMs: number = 0,
): void {
  if (next === undefined) return answered(turn, own, site, { type: 'Begun' });
  const { once: _once, ...queued } = next;
  operate(turn, own, site, turn.options.scriptLockWaitMs > 0 ? { ...queued, waitMs } : next);
}

function lockWaitMs({ options }: Turn, effect: BeginEffect): number {
  return Math.min(options.scriptLockWaitMs, effect.options.timeoutMs);
}

/** Lets a script wait at the leader for a lock that is taken. Returns false if it has waited enough. */
function waitForLock(turn: Turn, own: Scripts, site: CallSite, run: ScriptRun): boolean {
  const { effect, lockingSince, locks } = run.waits[site.place] as Wait;
  if (effect.type !== 'Begin' || lockingSince === undefined || locks === undefined) return false;
  const leftMs = Math.ceil(lockingSince + lockWaitMs(turn, effect) - turn.now.monotonic);
  if (leftMs <= 0) return false;
  saveRun(own, site.run, { ...run, isContended: true });
  lockNext(turn, own, site, locks, leftMs);
  return true;
}

// Operations of scripts on keys.

function operate(turn: Turn, own: Scripts, site: CallSite, operation: SessionOperation): void {
  const handle = runWaiting(own, site)?.handle;
  if (handle === undefined) return;
  const operationId = `s${newNumber(own)}`;
  const call = {
    type: 'OperateInTransaction',
    handle,
    operationId,
    operation,
    unrepeated: true,
  } as const;
  send(turn, { to: 'coordinator', type: 'CallSession', site, call });
}

function callStore(turn: Turn, own: Scripts, site: CallSite, call: StoreCall): void {
  const run = runWaiting(own, site);
  if (run === undefined) return;
  const { next } = call;
  const isForever = next.type === 'Extend' && next.expiresMs === 0;
  const isCommittedRevision = (next.type === 'Get' || next.type === 'Exists') && next.revision === -1;
  const problem = isForever || isCommittedRevision ? undefined : problemWith(next);
  if (problem !== undefined) {
    const code = ScriptCode.invalidInput;
    return answered(turn, own, site, { type: 'Answered', code, entries: [], reason: problem });
  }
  saveWait(own, run, site, { call });
  if (run.handle !== undefined) return operate(turn, own, site, next);
  // Only a session can remove a key's time to live. So a single command opens a session just for that.
  if (isForever) {
    const options = SCRIPT_SESSION;
    return send(turn, { to: 'coordinator', type: 'BeginSession', site, options, admittedAs: undefined });
  }
  const operation = isCommittedRevision ? newestOf(next) : next;
  send(turn, { to: 'gateway', type: 'Ask', operation, asker: { type: 'Script', site } });
}

/** Outside a transaction every read gets the newest committed revision. */
function newestOf({ revision: _revision, ...read }: PointRead): PointRead {
  return read;
}

/** A partition answers a single command. */
export function partitionAnswered(turn: Turn, own: Scripts, { asker, answer }: AskerAnswer): void {
  if (asker.type !== 'Script') return;
  if (isAboutKeys(answer)) operated(turn, own, asker.site, answer, answer.reason);
}

function isAboutKeys(answer: ClientAnswer): answer is ClientAnswer & (KeyValueOutcome | PageOutcome) {
  return answer.family === undefined || answer.family === 'page';
}

function operated(
  turn: Turn,
  own: Scripts,
  site: CallSite,
  outcome: KeyValueOutcome | PageOutcome,
  reason: string | undefined,
): void {
  const run = runWaiting(own, site);
  const call = run?.waits[site.place]?.call;
  if (run === undefined || call === undefined) return;
  const next = storeCallAnswered(call, outcome, reason);
  if (outcome.family === 'page') {
    const rows =
      next.type === 'Ask' ? next.call.found : next.answer.type === 'Answered' ? next.answer.entries : [];
    const full = whyRowsDoNotFit(turn, own, site, run, rows);
    if (full !== undefined)
      return answered(turn, own, site, { type: 'Stopped', code: ScriptCode.mustRetry, reason: full });
  }
  if (next.type === 'Ask') {
    const isAlone = run.handle === undefined && outcome.family === 'page';
    return callStore(turn, own, site, isAlone ? atTimeOf(outcome, next.call) : next.call);
  }
  const { handle, evaluation } = run;
  if (evaluation.plan.mode.type === 'Transaction' || handle === undefined) {
    return answered(turn, own, site, next.answer);
  }
  // The script is a single command that has opened a session for itself. Commit that session before answering.
  saveWait(own, run, site, { single: next.answer });
  send(turn, { to: 'coordinator', type: 'CallSession', site, call: { type: 'CommitTransaction', handle } });
}

/** No commit validates the pages of a single command, so the later pages of a partition are read at the time of its first. */
function atTimeOf({ at }: PageOutcome, call: StoreCall): StoreCall {
  const { next } = call;
  const isLaterPage = next.type === 'Scan' && next.from !== undefined && at.node !== 0;
  return isLaterPage ? { ...call, next: { ...next, at } } : call;
}

// Committing and rolling back the transactions of scripts.

function end(turn: Turn, own: Scripts, site: CallSite, type: 'Commit' | 'Rollback'): void {
  const handle = runWaiting(own, site)?.handle;
  if (handle === undefined) return answered(turn, own, site, { type: 'Done' });
  const call = { type: type === 'Commit' ? 'CommitTransaction' : 'RollbackTransaction', handle } as const;
  send(turn, { to: 'coordinator', type: 'CallSession', site, call });
}

/** Locks do not prevent these: a write that was already in the log when they were granted still takes effect. */
const CONFLICTS: readonly SessionAnswer['refusal'][] = ['conflict', 'stagedBaseMoved', 'prepareExhausted'];

/** A session answers the call of a script. */
export function sessionAnswered(turn: Turn, own: Scripts, site: CallSite, answer: SessionAnswer): void {
  const run = runWaiting(own, site);
  const wait = run?.waits[site.place];
  if (run === undefined || wait === undefined) return;
  const { code, outcome, reason = 'the transaction is over' } = answer;
  const stop = (stopped: ScriptCode): void =>
    answered(turn, own, site, { type: 'Stopped', code: stopped, reason });
  switch (code) {
    case SessionCode.operated:
      if (outcome !== undefined) operated(turn, own, site, outcome, answer.reason);
      return;
    case SessionCode.locked: {
      const locks = (wait.locks ?? []).slice(1);
      saveWait(own, run, site, { locks });
      return lockNext(turn, own, site, locks);
    }
    case SessionCode.committed:
    case SessionCode.rolledBack:
      return answered(turn, own, site, wait.single ?? { type: 'Done', revision: answer.revision });
    case SessionCode.mustRetry: {
      // If this answers a commit or a rollback, its outcome is not known yet. Ask again, because the session will learn it.
      const { effect } = wait;
      if (effect.type === 'Commit' || effect.type === 'Rollback') return end(turn, own, site, effect.type);
      if (wait.single !== undefined) return end(turn, own, site, 'Commit');
      return stop(ScriptCode.mustRetry);
    }
    case SessionCode.invalidInput:
      return answered(turn, own, site, {
        type: 'Answered',
        code: ScriptCode.invalidInput,
        entries: [],
        reason,
      });
    case SessionCode.errored:
      return stop(ScriptCode.errored);
    default:
      if (code === SessionCode.alreadyLocked && waitForLock(turn, own, site, run)) return;
      if (answer.refusal === 'lostLock') return stop(ScriptCode.mustRetry);
      if (wait.effect.type === 'Commit' && firstEvaluation(turn, run) !== undefined)
        return beginAgain(turn, own, site.run, run);
      if (wait.effect.type === 'Commit' && run.restart !== undefined && CONFLICTS.includes(answer.refusal))
        return beginAgain(turn, own, site.run, run);
      if (answer.refusal === 'rangeQuiesced') return stop(ScriptCode.mustRetry);
      return stop(ScriptCode.aborted);
  }
}

/**
 * The initial state from which a script that ran without locks restarts after an abort. Undefined if it began more than
 * `requestTimeoutMs` ago, because then a partition is not answering.
 */
export function firstEvaluation({ now, options }: Turn, { blind }: ScriptRun): Evaluation | undefined {
  return blind !== undefined && now.monotonic - blind.at < options.requestTimeoutMs
    ? blind.step.evaluation
    : undefined;
}

/** Runs a script that had no locks again, in a session. */
export function beginAgain(turn: Turn, own: Scripts, number: number, run: ScriptRun): void {
  const restart = (run.blind ?? run.restart) as NonNullable<ScriptRun['blind']>;
  const { evaluation, effects } = restart.step;
  const effect = effects[0] as BeginEffect;
  const round = run.round + 1;
  const again = {
    ...newRun({ ...run, evaluation, waits: [{ effect }], round }, undefined),
    claimed: run.claimed,
    isContended: run.isContended === true,
  };
  const mayRestart =
    effect.options.locking === 'pessimistic' && turn.now.monotonic - restart.at < lockWaitMs(turn, effect);
  saveRun(own, number, mayRestart ? { ...again, restart } : again);
  begin(turn, own, { run: number, round, place: 0 }, effect);
}
