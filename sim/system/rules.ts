/** How the scenarios of a system are checked. */

import { countLedGroups } from '../faults/node-groups.js';
import { withoutLowDisk } from '../scenario/migrations/faults.js';
import type { SystemRules, Systems } from '../scenario/schema.js';
import type { StormPlan } from './storms.js';
import type { System } from './system.js';

/** The default rules, which accept any settings. */
const ANY: SystemRules = {
  settings: { type: 'anything', about: 'The settings of the machines and clients of this system.' },
  groups: () => 1,
  versions: 100,
  check: () => [],
};

/** The rules for a system that `defineSystem` made. They refuse faults that could not affect it. */
export function rulesFor<Settings>(
  { hasLeader, versions, workload, assumes, sizes }: StormPlan<Settings>,
  variants: readonly string[],
): SystemRules {
  return {
    ...ANY,
    groups: (_settings, nodes = Math.max(...sizes)) => (hasLeader ? countLedGroups(assumes, nodes) : 0),
    versions,
    variants,
    hasSchedules: true,
    hasLasting: true,
    hasArrivals: workload !== undefined,
    migrate: withoutLowDisk,
    check: ({ faults, nodes }) => [
      ...(assumes.roles === undefined || sizes.includes(nodes)
        ? []
        : [
            {
              path: 'nodes',
              seen: String(nodes),
              expected: [...new Set(sizes)].join(' or '),
              advice: 'The counts of the roles give these sizes.',
            },
          ]),
      ...faults.flatMap(({ type }, i) =>
        type === 'LowDisk'
          ? {
              path: `faults[${i}].type`,
              seen: '"LowDisk"',
              expected: 'a fault that can act on this system',
              advice: 'A machine is not told of free space. Take FullDisk.',
            }
          : [],
      ),
    ],
  };
}

/** The rules by which `parseScenario` checks the scenarios of this system alone. */
export function systemsOf<Settings, S, M, Q, A, D>({
  name,
  rules = ANY,
}: Pick<System<Settings, S, M, Q, A, D>, 'name' | 'rules'>): Systems {
  return { [name]: rules };
}
