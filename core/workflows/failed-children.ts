/**
 * A resumed run asks its failed children again, because an operator may have resumed them too. That is possible only for a
 * failure on which the run has not acted: no step follows it in the code, and the recorded steps fit without it.
 *
 * The recorded failures stay, because rows of the journal never change. `Run.askedAgain` tells a replay to pass over them.
 */

import { goOn, replayOf } from './advance.js';
import { rethrowAssertion } from './assertions.js';
import type { Branch } from './branches.js';
import { checkInputs, replayed, type Replay } from './replay.js';
import { goOnLater, type Handling } from './steps.js';

/** A longer journal may not be replayed a second time within the time limit of a handler. */
export const LONG_JOURNAL_ROWS: number = 32;

/** Lets a failed run go on. @throws what the code throws, and WrongCode. */
export function goOnAfterFailure(handling: Handling): void {
  const { run, host } = handling;
  const replay = replayOf(handling);
  const failed = run.isCancelling ? [] : [...replay.failedChildren];
  const last = failed.filter(([place, { branch }]) => isLastStep(place, branch));
  if (last.length === 0) return goOn(handling, undefined, true, replay);
  const orders = last.map(([place, { order }]): [string, number] => [place, order]);
  const askedAgain = { ...run.askedAgain, ...Object.fromEntries(orders) };
  const mustFit = last.every(
    ([, { reached, branch }]) => reached === replay.reached.size && !isInRace(branch),
  );
  if (mustFit && host.journal.length > LONG_JOURNAL_ROWS) {
    checkInputs(replay, run);
    run.askedAgain = askedAgain;
    // The leader replays the journal in parts before the next message.
    host.remember(undefined);
    return goOnLater(handling, 0);
  }
  const waiting = replayWith(handling, askedAgain);
  if (waiting !== undefined) run.askedAgain = askedAgain;
  goOn(handling, undefined, true, waiting ?? replay);
}

/** Undefined if the recorded steps do not fit: a failure has won a race, or has led to a step of another branch. */
function replayWith(
  { code, run, context, host }: Handling,
  askedAgain: Record<string, number>,
): Replay | undefined {
  try {
    const replay = replayed(code, context.id, { ...run, askedAgain }, host.journal, undefined);
    checkInputs(replay, run);
    return replay;
  } catch (error) {
    rethrowAssertion(error);
    return undefined;
  }
}

function isInRace({ group }: Branch): boolean {
  return group !== undefined && (group.kind === 'race' || isInRace(group.owner));
}

/** Whether the code has reached no later step in this branch, or in a branch around it. */
function isLastStep(place: string, { prefix, steps, group }: Branch): boolean {
  const isLast = `${place}.`.startsWith(`${prefix}${steps - 1}.`);
  return isLast && (group === undefined || isLastStep(place, group.owner));
}
