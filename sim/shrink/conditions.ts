/** The pass that makes the conditions of the network, disks and clocks ideal, as far as the run still fails. */

import type { Scenario } from '../scenario/scenario.js';
import { fewer, type Pass } from './steps.js';

type Change = <S>(scenario: Scenario<S>) => Scenario<S>;

const link =
  (change: (network: Scenario['network']) => Partial<Scenario['network']>): Change =>
  (scenario) => ({ ...scenario, network: { ...scenario.network, ...change(scenario.network) } });
const disk =
  (change: (disk: Scenario['disk']) => Partial<Scenario['disk']>): Change =>
  (scenario) => ({ ...scenario, disk: { ...scenario.disk, ...change(scenario.disk) } });

/** One change for each adverse condition, which turns it off. */
const NEUTRAL: readonly Change[] = [
  link(() => ({ lossChance: 0 })),
  link(() => ({ duplicateChance: 0 })),
  link(() => ({ corruptChance: 0 })),
  link(() => ({ slowChance: 0, slowMaxDelayUs: 0 })),
  link(() => ({ bytesPerSecond: 0 })),
  link(() => ({ inOrder: true })),
  link(() => ({ checksums: true })),
  link(({ minDelayUs }) => ({ maxDelayUs: minDelayUs })),
  (scenario) => {
    const { cutsLoseInFlight: _, ...network } = scenario.network;
    return { ...scenario, network };
  },
  disk(() => ({ slowChance: 0, slowMaxSyncUs: 0 })),
  disk(() => ({ failChance: 0 })),
  disk(({ readFailChance }) => (readFailChance === undefined ? {} : { readFailChance: 0 })),
  disk(({ minSyncUs }) => ({ maxSyncUs: minSyncUs })),
  disk(() => ({ checksums: true })),
  disk(() => ({ atomicWrites: true })),
  (scenario) => ({ ...scenario, clocks: { ...scenario.clocks, maxDriftPpm: 0 } }),
  (scenario) => ({ ...scenario, clocks: { ...scenario.clocks, maxWallOffsetMs: 0 } }),
  (scenario) => ({ ...scenario, host: { ...scenario.host, turnUs: 0 } }),
  (scenario) => {
    const { eventUs, ...host } = scenario.host;
    return eventUs === undefined ? scenario : { ...scenario, host };
  },
  (scenario) => {
    const { timerTickMs, ...host } = scenario.host;
    return timerTickMs === undefined ? scenario : { ...scenario, host };
  },
  (scenario) => {
    const { linger, ...rest } = scenario;
    return linger === undefined ? scenario : rest;
  },
  (scenario) => ({ ...scenario, bends: { ...scenario.bends, onChance: 0, fireChance: 0, off: [] } }),
  (scenario) => ({ ...scenario, workload: { ...scenario.workload, giveUpChance: 0 } }),
  (scenario) => ({ ...scenario, calm: { ...scenario.calm, heal: 'all' } }),
];

/** Turns off every adverse condition that the failure does not need. */
export function neutralConditions<S>(): Pass<S> {
  return {
    name: 'plainer conditions',
    *steps(hand) {
      const before = hand.best;
      const same = JSON.stringify(before);
      const rough = NEUTRAL.filter((change) => JSON.stringify(change(before)) !== same);
      const without = (kept: readonly Change[]): Scenario<S> =>
        rough
          .filter((change) => !kept.includes(change))
          .reduce((scenario, change) => change(scenario), before);
      yield* fewer(hand, rough, without, 'plainer conditions');
    },
  };
}
