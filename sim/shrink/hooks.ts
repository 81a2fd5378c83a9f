/** A system can shrink some of its failures in its own way, from their watched runs. It has that in `toolHooks`. */

import type { Scenario } from '../scenario/scenario.js';
import type { WatchedRun } from '../story/watch.js';
import { formOf } from '../system/form-of.js';
import type { AnySystem } from '../system/system.js';
import type { ShrinkOptions, Shrunk } from './shrink.js';
import type { Found } from './steps.js';

/** A shrunk scenario together with its run. */
export type ShrunkRun = Shrunk<unknown> & { readonly run?: WatchedRun };

/** @param watch runs a shrunk scenario and records it, so that the caller can make its report without another run. */
export type Shrinker = (
  system: AnySystem,
  run: WatchedRun,
  failure: Found,
  options: ShrinkOptions<unknown>,
  watch: (scenario: Scenario) => WatchedRun,
) => ShrunkRun;

export interface ShrinkHooks {
  /** Undefined leaves the scenario to the general passes. */
  readonly shrinkerFor?: (scenario: Scenario) => Shrinker | undefined;
}

export function ownShrinker(system: AnySystem, scenario: Scenario): Shrinker | undefined {
  const { shrinkerFor }: ShrinkHooks = formOf(system).toolHooks;
  return shrinkerFor?.(scenario);
}

export function foundIn({ timeline, facts: { events } }: WatchedRun): Found | undefined {
  const { failure } = timeline.trace.header;
  return failure === null ? undefined : { ...failure, ...(events !== undefined && { events }) };
}
