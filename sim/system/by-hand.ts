/** A system can say how the user of the page drives it. It has that in `toolHooks`. */

import type { ManualRequest } from '../scenario/intervention.js';
import type { Scenario } from '../scenario/scenario.js';
import { formOf } from './form-of.js';
import type { AnySystem } from './system.js';

/** How long a playground runs. */
export const PLAYGROUND_MS = 600_000;

export interface ByHand {
  /** The controls with which the user makes a request. */
  readonly requests: 'keys';
  /** A scenario without faults, into which the user injects them. */
  playground(plan: { readonly nodes?: number; readonly seed?: number }): Scenario;
  /** Whether nodes with these states have applied a write. Undefined for another request, or if the states do not tell. */
  readonly tookEffect: (
    ask: ManualRequest,
    states: readonly unknown[],
    scenario: Scenario,
  ) => boolean | undefined;
}

export interface PageHooks {
  /** Undefined for the usual way: requests and the playground are drawn from the system's own. */
  readonly byHand?: (system: AnySystem) => ByHand | undefined;
}

export function byHandOf(system: AnySystem): ByHand | undefined {
  const { byHand }: PageHooks = formOf(system).toolHooks;
  return byHand?.(system);
}
