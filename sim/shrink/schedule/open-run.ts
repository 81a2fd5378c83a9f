/** A run whose world and machines the shrinker can reach. */

import type { Scenario } from '../../scenario/scenario.js';
import { beginRun, type OpenRun, type RunOptions } from '../../system/run.js';
import type { AnySystem, RunHooks } from '../../system/system.js';
import type { AnyMachine } from '../../trace/any-machine.js';
import type { World } from '../../world/world.js';

export interface WatchedRun {
  readonly world: World<unknown, unknown, unknown, unknown, unknown>;
  readonly hooks: RunHooks<unknown, unknown, unknown, unknown, unknown>;
  readonly advance: OpenRun['advance'];
  readonly report: OpenRun['report'];
}

/** The caller applies `system.surround`. */
export function openRun(
  system: AnySystem,
  scenario: Scenario,
  wrap: (machine: AnyMachine, node: number, version: number) => AnyMachine,
  options: RunOptions<unknown, unknown, unknown, unknown, unknown> = {},
): WatchedRun {
  let inner: Pick<WatchedRun, 'world' | 'hooks'> | undefined;
  const machineOf = system.machineOf(scenario);
  const watched: AnySystem = {
    ...system,
    machineOf: () => (node, version) => wrap(machineOf(node, version), node, version),
    begin(_, context) {
      const hooks = system.begin(scenario, context);
      return {
        ...hooks,
        startClients(world) {
          inner = { world, hooks };
          hooks.startClients(world);
        },
      };
    },
  };
  const run = beginRun(watched, scenario, options);
  return { ...(inner as NonNullable<typeof inner>), ...run };
}
