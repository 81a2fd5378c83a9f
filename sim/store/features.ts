/**
 * Which features the nodes of a seed have. Most seeds have all that a server has by default, because that is what users run. In the
 * others, each feature is off by a draw of its own.
 */

import type { ThreadedNodeOptions } from '../../core/settings/options.js';
import type { Tunable } from '../../core/machine/tunable.js';
import {
  DEFAULT_TUNING,
  NODE_TUNING,
  type FullTuning,
  type TunableName,
} from '../../core/settings/tuning.js';
import { sizesOf } from '../faults/storm.js';
import { takeTurns } from '../faults/turns.js';
import { withTrueDrift } from './leases.js';
import { WITHOUT_FEATURES, type KeyValueScenario, type NodeSettings } from './settings.js';

/** Whether a seed turns no feature off. A profile or a tiny limit may still do so. */
export const hasAllFeatures: (seed: number) => boolean = takeTurns('features', [true, true, true, false]);

/** Whether the seed leaves on the feature that this option selects. */
export function hasFeature(seed: number, option: keyof ThreadedNodeOptions): boolean {
  return hasAllFeatures(seed) || sizesOf(seed)(`has ${option}`, [false, true]);
}

/** The default of a setting, or 0 if the seed turns it off. */
export function defaultOrOff(seed: number, name: TunableName): number {
  return hasFeature(seed, name) ? DEFAULT_TUNING[name] : 0;
}

/** The values of a feature that is on, if the default is not the only one. A run has few writes, so its batches are often small. */
const VALUES: Readonly<Partial<Record<TunableName, readonly number[]>>> = {
  hotRevisions: [1, 1, 3],
  scriptLockWaitMs: [30, 1_000],
  maxJoinedWrites: [4, 4, DEFAULT_TUNING.maxJoinedWrites],
  versionsPerBlock: [4, 8, DEFAULT_TUNING.versionsPerBlock],
  readFallbackMs: [2, 20, 20],
  appendFallbackMs: [2, 20, 50],
  // A long wait keeps transactions prepared everywhere and settled nowhere.
  settleWaitMs: [20, 300, 1_000, 1_000],
  joinWaitMs: [2, 10, 50],
};

/** The periods of features that the default scenario scales to its network. */
function periodsOf({ electionTimeoutMs }: NodeSettings): typeof VALUES {
  return {
    leaseMs: [electionTimeoutMs, electionTimeoutMs, electionTimeoutMs >>> 1],
    quiesceAfterMs: [1, 50, 250, 1_500],
    expirySweepMs: [100, 1_000],
    placementIntervalMs: [100, 700],
    healthyAfterMs: [4 * electionTimeoutMs, 10 * electionTimeoutMs],
  };
}

function isSafeguard(name: TunableName): boolean {
  return (NODE_TUNING[name] as Tunable).isSafeguard === true;
}

/** A node that checks its identity, or has a meta partition, recovers this much slower. */
const SLOWER = 3;

/** Draws the features for a default scenario (`storm.ts`). Every profile begins with that. */
export function withFeatures(storm: KeyValueScenario): KeyValueScenario {
  const { seed, calm } = storm;
  const { node, ...others } = storm.settings;
  const values = { ...VALUES, ...periodsOf(node) };
  const off: Partial<FullTuning> = WITHOUT_FEATURES;
  const valueOf = (name: TunableName): number =>
    isSafeguard(name) || hasFeature(seed, name)
      ? sizesOf(seed)(name, values[name] ?? [DEFAULT_TUNING[name]])
      : (off[name] ?? 0);
  const names = Object.keys({ ...off, ...values }) as readonly TunableName[];
  const checksIdentity = hasFeature(seed, 'checksIdentity');
  return withTrueDrift({
    ...storm,
    settings: {
      ...others,
      node: {
        ...node,
        ...Object.fromEntries(names.map((name) => [name, valueOf(name)])),
        // A leader spares a follower only within this lag.
        ...(hasFeature(seed, 'appendFallbackMs') && node.maxPromotionLag === 0 && { maxPromotionLag: 100 }),
        ...(checksIdentity && { meta: true, checksIdentity }),
      },
    },
    calm: checksIdentity && !node.meta ? { ...calm, limitMs: SLOWER * calm.limitMs } : calm,
  });
}
