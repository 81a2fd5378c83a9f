/** The store on the page: its user asks for keys, on a cluster that is slow enough to watch. */

import { DEFAULT_TUNING } from '../../core/settings/tuning.js';
import { PLAYGROUND_MS, type PageHooks } from '../system/by-hand.js';
import { STORE_SYSTEM } from '../system/forms.js';
import { tookEffect } from './manual.js';
import type { KeyValueScenario, NodeSettings } from './settings.js';

/** A copy of the store under another name is a system of its own, which the store's scenarios do not fit. */
export const STORE_ON_PAGE: PageHooks = {
  byHand: ({ name }) =>
    name === STORE_SYSTEM
      ? { requests: 'keys', playground: (plan) => slowCluster({ ...plan, clients: 1 }), tookEffect }
      : undefined,
};

export interface ClusterPlan {
  readonly nodes?: number;
  readonly seed?: number;
  readonly spares?: number;
  readonly partitions?: number;
  readonly clients?: number;
  readonly node?: Partial<NodeSettings>;
}

/** A scenario of Wavetank's key-value store on a slow network, so that both messages and elections can be watched at one playback speed. */
export function slowCluster({
  nodes = 5,
  seed = 1,
  spares = 0,
  partitions = 1,
  clients = 0,
  node,
}: ClusterPlan): KeyValueScenario {
  return {
    system: STORE_SYSTEM,
    seed,
    nodes,
    spares,
    settings: {
      partitions,
      keys: 3,
      readPercent: 20,
      specialReadPercent: 0,
      node: {
        ...DEFAULT_TUNING,
        meta: spares > 0,
        heartbeatIntervalMs: 200,
        quiesceAfterMs: 0,
        placementIntervalMs: 0,
        ...node,
      },
    },
    network: {
      minDelayUs: 35_000,
      maxDelayUs: 50_000,
      slowChance: 0,
      slowMaxDelayUs: 0,
      lossChance: 0,
      duplicateChance: 0,
      corruptChance: 0,
      checksums: true,
      inOrder: true,
      bytesPerSecond: 0,
    },
    disk: {
      minSyncUs: 2_000,
      maxSyncUs: 5_000,
      slowChance: 0,
      slowMaxSyncUs: 0,
      failChance: 0,
      checksums: true,
      atomicWrites: true,
    },
    clocks: { maxDriftPpm: 0, maxWallOffsetMs: 0 },
    host: { turnUs: 100, restartMs: 400 },
    workload: {
      clients,
      operationsPerClient: 600,
      thinkMs: 800,
      clientTimeoutMs: 1_500,
      giveUpChance: 0,
      skip: [],
    },
    bends: { onChance: 0, fireChance: 0, off: [] },
    faults: [],
    calm: { atMs: PLAYGROUND_MS, heal: 'all', limitMs: PLAYGROUND_MS },
    minimumMs: PLAYGROUND_MS,
    expect: 'service',
    budgets: { maxEvents: 2_000_000, maxCheckSteps: 4_000_000 },
  };
}
