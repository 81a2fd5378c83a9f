/** Decides when a user who waits for shrinking gets the story of the smallest run so far. */

import { performance } from 'node:perf_hooks';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import type { Size } from '../../../sim/shrink/size.js';

/** A run of this size has a story that one can read. */
const READABLE_EVENTS = 200;
/** A quick search needs no early story. After a long wait, a long story is better than none. */
const WAIT_MS = { readable: 3_000, any: 30_000 };
/** Each try costs a recorded run. */
const MAX_TRIES = 3;

/**
 * Returns the shrinker's `onBest`.
 *
 * @param tell returns false if the scenario does not fail in a whole run. A smaller one is then tried.
 */
export function createEarlyStory(
  tell: (scenario: Scenario) => boolean,
  nowMs: () => number = () => performance.now(),
): (size: Size, best: () => Scenario) => void {
  const startedAt = nowMs();
  let triesLeft = MAX_TRIES;
  let triedEvents = Infinity;
  return ({ events = Infinity }, best) => {
    if (triesLeft === 0 || events >= triedEvents) return;
    if (nowMs() - startedAt < (events <= READABLE_EVENTS ? WAIT_MS.readable : WAIT_MS.any)) return;
    triedEvents = events;
    triesLeft = tell(best()) ? 0 : triesLeft - 1;
  };
}
