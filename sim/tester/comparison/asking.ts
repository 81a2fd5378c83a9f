/**
 * An experiment is a generator that yields each trial that it needs, and the caller passes the outcome back. So the same code serves
 * the first screening, where many trials share one run, and the confirmation, where each trial has a fresh run.
 */

import type { Call, Trial } from '../../scenario/comparison.js';
import type { Outcome } from './outcome.js';

/**
 * A request for the outcome of a trial. Equal questions must get the same outcome. A `round` above 0 asks for a repeat in which
 * the service draws other random values.
 */
export interface Question {
  readonly trial: Trial;
  readonly round: number;
}

export type Asking<Result> = Generator<Question, Result, Outcome>;

/** How often the serial trials are repeated when a trial differs from them. The repeats reveal values that vary by chance. */
export const REPEATS = 2;

/** What all trials of an experiment share. */
export type Setting = Pick<Trial, 'start' | 'reads' | 'periodMs'>;

export function* ask(trial: Trial, round = 0): Asking<Outcome> {
  return yield { trial, round };
}

/** Passes the questions on, and shows each outcome to `stops`. If that returns true, the work ends without a result. */
export function* watched<Result>(
  work: Asking<Result>,
  stops: (outcome: Outcome) => boolean,
): Asking<Result | undefined> {
  let next = work.next();
  while (next.done !== true) {
    const outcome = yield next.value;
    if (stops(outcome)) return undefined;
    next = work.next(outcome);
  }
  return next.value;
}

/** Its fields have a fixed order, because outcomes are remembered by the JSON of their trials. */
export function trialOf(
  type: Trial['type'],
  { start, reads, periodMs }: Setting,
  calls: readonly Call[],
): Trial {
  return { type, start, ...(reads && { reads }), ...(periodMs !== undefined && { periodMs }), calls };
}
