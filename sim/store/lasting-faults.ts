/** The store under a lasting condition: its scenario, and what the laws need to know of its nodes. */

import { whyNotServing } from '../../core/actors/reach.js';
import { isDiskStalled } from '../../core/node/disk-stall.js';
import { DEFAULT_TUNING } from '../../core/settings/tuning.js';
import { lastingOfServers } from '../faults/lasting-of-servers.js';
import { sizesOf } from '../faults/storm.js';
import { STORE_SYSTEM } from '../system/forms.js';
import type { LastingHooks } from '../system/hooks.js';
import { readClocks } from '../world/clock.js';
import { nodeOf } from '../world/state.js';
import type { WorkOutput } from './load.js';
import { nodeOptionsOf } from './node-options.js';
import type { NodeWorld } from './replicas.js';
import type { KeyValueScenario } from './settings.js';

/** @param turn chooses the condition. */
export function lastingScenario(seed: number, turn: number): KeyValueScenario {
  const pick = sizesOf(seed);
  return {
    system: STORE_SYSTEM,
    // Only three nodes lose their majority to one cut link.
    nodes: turn < 3 ? 3 : pick('nodes', [3, 3, 5]),
    settings: {
      // Each node of three leads a third of the keys.
      partitions: 3,
      keys: 18,
      readPercent: 40,
      specialReadPercent: 0,
      node: {
        ...DEFAULT_TUNING,
        meta: true,
        checksIdentity: true,
        leadersTogether: turn < 3 ? 0 : pick('with leaders together', [0, 0, 0, 1]),
      },
    },
    ...lastingOfServers(seed, turn),
  };
}

export function lastingHooksOf(
  scenario: KeyValueScenario,
  worldOf: () => NodeWorld,
  clients: LastingHooks['clients'],
): LastingHooks {
  const { partitions, node: settings } = scenario.settings;
  return {
    laws: 'promised',
    promisesAnswers: () => true,
    groups: Array.from({ length: partitions + 1 }, (_, group) => group).slice(settings.meta ? 0 : 1),
    clients,
    isSuccess: ({ output }) => (output as WorkOutput).type !== 'refused',
    whyUnready(node) {
      const world = worldOf();
      const { state, clock } = nodeOf(world, node);
      if (state === undefined) return 'it is down';
      const options = nodeOptionsOf(scenario, node);
      const { monotonic } = readClocks(clock, world.nowUs);
      if (isDiskStalled(state.diskWork, monotonic, options.diskStallMs)) return 'its disk is stalled';
      return whyNotServing(options, state, monotonic);
    },
    // The store's judge reads the whole run at its end, and no later operation can hide a wrong answer.
    isValidSoFar: () => true,
    suspend: () => undefined,
    resume: () => undefined,
  };
}
