/** Clusters without faults, into which the user injects faults on the page. */

import type { Scenario } from '../scenario/scenario.js';
import { byHandOf, PLAYGROUND_MS } from '../system/by-hand.js';
import { withoutFaults } from '../system/run.js';
import type { AnySystem } from '../system/system.js';

export function playgroundOf(
  system: AnySystem,
  plan: { readonly nodes?: number; readonly seed?: number },
): Scenario {
  const own = byHandOf(system)?.playground(plan);
  if (own !== undefined) return own;
  const quiet = withoutFaults(system.storm(plan.seed ?? 1));
  return {
    ...quiet,
    nodes: plan.nodes ?? quiet.nodes,
    expect: 'service',
    calm: { ...quiet.calm, atMs: PLAYGROUND_MS },
    minimumMs: PLAYGROUND_MS,
  };
}
