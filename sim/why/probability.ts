/**
 * When a failure became likely. The run is repeated up to a moment and continued with other random choices and the same requests, many times. The share of
 * continuations that break the same property is the probability of the failure at that moment. Where it jumps, its cause happened.
 */

import type { Scenario } from '../scenario/scenario.js';
import { runSystem } from '../system/run.js';
import type { System } from '../system/system.js';
import type { Branch } from '../world/branch.js';
import { drawBelow, streamOf } from '../world/chance.js';
import type { Failure } from '../world/state.js';
import { faultTimes } from './fault-times.js';

export interface ProbabilityOptions {
  /** The number of continuations from each moment. Default 30. */
  readonly runs?: number;
  /** The run is first divided into this many parts, and the probability is measured at their boundaries. Default 6. */
  readonly points?: number;
  readonly onPoint?: (point: ProbabilityPoint) => void;
}

export interface ProbabilityPoint {
  /** The moment at which the continuations branch off. Everything before it is as in the failing run. */
  readonly atUs: number;
  readonly failed: number;
}

export interface FailureProbability {
  readonly failure: Failure;
  readonly runs: number;
  /** In the order of time. */
  readonly points: readonly ProbabilityPoint[];
  /** The two adjacent points with the largest rise; undefined if no rise is statistically significant. */
  readonly jump: readonly [ProbabilityPoint, ProbabilityPoint] | undefined;
}

const MIN_JUMP = 0.2;
const MAX_BISECTIONS = 24;

/** Undefined when the scenario does not fail. The same arguments give the same result. */
export function failureProbability<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
  options: ProbabilityOptions = {},
): FailureProbability | undefined {
  const search = searchProbability(system, scenario, options);
  for (;;) {
    const step = search.next();
    if (step.done === true) return step.value;
  }
}

/** As `failureProbability`, but yields before each continuation, for a caller that has other work too. */
export function* searchProbability<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
  { runs = 30, points: parts = 6, onPoint }: ProbabilityOptions,
): Generator<void, FailureProbability | undefined> {
  const injectedUs = faultTimes(system, scenario);
  const times = new Set([0, ...injectedUs]);
  const { failure } = runSystem(system, scenario, {
    observer(nowUs) {
      const note = (): void => void times.add(nowUs());
      return { started: note, stepped: note, synced: note, crashed: note };
    },
  });
  if (failure === undefined) return undefined;
  const moments = [
    ...[...times].filter((atUs) => atUs <= failure.atUs).sort((a, b) => a - b),
    failure.atUs + 1,
  ];
  const measured = new Map<number, ProbabilityPoint>();
  const pointAt = (place: number): ProbabilityPoint => measured.get(place) as ProbabilityPoint;
  const measure = function* (place: number): Generator<void, void> {
    if (measured.has(place)) return;
    const atUs = moments[place] as number;
    let failed = 0;
    for (let number = 1; number <= runs; number += 1) {
      yield;
      const branch = { atUs, number };
      if (
        runSystem(system, withOtherFaults(scenario, injectedUs, branch), { branch }).failure?.property ===
        failure.property
      )
        failed += 1;
    }
    const point = { atUs, failed };
    measured.set(place, point);
    onPoint?.(point);
  };
  const places = (): readonly number[] => [...measured.keys()].sort((a, b) => a - b);
  const rise = ([from, to]: readonly [number, number]): number => pointAt(to).failed - pointAt(from).failed;
  const steepest = (): readonly [number, number] | undefined =>
    places()
      .map((place, i, all) => [all[i - 1] ?? place, place] as const)
      .filter((pair) => rise(pair) >= MIN_JUMP * runs)
      .sort((a, b) => rise(b) - rise(a))[0];

  for (let part = 0; part <= parts; part += 1)
    yield* measure(Math.round((part * (moments.length - 1)) / parts));
  let pair = steepest();
  for (let left = MAX_BISECTIONS; left > 0 && pair !== undefined && pair[1] - pair[0] > 1; left -= 1) {
    yield* measure((pair[0] + pair[1]) >>> 1);
    pair = steepest();
  }
  return { failure, runs, points: places().map(pointAt), jump: pair && [pointAt(pair[0]), pointAt(pair[1])] };
}

/**
 * Varies the faults for one continuation of a run. Faults count as random choices too, so each one that has not begun at the
 * branch is kept with probability one half. Upgrades are planned, and always stay.
 */
function withOtherFaults<Settings>(
  scenario: Scenario<Settings>,
  injectedUs: readonly number[],
  { atUs, number }: Branch,
): Scenario<Settings> {
  const stream = streamOf(scenario.seed, 'branch', number);
  const faults = scenario.faults.filter(
    ({ type }, place) =>
      (injectedUs[place] as number) < atUs || type === 'Upgrade' || drawBelow(stream, 2, place) === 0,
  );
  return { ...scenario, faults };
}
