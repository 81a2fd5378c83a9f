/** An operator's commands to a run: cancel, terminate, resume, and accept a change of the code. Each has an effect, or says why not. */

import { refusedByRun } from '../entities/errors.js';
import { storedReason, textOf } from '../machine/error-text.js';
import { goOn, goOnFrom, replayOf, type RunEvent } from './advance.js';
import { rethrowAssertion } from './assertions.js';
import { failureOf, isCancellationAhead } from './branches.js';
import { end, endWithoutCleanUp } from './endings.js';
import { goOnAfterFailure } from './failed-children.js';
import { shownChange, type ChangedInput } from './mismatch.js';
import { RUN_IN_PREVIOUS } from './previous-code.js';
import { checkInputs, unacceptedInputs, type Replay } from './replay.js';
import { CANCEL, statusOf } from './run-state.js';
import { describeStep, digestOfFingerprint } from './step-identity.js';
import type { Handling } from './steps.js';

/** A command that ends a run, or continues a failed or stuck one. */
export type WorkflowControl =
  | { readonly cancel: string; readonly again?: boolean }
  | { readonly terminate: string }
  | { readonly resume: true }
  | { readonly accept: string };

/** The reply to `accept`. */
export interface Acceptance {
  readonly count: number;
  /** The first of the accepted steps, with their recorded and their new inputs. */
  readonly steps: readonly Readonly<Record<'place' | 'what' | 'was' | 'now', string>>[];
  /** Why the recorded steps still do not fit the deployed code. */
  readonly unfit?: string;
}

const STEPS_IN_REPLY = 20;
export const MAX_CANCELS: number = 100;
export const MAX_ACCEPTED: number = 1_000;
const FITS = 'every recorded step has the input that the deployed code gives it';
const IS_DONE = 'the run is done';
const IS_CANCELLED = 'the run is cancelled';

export function control(handling: Handling, message: WorkflowControl): void {
  const { run } = handling;
  const status = statusOf(run);
  if (status === undefined) return refuse(handling, 'there is no run with this id');
  if ('resume' in message) {
    if (status !== 'failed')
      return refuse(handling, `only a failed run can be resumed, and this one is ${status}`);
    revive(handling);
    // The deployed code may throw where the earlier code did not, so the steps beside that error are not stopped yet.
    if (run.rules !== undefined) run.hasUnseenEnds = true;
    delete run.error;
    return goOnAfterFailure(handling);
  }
  if (status === 'done') return refuse(handling, IS_DONE);
  if (status === 'cancelled') return 'accept' in message ? refuse(handling, IS_CANCELLED) : undefined;
  if ('accept' in message) return accept(handling, String(message.accept));
  const reason = storedReason(String('cancel' in message ? message.cancel : message.terminate));
  if ('terminate' in message) {
    run.isTerminated = true;
    return endAtOnce(handling, reason);
  }
  if (status === 'failed') return cancelFailed(handling, reason);
  if (!run.isCancelling) return goOn(handling, cancellation(handling, reason));
  return message.again === true ? cancelAgain(handling, reason) : explainCancelling(handling);
}

/**
 * Refuses a command with an error, if its sender gets the answer. A command that an entity sent with `send` is dropped instead,
 * because it would be retried for ever.
 */
export function refuse({ host }: Handling, reason: string): void {
  if (host.isAnswered) throw new Error(refusedByRun(reason));
}

function revive({ run }: Handling): void {
  run.status = 'running';
  delete run.endedAt;
  delete run.isUnwound;
}

function endAtOnce(handling: Handling, reason: string): void {
  handling.run.error = reason;
  end(handling, 'cancelled');
}

function giveUp(handling: Handling, reason: string): void {
  handling.run.error = reason;
  endWithoutCleanUp(handling);
}

function cancellation({ run }: Handling, reason: string): RunEvent {
  const place = run.isCancelling ? `${CANCEL}.${(run.cancels = (run.cancels ?? 1) + 1)}` : CANCEL;
  run.isCancelling = true;
  run.error = reason;
  return { place, end: { what: CANCEL, value: reason } };
}

/**
 * Handles a second `cancel` without `again`: changes nothing, and warns where the run stands. A clean-up cannot be distinguished from
 * code that has swallowed the cancellation, so only `again` interrupts it.
 */
function explainCancelling(handling: Handling): void {
  if (!handling.host.isAnswered) return;
  let replay: Replay;
  try {
    replay = replayOf(handling);
  } catch (error) {
    rethrowAssertion(error);
    return handling.host.warn(storedReason(`the run was cancelled before, and is stuck: ${textOf(error)}`));
  }
  handling.host.remember(replay);
  if (replay.branches.outcome === 'cancelled') return handling.host.warn(waitForLoser(handling));
  const steps = [...replay.branches.open.values()];
  // Choose the step to name in the warning. If the cancellation has not reached this run's code yet, look for a cancelled child
  // run, whose code may have caught it. After an `again`, the code may be in the clean-up of the first cancellation.
  const isAhead = isCancellationAhead(replay.branches);
  const child = steps.find(({ wanted, stoppedBy }) => wanted.step === 'child' && stoppedBy !== undefined);
  const step = isAhead ? (child ?? (handling.run.cancels === undefined ? undefined : steps[0])) : steps[0];
  if (step === undefined) return;
  handling.host.warn(
    `the run was cancelled before, and is now at step ${step.place}, "${describeStep(step.wanted).slice(0, 100).toWellFormed()}". ` +
      'If that is its clean-up, wait. If its code has caught the cancellation, cancel it with `again` (--again)',
  );
}

function waitForLoser(handling: Handling): string {
  return (
    `the run was cancelled before, and its code has ended. It waits for step ${handling.run.lingering?.[0]}, which has lost a race. ` +
    'If that is a child, cancel the child. `terminate` does not wait'
  );
}

function cancelAgain(handling: Handling, reason: string): void {
  const { run } = handling;
  if ((run.cancels ?? 1) >= MAX_CANCELS)
    return refuse(handling, `the run was cancelled ${MAX_CANCELS} times, and goes on: terminate it`);
  if (run.lingering !== undefined && replayOf(handling).branches.outcome === 'cancelled')
    return refuse(handling, waitForLoser(handling));
  goOn(handling, cancellation(handling, reason));
}

/**
 * Cancels a failed run. The cancellation is thrown at the point that the deployed code reaches in a replay. So those `finally`
 * blocks run that the failure has not passed through. If it has passed them all, the run ends with a warning.
 */
function cancelFailed(handling: Handling, reason: string): void {
  const { run, host } = handling;
  const cannot = (why: string): void => refuse(handling, `${why}. \`terminate\` ends it without a clean-up`);
  const hasBegun = host.journal.length > 0 || Object.keys(run.steps ?? {}).length > 0;
  if (!hasBegun) return endAtOnce(handling, reason);
  let replay: Replay;
  try {
    replay = replayOf(handling);
    checkInputs(replay, run);
  } catch (error) {
    rethrowAssertion(error);
    if (!run.isUnwound || run.isCancelling) return cannot(`its clean-up cannot run: ${textOf(error)}`);
    giveUp(handling, reason);
    return host.warn(
      'the deployed code does not fit the run, so none ran. The error had passed its `finally` blocks',
    );
  }
  const { outcome, broken, main } = replay.branches;
  const failure = failureOf(replay.branches);
  if (failure !== undefined && run.isCancelling && (main?.cancellation === 'thrown' || broken.length > 0))
    return cannot(
      `it has failed after its cancellation, and its code still throws: ${textOf(failure.thrown)}`,
    );
  if (typeof outcome === 'object' && 'output' in outcome && !run.isUnwound && mayHaveBroken(replay))
    return cannot('the deployed code takes it to its end, so nothing is left to cancel: resume it');
  if (typeof outcome === 'object') return giveUp(handling, reason);
  revive(handling);
  run.isGivenUp = true;
  run.error = reason;
  goOnFrom(handling, replay, run.isCancelling ? undefined : cancellation(handling, reason), host.isAnswered);
}

/**
 * Whether the run has branches and follows the rules of release 0.3.0. An error may then have stopped within a branch, without
 * passing through the owner's `finally` blocks.
 */
function mayHaveBroken({ branches, reached }: Replay): boolean {
  return branches.keepsErrorsInBranches && [...reached].some((place) => place.includes('.'));
}

/**
 * Handles `accept`: lets recorded steps match although the deployed code gives them other inputs. Only the present new inputs are
 * accepted, and no later ones.
 *
 * @param which the place of a step, such as `1.0`, or the first words of the names of steps.
 */
function accept(handling: Handling, which: string): void {
  const { run, host } = handling;
  let replay: Replay;
  try {
    replay = replayOf(handling);
  } catch (error) {
    rethrowAssertion(error);
    return refuse(handling, `only another input can be accepted, but ${textOf(error)}`);
  }
  const changed = unacceptedInputs(replay, run);
  const chosen = changed.filter(({ place, what }) => place === which || `${what} `.startsWith(`${which} `));
  if (chosen.length === 0) return refuse(handling, nothingToAccept(which, changed));
  const digests = chosen.map(({ place, now }): [string, string] => [place, digestOfFingerprint(now)]);
  const accepted = { ...run.accepted, ...Object.fromEntries(digests) };
  if (Object.keys(accepted).length > MAX_ACCEPTED)
    return refuse(handling, `a run accepts at most ${MAX_ACCEPTED} steps: keep the old ${RUN_IN_PREVIOUS}`);
  run.accepted = accepted;
  // Cache the replay only for a running run. A failed run records results without executing its code, so the cache would get out
  // of date.
  if (statusOf(run) === 'running') host.remember(replay);
  const reply: Acceptance = { count: chosen.length, steps: chosen.slice(0, STEPS_IN_REPLY).map(shownChange) };
  try {
    checkInputs(replay, run);
  } catch (error) {
    const unfit = storedReason(textOf(error));
    handling.context.reply({ ...reply, unfit });
    return host.warn(unfit);
  }
  handling.context.reply(reply);
  host.retryStuck(handling.context.now);
}

function nothingToAccept(which: string, [first]: readonly ChangedInput[]): string {
  if (first === undefined) return FITS;
  const asked = JSON.stringify(which.slice(0, 100));
  return `no step ${asked} has another input. The first that has one is step ${first.place}, "${first.what}"`;
}

/** Whether `accept` was refused as unnecessary: the run's recorded steps match the current code, or the run has ended. */
export function needsNoAcceptance(error: string): boolean {
  return [FITS, IS_DONE, IS_CANCELLED].some((reason) => error.endsWith(refusedByRun(reason)));
}
