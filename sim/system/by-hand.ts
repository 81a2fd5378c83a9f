/** A system can say how the user of the page drives it. It has that in `toolHooks`. */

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
}

export interface PageHooks {
  /** Undefined for the usual way: requests and the playground are drawn from the system's own. */
  readonly byHand?: (system: AnySystem) => ByHand | undefined;
}

export function byHandOf(system: AnySystem): ByHand | undefined {
  const { byHand }: PageHooks = formOf(system).toolHooks;
  return byHand?.(system);
}
