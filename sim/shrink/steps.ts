/**
 * The building blocks of shrinking passes.
 *
 * A pass is a generator: it yields candidates, and gets back whether each still fails in the same way. So the same pass serves a
 * driver that runs the candidates one after another, and a caller that only wants the first candidates.
 */

import type { Scenario } from '../scenario/scenario.js';
import type { Failure } from '../world/state.js';

/** A failure, and the cost of the run that showed it. */
export interface Found extends Failure {
  /** The number of events of the run; absent if they were not counted. */
  readonly events?: number;
}

export interface Candidate<Settings> {
  readonly scenario: Scenario<Settings>;
  /** A description of the change, such as `fewer faults`. */
  readonly what: string;
}

/** A generator of candidates. Each `yield` returns whether the candidate was accepted. */
export type Steps<Settings, Result = void> = Generator<Candidate<Settings>, Result, boolean>;

/** The state on which a pass works: the smallest scenario so far. Every accepted candidate replaces it. */
export interface Hand<Settings> {
  best: Scenario<Settings>;
  /** How `best` fails; undefined if it was not run. */
  failure: Found | undefined;
}

/** One kind of change, which is repeated until no candidate is accepted. */
export interface Pass<Settings> {
  readonly name: string;
  /** A candidate is kept also if its run has more events. */
  readonly mayAddEvents?: true;
  steps(hand: Hand<Settings>): Steps<Settings>;
}

/** Tries one candidate scenario, and returns whether it was accepted. If so, it becomes `hand.best`. */
export function* attempt<S>(hand: Hand<S>, scenario: Scenario<S>, what: string): Steps<S, boolean> {
  const taken = yield { scenario, what };
  if (taken) hand.best = scenario;
  return taken;
}

/**
 * Removes as many items as possible: all, then halves, quarters, and so on down to single ones. This is delta debugging (Zeller
 * and Hildebrandt, 2002) with only the complements, because most items here are noise.
 *
 * @param build returns the best scenario so far, with only these items.
 */
export function* fewer<S, T>(
  hand: Hand<S>,
  items: readonly T[],
  build: (kept: readonly T[]) => Scenario<S>,
  what: string,
): Steps<S, readonly T[]> {
  let kept = items;
  for (let size = items.length; size >= 1; size = size === 1 ? 0 : (size + 1) >>> 1) {
    size = Math.min(size, Math.max(1, kept.length));
    for (let at = 0; at < kept.length;) {
      const rest = [...kept.slice(0, at), ...kept.slice(at + size)];
      if (yield* attempt(hand, build(rest), what)) kept = rest;
      else at += size;
    }
  }
  return kept;
}

/**
 * Lowers a number as far as possible. It tries the minimum first, and then bisects until the interval is an eighth of the
 * remaining value.
 *
 * @param build returns the best scenario so far, with this value in it.
 */
export function* lower<S>(
  hand: Hand<S>,
  { from, least }: { readonly from: number; readonly least: number },
  build: (value: number) => Scenario<S>,
  what: string,
): Steps<S> {
  if (from <= least) return;
  if (yield* attempt(hand, build(least), what)) return;
  let refused = least;
  let taken = from;
  while (taken - refused > Math.max(1, (taken - least) >>> 3)) {
    const middle = Math.floor((refused + taken) / 2);
    if (yield* attempt(hand, build(middle), what)) taken = middle;
    else refused = middle;
  }
}
