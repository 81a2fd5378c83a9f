/** The passes that shorten a run: they cut off the end, remove idle time, and speed up the clients. */

import type { Fault } from '../scenario/fault.js';
import type { Scenario } from '../scenario/scenario.js';
import { isStall } from '../system/stall.js';
import { attempt, lower, type Pass } from './steps.js';

/** The time that a run keeps after its failure, so that a candidate may fail a little later. */
const SLACK_MS = 1_000;

/**
 * Ends the fault phase soon after the failure. The time limit for recovery stays as it is: with less, correct code would fail
 * too, and the scenario could not show that the bug is fixed.
 */
export function cutEnd<S>(slackMs = SLACK_MS): Pass<S> {
  return {
    name: 'an earlier end',
    *steps(hand) {
      const { best, failure } = hand;
      const what = 'an earlier end';
      if (failure !== undefined && !isStall(failure)) {
        const endMs = Math.ceil(failure.atUs / 1_000) + 1 + slackMs;
        if (endMs < Math.max(best.calm.atMs, best.minimumMs)) {
          yield* attempt(hand, endAt(best, endMs), what);
        }
        // A check at the end of the run can fail as soon as the clients are done, so try to drop the run's minimum length.
        const { calm } = hand.best;
        if (failure.atUs >= calm.atMs * 1_000 || hand.best.minimumMs * 1_000 <= failure.atUs) {
          if (hand.best.minimumMs > 0) yield* attempt(hand, { ...hand.best, minimumMs: 0 }, what);
        }
      } else if (failure === undefined) {
        const shorter = (minimumMs: number): Scenario<S> => ({ ...hand.best, minimumMs });
        yield* lower(hand, { from: best.minimumMs, least: 0 }, shorter, what);
      }
      // If the failure shows only after the faults, or final requests can reveal an earlier fault's damage, try ever shorter
      // fault phases.
      const isAfterCalm =
        failure === undefined ||
        failure.atUs >= hand.best.calm.atMs * 1_000 ||
        hand.best.workload.finalRequests !== undefined;
      if (isAfterCalm) {
        yield* lower(hand, { from: hand.best.calm.atMs, least: 1 }, (atMs) => endAt(hand.best, atMs), what);
      }
    },
  };
}

/** Ends the fault phase at `atMs`, and drops later faults. */
export function endAt<S>(scenario: Scenario<S>, atMs: number): Scenario<S> {
  const calmMs = Math.min(atMs, scenario.calm.atMs);
  const faults = scenario.faults
    .filter((fault) => fault.atMs < calmMs)
    .map((fault) => ('untilMs' in fault ? { ...fault, untilMs: Math.min(fault.untilMs, calmMs) } : fault));
  const { workload } = scenario;
  // Operations of the fault-free phase stay, because they may be the ones that show the damage.
  const inCalm = (atUs: number): boolean => atUs >= scenario.calm.atMs * 1_000;
  const operations = workload.operations?.flatMap((one) => {
    if (inCalm(one.atUs)) return [{ ...one, atUs: one.atUs - (scenario.calm.atMs - calmMs) * 1_000 }];
    return one.atUs < calmMs * 1_000 ? [one] : [];
  });
  return {
    ...scenario,
    faults,
    ...(operations && { workload: { ...workload, operations } }),
    calm: { ...scenario.calm, atMs: calmMs },
    minimumMs: Math.min(scenario.minimumMs, atMs),
  };
}

/** Shortens idle periods, by moving everything after them to an earlier time. */
export function pullTogether<S>(): Pass<S> {
  return {
    name: 'times pulled together',
    *steps(hand) {
      const what = 'times pulled together';
      for (const shift of [2, 4, 8]) yield* attempt(hand, hurry(hand.best, shift), what);
      const { thinkMs } = hand.best.workload;
      const think = (value: number): Scenario<S> => ({
        ...hand.best,
        workload: { ...hand.best.workload, thinkMs: value },
      });
      if (hand.best.workload.operations === undefined && hand.best.workload.untilCalm !== true)
        yield* lower(hand, { from: thinkMs, least: 0 }, think, what);
      // Work from the last gap to the first, so that shortening one gap does not move those still to come.
      for (let place = timesOf(hand.best).length - 1; place >= 0; place -= 1) {
        const times = timesOf(hand.best);
        const to = times[place] ?? 0;
        const gap = to - (times[place - 1] ?? 0);
        const before = hand.best;
        const build = (left: number): Scenario<S> => shiftFrom(before, to, gap - left);
        yield* lower(hand, { from: gap, least: place === 0 ? 0 : 1 }, build, what);
      }
    },
  };
}

/** The distinct times at which a fault begins or ends, or the fault phase ends, in order. */
function timesOf({ faults, calm }: Scenario): readonly number[] {
  const all = [
    ...faults.flatMap((fault) => ('untilMs' in fault ? [fault.atMs, fault.untilMs] : [fault.atMs])),
    calm.atMs,
  ];
  return all.filter((time, i) => all.indexOf(time) === i).sort((a, b) => a - b);
}

/** Everything from `fromMs` on happens `byMs` earlier. */
function shiftFrom<S>(scenario: Scenario<S>, fromMs: number, byMs: number): Scenario<S> {
  return mapTimes(scenario, (time) => (time >= fromMs ? time - byMs : time));
}

/** Speeds up clients and faults by this factor. */
function hurry<S>(scenario: Scenario<S>, times: number): Scenario<S> {
  const faster = mapTimes(scenario, (time) => Math.ceil(time / times));
  const thinkMs = Math.floor(scenario.workload.thinkMs / times);
  return { ...faster, workload: { ...scenario.workload, thinkMs } };
}

/** Maps all times of a scenario. Every fault still lasts at least a millisecond. */
export function mapTimes<S>(scenario: Scenario<S>, move: (time: number) => number): Scenario<S> {
  const faults = scenario.faults.map((fault): Fault => {
    const atMs = move(fault.atMs);
    return 'untilMs' in fault
      ? { ...fault, atMs, untilMs: Math.max(atMs + 1, move(fault.untilMs)) }
      : { ...fault, atMs };
  });
  const ends = faults.map((fault) => ('untilMs' in fault ? fault.untilMs : fault.atMs + 1));
  const atMs = Math.max(move(scenario.calm.atMs), ...ends);
  const operations = scenario.workload.operations?.map((one) => {
    const ms = Math.floor(one.atUs / 1_000);
    return { ...one, atUs: one.atUs + (Math.max(0, move(ms)) - ms) * 1_000 };
  });
  const burstsAtMs = scenario.workload.burstsAtMs?.map((time) => Math.max(0, move(time)));
  return {
    ...scenario,
    faults,
    workload: { ...scenario.workload, ...(operations && { operations }), ...(burstsAtMs && { burstsAtMs }) },
    calm: { ...scenario.calm, atMs },
    minimumMs: move(scenario.minimumMs),
  };
}
