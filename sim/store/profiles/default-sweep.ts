/**
 * The default sweep of the store: the profile of each seed, and the length of its fault phase.
 *
 * Both rotate with the seed. Threads and the other options are drawn for each seed.
 */

import { LASTING_ONE_OF } from '../../faults/lasting-of-servers.js';
import { sizesOf } from '../../faults/storm.js';
import { spread, takeTurns } from '../../faults/turns.js';
import { lastingScenario } from '../lasting-faults.js';
import { withTinyLimits } from '../limits/tiny-limits.js';
import { withSomeMessageFaults } from '../message-faults.js';
import { withPendingUpgrade } from '../pending-upgrade.js';
import { hostingEntities, withSideClients, withSplits } from '../side-clients/scenarios.js';
import { withThreads } from '../threads/scenarios.js';
import { withCommitStrikes } from '../transactions/commit-strikes.js';
import { withCutPromotion } from './cut-promotion.js';
import { profileNames, profileScenario, withOptions, type ProfileName } from './services.js';
import { pacesOfSeed } from '../run-length.js';
import type { KeyValueScenario } from '../settings.js';
import { withConditions } from './variations.js';

/**
 * The weight of each profile in the default sweep: how many seeds it gets in each cycle. A profile that is not listed gets 1, so
 * that a new one is in the sweep at once. Profiles get more if they find more planted bugs per CPU second, or find bugs that no
 * other profile does.
 */
const SHARES: Readonly<Partial<Record<ProfileName, number>>> = {
  mixed: 16,
  storm: 5,
  steps: 4,
  rounds: 3,
  'slow-network': 3,
  membership: 6,
  'held-pasts': 4,
  'cold-values': 3,
  transactions: 3,
  'cold-transactions': 2,
  'commit-steps': 2,
  'one-round': 4,
  'commit-recovery': 12,
  'hot-sequences': 2,
  snapshots: 2,
  expiries: 2,
  yielding: 2,
  backups: 4,
  ranges: 4,
  'range-transactions': 2,
  placement: 2,
  threads: 2,
  'dead-entries': 5,
  damage: 3,
  limits: 16,
};

const profileTurns = takeTurns(
  'profiles',
  spread(
    profileNames
      .filter((name) => name !== 'lasting' && name !== 'operator')
      .map((name) => [name, SHARES[name] ?? 1] as const),
  ),
);

/** The operator gets one seed of each block of this size, from a profile with at least `LARGE_SHARE`. */
const OPERATOR_ONE_OF = 10;
const LARGE_SHARE = 3;

/** The profile of a seed in the default sweep. */
export function profileOfSeed(seed: number): ProfileName {
  const first = seed - (Math.max(0, seed - 1) % OPERATOR_ONE_OF);
  const spare = Array.from({ length: OPERATOR_ONE_OF }, (_, i) => first + i).findLast(
    (each) => (SHARES[turnOfSeed(each)] ?? 1) >= LARGE_SHARE,
  );
  return seed === spare ? 'operator' : turnOfSeed(seed);
}

function turnOfSeed(seed: number): ProfileName {
  const profile = profileTurns(seed);
  if (profile !== 'mixed') return profile;
  // In each block of seeds, the last turn of `mixed` goes to `lasting`. So its conditions can take turns by the block.
  const end = (blockOf(seed) + 1) * LASTING_ONE_OF;
  for (let later = seed + 1; later <= end; later += 1) if (profileTurns(later) === 'mixed') return profile;
  return 'lasting';
}

function blockOf(seed: number): number {
  return Math.floor(Math.max(0, seed - 1) / LASTING_ONE_OF);
}

/** Turns on the setting `leadersTogether` in one of four scenarios that have a meta partition. */
function withLeadersTogether(scenario: KeyValueScenario): KeyValueScenario {
  const { settings, seed } = scenario;
  const isChosen = sizesOf(seed)('with leaders together', [false, false, false, true]);
  if (!isChosen || !settings.node.meta || settings.months === true) return scenario;
  return { ...scenario, settings: { ...settings, node: { ...settings.node, leadersTogether: 1 } } };
}

/** In one of three scenarios with a meta partition, heaps become full instead of disks. */
function withFullHeaps(scenario: KeyValueScenario): KeyValueScenario {
  const { settings, seed, faults } = scenario;
  const isChosen = sizesOf(seed)('with full heaps', [false, false, true]);
  if (!isChosen || !settings.node.meta || faults.every(({ type }) => type !== 'LowDisk')) return scenario;
  return { ...scenario, settings: { ...settings, fillsHeaps: true } };
}

function disturbBursts(scenario: KeyValueScenario): KeyValueScenario {
  return withCommitStrikes(withSplits(scenario));
}

/** The scenario of a seed in the default sweep. */
export function sweepScenario(seed: number): KeyValueScenario {
  const profile = profileOfSeed(seed);
  if (profile === 'lasting') return lastingScenario(seed, blockOf(seed));
  // These profiles choose their own length and options.
  if (profile === 'operator') return profileScenario(profile, seed);
  if (profile === 'limits' || profile === 'commit-recovery')
    return disturbBursts(profileScenario(profile, seed));
  const drawn = profileScenario(profile, seed, pacesOfSeed(seed));
  const cutsPromotion =
    profile === 'membership' && sizesOf(seed)('with a cut promotion', [true, true, true, false]);
  const scenario = withLeadersTogether(withOptions(cutsPromotion ? withCutPromotion(drawn) : drawn));
  const addsThreads = sizesOf(seed)('with threads', [false, false, false, true]);
  const { months, transactions } = scenario.settings;
  if (months === true) return scenario;
  const threaded = addsThreads ? withThreads(scenario) : scenario;
  // The strict checks of an orderly run allow no other clients, and no refusals.
  if (transactions?.orderly === true) return threaded;
  const varied = withTinyLimits(
    withSideClients(withFullHeaps(withConditions(withPendingUpgrade(hostingEntities(threaded))))),
  );
  // The steps of a cut promotion need their messages and their nodes.
  return cutsPromotion ? varied : disturbBursts(withSomeMessageFaults(varied));
}
