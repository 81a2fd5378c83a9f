/** Scenarios with one-round commits. A long `settleWaitMs` keeps transactions prepared everywhere and settled nowhere. */

import { takeBackups } from '../backups/scenarios.js';
import { withTinyLimit } from '../limits/tiny-limits.js';
import { drawRangeCommands, placeReplicas, splitUnderTransactions } from '../ranges/scenarios.js';
import type { KeyValueScenario, NodeSettings } from '../settings.js';
import { addSideClients } from '../side-clients/scenarios.js';
import { withThreads } from '../threads/scenarios.js';
import { delay, faultsAtCommits, transact } from './scenarios.js';

type Change = (storm: KeyValueScenario) => KeyValueScenario;

/** The settings with which sessions and scripts commit in one round. */
export const ONE_ROUND: Partial<NodeSettings> = {
  // Only scripts without a session leave their settling for later.
  maxJoinedWrites: 4,
  maxConcurrentScripts: 0,
  maxScripts: 10_000,
  maxUnsettledTransactions: 16_384,
};

const withPairs: Change = (scenario) => addSideClients(scenario, ['pairs', 'claims']);

function splitPairs(storm: KeyValueScenario): KeyValueScenario {
  const scenario = withPairs(splitUnderTransactions(storm));
  const keys = ['pair-0/0', 'pair-0/15', 'pair-0/3', 'pair-2/1', 'pair-2/17', 'pair-2/22'];
  const ranges = {
    strikes: [],
    ...scenario.settings.ranges,
    commands: drawRangeCommands(storm.seed, keys, 500),
  };
  return { ...scenario, settings: { ...scenario.settings, ranges } };
}

const AIMS: readonly Change[] = [
  transact,
  (storm) => withPairs(faultsAtCommits(storm)),
  (storm) => takeBackups(withPairs(faultsAtCommits(storm))),
  splitPairs,
  (storm) => withThreads(withPairs(faultsAtCommits(storm))),
  (storm) => withTinyLimit(delay(withPairs(faultsAtCommits(storm))), 'retryWindow', 24),
  (storm) => withPairs(placeReplicas(storm)),
];

/** By seed: crashes, faults between steps, backups, splits, threads, late requests for forgotten records, or moves of replicas. */
export function aimAtOneRound(storm: KeyValueScenario): KeyValueScenario {
  const aimed = addSideClients((AIMS[storm.seed % AIMS.length] as Change)(storm), ['observers', 'bursts']);
  return { ...aimed, settings: { ...aimed.settings, node: { ...aimed.settings.node, ...ONE_ROUND } } };
}
