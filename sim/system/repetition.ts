/**
 * Ends the slow runs of a stall as soon as they only repeat: those that check purity, shrink or record a trace.
 *
 * A quick run with the whole time limit still confirms each stall. A slow recovery repeats its kinds of step too, such as a follower that
 * gets one entry with each heartbeat, so nothing less can tell the two apart.
 */

import type { Scenario } from '../scenario/scenario.js';
import type { Failure } from '../world/state.js';
import { isStall } from './stall.js';
import type { AnySystem } from './system.js';

const REPEAT_PACES = 15;
/** A shorter run costs little, and is not cut. */
export const CUT_FROM_EVENTS = 2_000;

/** Whether the end of a run at its repeats can show this failure. */
export function mayRepeat(failure: Failure | undefined): boolean {
  return failure !== undefined && isStall(failure) && failure.lasting === undefined;
}

/** Only a machine's scenario changes. The caller must confirm a stall of the result with the whole limit. */
export function endingAtRepeats<Settings>(
  { paceMs, rules }: { readonly paceMs?: (settings: Settings) => number } & Pick<AnySystem, 'rules'>,
  scenario: Scenario<Settings>,
): Scenario<Settings> {
  if (paceMs === undefined || rules?.hasSchedules !== true) return scenario;
  return { ...scenario, calm: { ...scenario.calm, repeatsMs: REPEAT_PACES * paceMs(scenario.settings) } };
}

export function withWholeLimit<Settings>(scenario: Scenario<Settings>): Scenario<Settings> {
  const { repeatsMs, ...calm } = scenario.calm;
  return repeatsMs === undefined ? scenario : { ...scenario, calm };
}

/** Finds the last step of the fault-free phase that is of a new kind for its node. */
export class Repetition {
  readonly #seen = new Set<string>();
  /** The run ends at this time, unless something new happens before. */
  endUs: number;

  constructor(
    calmAtMs: number,
    readonly repeatsMs: number,
  ) {
    this.endUs = (calmAtMs + repeatsMs) * 1_000;
  }

  see(node: number, kinds: readonly string[], nowUs: number): void {
    const known = this.#seen.size;
    for (const kind of kinds) this.#seen.add(`${node} ${kind}`);
    if (this.#seen.size > known) this.endUs = nowUs + this.repeatsMs * 1_000;
  }
}
