/**
 * Starts a run, and executes its code until it waits or ends.
 *
 * An exception of the code makes the run fail. A failed run still records results, timers and signals, so it loses nothing until
 * it is resumed. Code that does not match the recorded steps makes the message fail instead, which is then retried.
 */

import { isSameInAnyOrder } from '../entities/client-message.js';
import { storedReason, textOf } from '../machine/error-text.js';
import type { Result } from '../machine/target.js';
import { rethrowAssertion } from './assertions.js';
import { endStep, failureOf, runReady, type Failure } from './branches.js';
import { checked, end, endWithoutCleanUp, fail, finish, leaveSteps } from './endings.js';
import { watchCleanUp } from './held-clean-up.js';
import { originOfNextRun } from './keys.js';
import { WrongCode } from './mismatch.js';
import { checkInputs, giveEnd, replayed, type Replay } from './replay.js';
import { isCancel, isIndependent, type Recorded, type Run } from './run-state.js';
import { digestOfData } from './step-identity.js';
import { archiveSteps, goOnLater, recordEnd, stopSpared, takeSteps, type Handling } from './steps.js';
import { INDEPENDENT_CHILD, SHARED_CHILD } from './ties.js';

/** The end of a step, or a cancellation. */
export interface RunEvent {
  readonly place: string;
  readonly end: Recorded;
  /**
   * The result is a child's answer that it does not know this parent (`ChildEnded.isEcho`). It ends only a step that is being
   * cancelled.
   */
  readonly isEcho?: boolean;
}

export function start({ code, run, context, host }: Handling, input: unknown, origin?: string): void {
  Object.assign(run, { input, version: code.version, startedAt: context.now, steps: {} });
  if (host.serial > 0) run.serial = host.serial;
  run.status = 'running';
  run.rules = 3;
  if (code.readInputs === 'whenBegun') run.readsLate = true;
  else delete run.readsLate;
  if (origin !== undefined) run.origin = origin;
  if (context.caller !== undefined) run.caller ??= context.caller;
}

/** Whether the first run of the id began with this input. Release 0.3.0 forgets that input when a run continues as a new one. */
export function beganWith({ continued, firstInput, input }: Run, other: unknown): boolean {
  if (continued === undefined) return isSameInAnyOrder(input, other);
  return firstInput === undefined || firstInput === digestOfData(other);
}

/**
 * Replays the workflow's code up to the newest recorded step. The inputs of the steps are not checked yet. @throws WrongCode, or
 * an Error for code that misuses a step.
 */
export function replayOf({ code, run, context, host }: Handling): Replay {
  return replayed(code, context.id, run, host.journal, host.recall());
}

/**
 * Replays the run, gives it the event, and executes its code until it waits or ends.
 *
 * @param throws an error of the code makes the message fail, and not the run.
 * @param known the replay of the run, if the caller has it.
 * @throws WrongCode
 */
export function goOn(handling: Handling, event?: RunEvent, throws: boolean = false, known?: Replay): void {
  const { run, host } = handling;
  let replay: Replay;
  try {
    replay = known ?? replayOf(handling);
    checkInputs(replay, run);
    const failure = failureOf(replay.branches);
    if (failure !== undefined) throw failure.thrown;
  } catch (error) {
    rethrowAssertion(error);
    // The code once got through the recorded steps without an error. If it throws among them now, the code has changed.
    const hasSteps = host.journal.length > 0 || Object.keys(run.steps ?? {}).length > 0;
    if (error instanceof WrongCode || throws) throw error;
    if (hasSteps)
      throw new WrongCode(`the code throws before the newest step: ${textOf(error)}`, { cause: error });
    return fail(handling, error);
  }
  // The code fits again, so the timers that failed need not wait for the end of their back-off.
  if (host.hasFailedTimer(handling.context.now)) host.retryStuck(handling.context.now);
  goOnFrom(handling, replay, event, throws);
}

export function goOnFrom(
  handling: Handling,
  replay: Replay,
  event: RunEvent | undefined,
  throws: boolean,
): void {
  const { run, host } = handling;
  const { branches } = replay;
  let isUsedUp = false;
  try {
    if (event !== undefined) give(handling, replay, event);
    const next = takeSteps(handling, replay);
    const { outcome } = branches;
    const failure = failureOf(branches);
    keepWarnings(handling, replay);
    isUsedUp = replay.spared.length > 0;
    if (isUsedUp) throwFailureAhead(run, replay);
    stopSpared(handling, replay);
    // `resume` deletes `run.error`, so restore the reason of the cancellation from the replay.
    if (run.isCancelling) run.error ??= replay.reason;
    if (failure !== undefined) return giveUpOrThrow(handling, replay, failure, failure === outcome);
    if (next !== undefined) return continueAsNew(handling, next.input);
    // Do not end while a call that lost a race is still under way: the parent's clean-up may follow this end, and must not
    // overtake that call.
    if (outcome === 'cancelled' && run.lingering === undefined) return end(handling, 'cancelled');
    if (typeof outcome === 'object' && 'output' in outcome) return finish(handling, outcome.output);
  } catch (error) {
    rethrowAssertion(error);
    stopSpared(handling, replay);
    if (throws) throw error;
    return fail(handling, error);
  }
  watchCleanUp(handling, replay);
  archiveSteps(handling, replay);
  host.remember(isUsedUp ? undefined : replay);
}

function throwFailureAhead(run: Run, replay: Replay): void {
  const coming = failureAhead(replay);
  if (coming === undefined) return;
  replay.spared.length = 0;
  run.hasUnseenEnds = true;
  throw coming.thrown;
}

/**
 * Ends a run that is given up, if its code has thrown before the cancellation reached it. Otherwise it throws the code's error.
 *
 * @param isUnwound whether the error has left the workflow's `run`.
 */
function giveUpOrThrow(
  handling: Handling,
  { branches }: Replay,
  { thrown }: Failure,
  isUnwound: boolean,
): void {
  const { run } = handling;
  if (isUnwound && run.isGivenUp && branches.main?.cancellation === 'due') {
    run.error = storedReason(`${run.error} (the code has thrown: ${textOf(thrown)})`);
    return endWithoutCleanUp(handling);
  }
  if (isUnwound) run.isUnwound = true;
  throw thrown;
}

function keepWarnings({ run, host }: Handling, { warnings }: Replay): void {
  for (const [kind, text] of Object.entries(warnings)) {
    if (kind in (run.warnings ?? {})) continue;
    run.warnings = { ...run.warnings, [kind]: text };
    host.log(text);
  }
}

/**
 * The error of a branch, if it will fail the run without a further step. Nothing then needs the children to end, so they go on,
 * and `resume` finds them. This runs the code ahead of its records, so the replay cannot be used afterwards.
 */
function failureAhead({ branches, reached }: Replay): Failure | undefined {
  const { size } = reached;
  while (reached.size === size) {
    const stopped = [...branches.open.values()].filter(({ stoppedBy }) => stoppedBy === 'error');
    if (stopped.length === 0) return failureOf(branches);
    // One at a time, as their results would arrive: with two errors under way, the order decides which is caught.
    for (const step of stopped) {
      endStep(branches, step, undefined, branches.now);
      runReady(branches);
    }
  }
  return undefined;
}

function give(handling: Handling, replay: Replay, { place, end: ended, isEcho }: RunEvent): void {
  const step = replay.branches.open.get(place);
  if (!isCancel(place) && (step === undefined || (isEcho === true && step.stoppedBy === undefined))) return;
  const isChild = step?.wanted.step === 'child';
  const last = withCause(handling, ended);
  const isAbandoned =
    isChild && step.stoppedBy === 'error' && !last.isRepeatable && !(last.value as Result<unknown>).ok;
  giveEnd(replay, place, recordEnd(handling, place, isAbandoned ? { ...last, isAbandoned } : last));
}

/**
 * Marks the end of a step that has no result only because the run has stopped it. That is a call of an effect, or a child that
 * keeps running. An entity would handle a repeated call twice. A cancelled child may be removed, and a new one would reuse the
 * idempotency keys of effects that the old one has undone.
 */
export function withCause({ run, host }: Handling, ended: Recorded): Recorded {
  const result = ended.value as Result<unknown> | undefined;
  if (run.rules === undefined || result?.ok !== false || !result.isOutcomeUnknown) return ended;
  const isCutShort =
    host.isOfStoppedCall || [SHARED_CHILD, INDEPENDENT_CHILD].some((each) => isSameInAnyOrder(result, each));
  return isCutShort ? { ...ended, isRepeatable: true } : ended;
}

function continueAsNew(handling: Handling, input: unknown): void {
  const { run, host } = handling;
  checked(handling, input, 'the input of the new run');
  if (run.isCancelling) return end(handling, 'cancelled');
  if (isIndependent(run)) run.isIndependent = true;
  leaveSteps(handling);
  host.clearJournal();
  delete run.ends;
  delete run.journalBytes;
  delete run.accepted;
  if (run.continued === undefined) run.firstInput = digestOfData(run.input);
  run.continued = (run.continued ?? 0) + 1;
  // Setting a timer gives the new run a new serial number.
  goOnLater(handling, 0);
  start(handling, input, originOfNextRun(handling.key, run));
  run.serial = host.serial + 1;
}
