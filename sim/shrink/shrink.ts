/**
 * Shrinks a failing scenario to a small one that breaks the same property. The only exception is that a stall may become a wrong
 * answer.
 *
 * The passes are repeated until a whole round removes nothing. Then the network's randomness is replaced by explicit decisions,
 * and the rounds begin anew. Draws are keyed (`world/chance.ts`), so a removal leaves the rest of the run as it was, which is why
 * plain delta debugging works well here. Shrinking is deterministic: the same scenario always shrinks the same way.
 */

import type { Scenario } from '../scenario/scenario.js';
import { fewerNodes, fewerOperations, firstOperations, smallerSettings } from './cluster.js';
import { neutralConditions } from './conditions.js';
import { fewerDecisions, nameFates, type Fates } from './decisions.js';
import { fewerFaults, fewerKindsOfFault, simplerFaults } from './faults.js';
import { fewerArrivals } from './arrivals.js';
import { onlyLasting } from './lasting.js';
import { firstPart, lastPart, lessUnderOtherSeeds, shortStorms, type Drawn } from './parts.js';
import { lastOperations, planFinalRequests, planOperations, type OperationsOf } from './plan.js';
import { earlierSeeds, otherSeeds } from './seeds.js';
import { sizeOf, type Size } from './size.js';
import { fewerTimers, isShort, listedStorm, shortStorm, smallerStorm } from './small-storms.js';
import { isStall } from '../system/stall.js';
import type { Found, Hand, Pass } from './steps.js';
import { cutEnd, pullTogether } from './times.js';

/** Runs a candidate scenario, and returns its failure; undefined if it does not fail. */
export type Fails<S> = (candidate: Scenario<S>) => Found | undefined;

/** The options of `shrinkRun`. */
export interface ShrinkOptions<S> {
  /** The maximum number of candidates that are run. */
  readonly maxRuns?: number;
  /**
   * For `shrinkRun`: the maximum number of events in all candidates together. A default budget applies if none of the three
   * limits is given.
   */
  readonly maxWork?: number;
  /** Called before every run. Use it for a time limit. */
  readonly shouldStop?: () => boolean;
  /** Called after every run. */
  readonly onProgress?: (progress: ShrinkProgress) => void;
  /** Called after every run. `best` builds the smallest failing scenario so far, which no whole run has confirmed yet. */
  readonly onBest?: (size: Size, best: () => Scenario) => void;
  /** Returns variants with smaller system-specific settings, the most promising first. */
  readonly smaller?: (scenario: Scenario<S>) => Iterable<Scenario<S>>;
  /** See `System.smallStorms`. */
  readonly smallStorms?: (scenario: Scenario<S>) => Iterable<Scenario<S>>;
  /** Returns for every message of a run whether and when it arrives. Without this option, the shrunk scenario's network stays random. */
  readonly fates?: Fates<S>;
  /** The numbers of nodes that the system is made for; any when absent. */
  readonly sizes?: readonly number[];
  /** A candidate for which this is false is not run. */
  readonly allows?: (candidate: Scenario<S>) => boolean;
  /**
   * The system's reaction time. If both this and `operationsOf` are given, the clients' random operations are replaced by an
   * explicit list, and the run is cut down to its last part.
   */
  readonly paceMs?: number;
  readonly operationsOf?: OperationsOf<S>;
  /**
   * The scenario as it was first drawn from its seed. If the failing run stays long, the failure is searched for again in short
   * parts of this scenario.
   */
  readonly drawn?: Drawn<S>;
}

/** The progress of shrinking. */
export interface ShrinkProgress {
  readonly runs: number;
  /** The name of the current pass. */
  readonly pass: string;
  readonly size: Size;
}

/** One change that was kept. */
export interface ShrinkStep {
  /** The number of runs up to this change. */
  readonly run: number;
  readonly what: string;
  readonly size: Size;
}

/** The smallest failing scenario that `shrinkRun` has found. */
export interface Shrunk<S> {
  readonly scenario: Scenario<S>;
  readonly failure: Found;
  /** The size of the scenario before shrinking. `size` is its size afterwards. */
  readonly before: Size;
  readonly size: Size;
  readonly runs: number;
  readonly steps: readonly ShrinkStep[];
  /** Whether the budget ran out before the search had finished. */
  readonly unfinished: boolean;
}

/** With no more faults than this, a new search in short runs is not worth its cost. */
const FEW_FAULTS = 3;

/** The operations that a strategy of shrinking can use. */
interface Search<S> {
  readonly hand: Hand<S> & { readonly failure: Found };
  /** Runs a pass, and returns whether any of its candidates was accepted. */
  readonly take: (pass: Pass<S>) => boolean;
  /** Repeats the passes until no more candidates are accepted. */
  readonly settle: (passes: readonly Pass<S>[]) => void;
}

/**
 * Makes a failing scenario small.
 *
 * @param first the scenario's failure.
 * @param fails must be a function of the candidate alone.
 * @param strategy may return the size before shrinking, if it knows it more exactly.
 */
export function shrinkBy<S>(
  scenario: Scenario<S>,
  first: Found,
  fails: Fails<S>,
  options: ShrinkOptions<S>,
  strategy: (search: Search<S>, options: ShrinkOptions<S>) => Size | void = allPasses,
): Shrunk<S> {
  const { maxRuns = 5_000, onProgress, onBest } = options;
  const hand: Hand<S> & { failure: Found } = { best: scenario, failure: first };
  const refused = new Set<string>();
  const steps: ShrinkStep[] = [];
  const isAllowed = options.allows?.(scenario) !== false;
  let runs = 1;
  const hasBudget = (): boolean => runs < maxRuns && options.shouldStop?.() !== true;

  // For entities (the systems with `smallStorms`), reject a candidate whose run has more events. With one message less, timers
  // may take many more steps to reach the same failure.
  const isLonger = ({ events = 0 }: Found): boolean =>
    options.smallStorms !== undefined && events > (hand.failure.events ?? Infinity);

  const take = (pass: Pass<S>): boolean => {
    let taken = 0;
    const tries = pass.steps(hand);
    for (let next = tries.next(); next.done !== true && hasBudget();) {
      const { scenario: candidate, what } = next.value;
      const text = JSON.stringify(candidate);
      const isNew =
        !refused.has(text) &&
        text !== JSON.stringify(hand.best) &&
        (!isAllowed || options.allows?.(candidate) !== false);
      const found = isNew ? fails(candidate) : undefined;
      const isTaken =
        found !== undefined &&
        isSameFailure(hand.failure, found) &&
        (pass.mayAddEvents === true || !isLonger(found));
      if (isNew) runs += 1;
      if (isTaken) {
        hand.failure = found;
        taken += 1;
        steps.push({ run: runs, what, size: sizeOf(candidate, found) });
      } else refused.add(text);
      const best = isTaken ? candidate : hand.best;
      const size = sizeOf(best, hand.failure);
      onBest?.(size, () => best);
      onProgress?.({ runs, pass: pass.name, size });
      next = tries.next(isTaken);
    }
    return taken > 0;
  };
  const settle = (passes: readonly Pass<S>[]): void => {
    for (let goOn = true; goOn && hasBudget();) {
      // Every pass runs in each round, whatever the others have achieved.
      goOn = passes.map(take).includes(true);
    }
  };

  const before = strategy({ hand, take, settle }, options) ?? sizeOf(scenario, first);
  return {
    scenario: hand.best,
    failure: hand.failure,
    before,
    size: sizeOf(hand.best, hand.failure),
    runs,
    steps,
    unfinished: !hasBudget(),
  };
}

function allPasses<S>({ hand, take, settle }: Search<S>, options: ShrinkOptions<S>): Size {
  const { paceMs, operationsOf, sizes, fates } = options;
  const { best: scenario, failure: first } = hand;
  let before = sizeOf(scenario, first);
  if (scenario.workload.arrivals !== undefined) take(fewerArrivals());
  if (
    first.lasting !== undefined &&
    take(onlyLasting()) &&
    hand.best.workload.operations?.length === 0 &&
    isStall(first)
  ) {
    // Each run has the whole condition, so the passes that try many seeds or decisions would cost much and remove little.
    // The settings stay, because the laws may need a feature that smaller ones lack.
    settle([fewerNodes(sizes), neutralConditions(), cutEnd()]);
    return before;
  }
  if (paceMs !== undefined && operationsOf !== undefined && scenario.draws !== undefined) {
    // A replicated state machine offers a scenario that it has shrunk itself, or else a storm on one node.
    const storms = (): Iterable<Scenario<S>> => options.smallStorms?.(scenario) ?? [];
    if (take(listedStorm(storms()))) return before;
    const isReplaced = take(smallerStorm(storms()));
    const hasClients = scenario.workload.clients > 0;
    if (hasClients) take(planOperations(operationsOf));
    if (!isReplaced) before = sizeOf(hand.best, first);
    // Runs of programs are expensive. So they are shortened and their faults are removed before any new search.
    const ofPrograms = hasClients ? undefined : options.smaller;
    if (ofPrograms !== undefined)
      for (const pass of [
        cutEnd<S>(paceMs),
        lastPart<S>(paceMs),
        fewerFaults<S>(),
        smallerSettings(ofPrograms),
      ])
        take(pass);
    if (ofPrograms === undefined || hand.best.faults.length > FEW_FAULTS) {
      for (const pass of [
        fewerKindsOfFault<S>(),
        firstPart<S>(paceMs),
        cutEnd<S>(paceMs),
        lastPart<S>(paceMs),
      ])
        take(pass);
      if (options.drawn !== undefined && take(shortStorms(options.drawn, paceMs)))
        for (const pass of [planOperations(operationsOf), fewerKindsOfFault<S>(), firstPart<S>(paceMs)])
          take(pass);
    }
    // Keep the clients' final requests while the run is shortened, because they detect the failure under any seed.
    do settle(coarsePasses(options));
    while (take(lastPart(paceMs)));
    take(planFinalRequests(operationsOf));
    do settle(passesOf(options));
    while (take(lessUnderOtherSeeds(sizes)));
  } else {
    const { smallStorms } = options;
    // Systems of entities offer `smallStorms`, and those are tried first, because most of their bugs need few messages and no
    // fault.
    if (smallStorms === undefined) for (const pass of [cutEnd<S>(), earlierSeeds<S>()]) take(pass);
    else {
      take(shortStorm(smallStorms(scenario)));
      if (!isShort(hand) && operationsOf !== undefined) take(lastOperations(operationsOf));
      for (const pass of [
        smallerStorm(smallStorms(scenario)),
        firstOperations<S>(),
        fewerFaults<S>(),
        fewerOperations<S>(),
      ])
        take(pass);
      if (operationsOf !== undefined) take(fewerTimers(operationsOf));
    }
    // Try other seeds before `simplerFaults` replaces the target "the leader" by a fixed node, which would not lead under another
    // seed.
    do settle(coarsePasses(options));
    while (take(otherSeeds(sizes)));
    do settle(passesOf(options));
    while (take(otherSeeds(sizes)));
  }
  if (fates !== undefined) {
    take(nameFates(fates));
    if (hand.best.network.decisions !== undefined) settle([fewerDecisions(), ...passesOf(options)]);
  }
  take(cutEnd(0));
  return before;
}

/**
 * Whether a candidate's failure counts as the one that is being shrunk: it has the same property and location. A stall may also
 * be replaced by a wrong answer, because replicas that never converge often give one in a smaller run, and it shows the cause
 * sooner.
 */
export function isSameFailure(first: Found, later: Found): boolean {
  if (later.property === first.property) return later.place === first.place;
  return isStall(first) && later.answer !== undefined;
}

/** The passes of a round, the cheapest and most promising first. */
export function passesOf<S>(options: Pick<ShrinkOptions<S>, 'smaller' | 'sizes'> = {}): readonly Pass<S>[] {
  return [...coarsePasses(options), simplerFaults(), pullTogether()];
}

function coarsePasses<S>({
  smaller,
  sizes,
}: Pick<ShrinkOptions<S>, 'smaller' | 'sizes'>): readonly Pass<S>[] {
  return [
    cutEnd(),
    fewerFaults(),
    neutralConditions(),
    fewerOperations(),
    cutEnd(),
    fewerNodes(sizes),
    ...(smaller === undefined ? [] : [smallerSettings(smaller)]),
  ];
}
