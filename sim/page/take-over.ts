/** Turns the beginning of a run into a schedule (an explicit list of steps), so that the user can choose the further steps one by one. */

import type { Scenario } from '../scenario/scenario.js';
import type { ScheduledStep } from '../scenario/schedule.js';
import type { Trial } from '../schedule/follow.js';
import { recordSteps } from '../shrink/schedule/record.js';
import { withRequestNumbersFor } from '../shrink/schedule/search.js';
import { baseOf } from '../shrink/schedule/shrink.js';
import { equalMessage, scenarioOf } from '../shrink/schedule/trial.js';
import { formOf } from '../system/form-of.js';
import { beginRun } from '../system/run.js';
import type { AnySystem } from '../system/system.js';

/** The maximum number of steps during manual stepping. It is limited because each click executes all steps again. */
export const MAX_HAND_STEPS = 5_000;

const EARLIER = 'Choose an earlier step, or step by hand from the start.';

/** A scenario with these steps, whose fault-free phase begins right after them. */
export function withSteps(base: Scenario, steps: readonly ScheduledStep[]): Scenario {
  if (steps.length > MAX_HAND_STEPS)
    throw new Error(`A run by hand has up to ${MAX_HAND_STEPS} steps. ${EARLIER}`);
  return scenarioOf({ base: withRequestNumbersFor({ base, steps }), steps });
}

/**
 * Returns a scenario whose schedule has the steps of the run up to a moment. A step that breaks a property is left out.
 *
 * @throws Error if the run cannot be written as steps.
 */
export function takeOver(
  system: AnySystem,
  scenario: Scenario,
  { n, atUs }: { readonly n: number; readonly atUs: number },
): Scenario {
  if (system.rules?.hasSchedules !== true)
    throw new Error('Only a system of defineSystem can be stepped through by hand.');
  const base = baseOf(scenario);
  if (n === 0) return withSteps(base, []);
  const { surround } = formOf(system);
  return surround(() => {
    const isScheduled = scenario.schedule !== undefined && atUs < scenario.calm.atMs * 1_000 - 1;
    const { steps: recorded = [], messages = new Map<number, unknown>() } = isScheduled
      ? {}
      : recordSteps(system, scenario, atUs);
    const whole = withSteps(base, [
      ...(scenario.schedule?.steps.filter((step) => step.atUs <= atUs) ?? []),
      ...recorded,
    ]);
    const choose = equalMessage({ messages }, base.network.inOrder);
    const trial: Trial = {
      choose,
      keepsTimes: false,
      taken: [],
      messages: new Map(),
      pause: () => undefined,
    };
    let [lines, wanted] = [0, Infinity];
    const count = (): void => {
      lines += 1;
      if (isScheduled && lines === n) wanted = trial.taken.length;
    };
    const listeners = [{ started: count, stepped: count, crashed: count }];
    // Leave time up to `atUs`, because a timer step may be taken later than the schedule says.
    const calm = { ...whole.calm, atMs: Math.max(whole.calm.atMs, Math.floor(atUs / 1_000) + 2) };
    const { world, advance } = beginRun(
      system,
      { ...whole, calm, minimumMs: calm.atMs },
      { trial, listeners },
    );
    advance(calm.atMs * 1_000 - 2);
    const hasFailed = world.failure !== undefined;
    const ids = new Set(trial.taken.map(({ id }) => id));
    if (!hasFailed && recorded.some(({ id, type }) => (type === 'Deliver' || type === 'Ask') && !ids.has(id)))
      throw new Error(
        `Before this moment the run has something that no step can do, such as a request from the page or a damaged message. ${EARLIER}`,
      );
    return withSteps(
      base,
      trial.taken.slice(0, Math.min(wanted, hasFailed ? trial.taken.length - 1 : Infinity)),
    );
  });
}
