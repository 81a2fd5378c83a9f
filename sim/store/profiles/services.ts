/**
 * The profiles of the store: named scenarios that each stress one feature.
 *
 * Each is the default scenario of a seed (`storm.ts`) with only some kinds of fault, or with its own settings and clients.
 */

import { takeBackups, takeRangeBackups } from '../backups/scenarios.js';
import { sizesOf, type FaultKind } from '../../faults/storm.js';
import { STORM_KINDS, type StormKind } from '../../faults/storm-kinds.js';
import { GENERIC_PROFILES } from '../../faults/generic-profiles.js';
import { withFeatures } from '../features.js';
import { ABOUT_LASTING } from '../../faults/lasting-storms.js';
import { lastingScenario } from '../lasting-faults.js';
import { reachLimits } from '../limits/parts.js';
import { monthsScenario } from '../months/scenario.js';
import { operatedScenario } from '../operator/scenario.js';
import { placeReplicas, splitAndMerge, splitUnderTransactions } from '../ranges/scenarios.js';
import { withThreads } from '../threads/scenarios.js';
import { withTrueDrift } from '../leases.js';
import { mixFeatures } from './mixed.js';
import { cutTo } from '../run-length.js';
import type { KeyValueScenario } from '../settings.js';
import { underStorm } from '../storm-kinds.js';
import { membershipStorm, stormScenario } from '../storm.js';
import {
  addYielding,
  contend,
  delay,
  hurry,
  shortenCommits,
  faultsAtCommits,
  tangle,
  transact,
  yieldingBase,
} from '../transactions/scenarios.js';
import { aimAtOneRound } from '../transactions/one-round.js';
import { disturbCommits } from '../transactions/recovery.js';
import {
  crowd,
  flipBits,
  holdHistories,
  keepFewKeys,
  keepNoValues,
  letExpire,
  ofKinds,
  reclaimSoon,
  withPolicies,
  redraw,
  slowLeaders,
  takeSnapshots,
  UNSEATING,
  withErasures,
} from './variations.js';

interface Profile {
  readonly about: string;
  /** The kinds of fault that are drawn. By default they are those of the seed's default scenario. */
  readonly kinds?: readonly FaultKind[];
  readonly change?: (storm: KeyValueScenario) => KeyValueScenario;
  /**
   * Whether the profile's faults are timed deliberately. Shortening a run then keeps their times, instead of moving them closer
   * together.
   */
  readonly isPlanned?: true;
  /** If set, the scenario's faults are replaced by this pattern of faults. */
  readonly storm?: StormKind;
}

const PROFILES = {
  calm: GENERIC_PROFILES.calm,
  storm: GENERIC_PROFILES.storm,
  rounds: { about: STORM_KINDS.rounds, change: anyFeature, storm: 'rounds' },
  'slow-network': { about: STORM_KINDS['slow-network'], change: anyFeature, storm: 'slow-network' },
  steps: { about: STORM_KINDS.steps, change: anyFeature, storm: 'steps' },
  mixed: {
    about:
      'One fault after another, and most features at once: services, transactions, snapshots and changes of members.',
    change: mixFeatures,
    isPlanned: true,
  },
  partitions: GENERIC_PROFILES.partitions,
  crashes: GENERIC_PROFILES.crashes,
  'slow-disks': GENERIC_PROFILES['slow-disks'],
  clocks: GENERIC_PROFILES.clocks,
  leases: {
    about: 'Leaders whose clocks run slow are cut off, and most reads are by lease, at followers or stale.',
    change: slowLeaders,
    isPlanned: true,
  },
  churn: GENERIC_PROFILES.churn,
  'lossy-network': GENERIC_PROFILES['lossy-network'],
  membership: {
    about: 'A storm over a cluster whose members come and go.',
    change: ({ seed }) => withFeatures(membershipStorm(seed)),
  },
  blackouts: GENERIC_PROFILES.blackouts,
  losses: GENERIC_PROFILES.losses,
  idle: GENERIC_PROFILES.idle,
  'five-nodes': { about: 'A storm over five nodes.', change: (storm) => redraw(storm, 5) },
  snapshots: {
    about: 'Snapshots all the time and in small parts, for nodes that are often away.',
    kinds: ['Pause', 'Isolate', 'Mute', 'Deafen', 'Crash', 'SlowLink', 'Lag', 'Depose'],
    change: takeSnapshots,
  },
  'cold-values': {
    about:
      'All values lie on the disk alone, from where they are read and where they are dropped all the time.',
    kinds: ['Pause', 'Isolate', 'Crash', 'SlowDisk', 'Depose'],
    change: keepNoValues,
  },
  'cold-keys': {
    about: 'Other profiles in turn, with little or no memory for keys.',
    change: ({ seed }): KeyValueScenario => keepFewKeys(oneOf(COLD_BASES, seed)),
  },
  'hot-locks': {
    about: 'Many clients take and give back a few locks, and those who lead change often.',
    kinds: UNSEATING,
    change: (storm) => crowd(storm, 'locks'),
  },
  'hot-sequences': {
    about: 'Many clients take values of a few sequences, which change, and so do those who lead.',
    kinds: UNSEATING,
    change: (storm) => crowd(storm, 'sequences'),
  },
  'hot-keys': {
    about: 'Many clients write and read a few keys with short lives, and those who lead change often.',
    kinds: UNSEATING,
    change: (storm) => crowd(storm, 'timed keys'),
  },
  expiries: {
    about: 'Leases that outlast their leaders, listings in small pages, and reads at recent times.',
    kinds: UNSEATING,
    change: letExpire,
  },
  'held-pasts': {
    about:
      'Clients hold the history of a few keys and read it, while it is written over, and those who lead change often.',
    kinds: UNSEATING,
    change: holdHistories,
  },
  transactions: {
    about: 'Clients run transactions over several partitions, and nodes crash all the time.',
    change: transact,
  },
  'short-commits': {
    about:
      'Transactions whose last prepare carries the decision, and scripts without locks, with crashes, late messages or contention.',
    change: (storm) =>
      shortenCommits(storm.seed % 2 === 0 ? transact(storm) : delay(contend(ofKinds(storm, UNSEATING)))),
  },
  'one-round': {
    about:
      'Transactions that commit in one round and settle late, beside crashes, backups, splits, moves or threads.',
    change: aimAtOneRound,
    isPlanned: true,
  },
  'commit-recovery': {
    about: 'Messages of one step of the commits are dropped, held back or repeated, and nodes crash.',
    change: disturbCommits,
    isPlanned: true,
  },
  yielding: {
    about:
      'Yielding and normal transactions on a few keys, with changes of leader, late messages or crashes.',
    change: (storm) => addYielding(yieldingBase(storm)),
  },
  'cold-transactions': {
    about: 'Transactions on keys whose values lie on the disk alone, and nodes crash all the time.',
    change: (storm) => keepNoValues(transact(storm)),
  },
  'hot-transactions': {
    about: 'Many clients run transactions on a few keys until they commit, and those who lead change often.',
    kinds: UNSEATING,
    change: contend,
  },
  'late-transactions': {
    about:
      'Many clients run transactions on a few keys, over a network that repeats messages and is often late.',
    kinds: ['Lag', 'SlowLink', 'Squall', 'Pause'],
    change: (storm) => delay(contend(storm)),
  },
  'commit-steps': {
    about:
      'A few transactions over three partitions on a good network, and some faults between any two steps of them.',
    kinds: [],
    change: faultsAtCommits,
    isPlanned: true,
  },
  knots: {
    about:
      'No faults, and clients that lock a few keys in any order: deadlocks end at once, and nobody is overtaken.',
    kinds: [],
    change: (storm) => tangle(storm, 3),
  },
  'hasty-scripts': {
    about:
      'No faults, and many scripts with hardly enough time that lock the same keys: what they have locked is free when they have failed.',
    kinds: [],
    change: hurry,
  },
  line: {
    about: 'No faults, and many clients that wait for one lock: whoever comes first is served first.',
    kinds: [],
    change: (storm) => tangle(storm, 1),
  },
  backups: {
    about:
      'Other profiles in turn, with an operator who takes backups. Each is restored and compared with the logs.',
    change: ({ seed }): KeyValueScenario => takeBackups(withOptions(oneOf(BACKUP_BASES, seed))),
  },
  operator: {
    about:
      'An operator follows the guides: a cluster grows from one node, replaces members, loses folders and is restored twice.',
    change: operatedScenario,
  },
  ranges: {
    about:
      'Ranges are split and merged under writes, expiries, holds and scans, with crashes between the steps.',
    change: splitAndMerge,
  },
  'range-transactions': {
    about: 'Ranges are split and merged under sessions, scripts and range locks that cross their borders.',
    change: splitUnderTransactions,
  },
  placement: {
    about:
      'Partitions have replicas on some nodes. Replicas move, ranges split, and nodes join, leave and die.',
    change: placeReplicas,
  },
  'range-backups': {
    about: 'The three profiles of ranges and placement in turn, with an operator who takes backups.',
    change: takeRangeBackups,
  },
  threads: {
    about:
      'Other profiles in turn, on nodes with several threads that stall, and between which partitions move.',
    change: ({ seed }): KeyValueScenario => withThreads(withOptions(oneOf(THREAD_BASES, seed))),
  },
  'dead-entries': {
    about: 'Other profiles in turn, whose dead keys and locks are stripped, removed or erased at once.',
    change: ({ seed }): KeyValueScenario =>
      withPolicies(withErasures(reclaimSoon(withOptions(oneOf(DEAD_BASES, seed))))),
  },
  damage: {
    about:
      'Other profiles in turn, with flipped bits in the old data of all nodes. No answer is wrong, and all damage is repaired.',
    change: ({ seed }): KeyValueScenario => flipBits(keepNoValues(oneOf(DAMAGE_BASES, seed))),
  },
  limits: {
    about:
      'One part of the store after the other is kept busy, and half of its limits, windows and caches are tiny.',
    change: ({ seed }): KeyValueScenario => reachLimits(seed, profileScenario),
    isPlanned: true,
  },
  lasting: { about: ABOUT_LASTING, change: ({ seed }) => lastingScenario(seed, Math.max(0, seed - 1)) },
  months: {
    about:
      'Two months of churn with restarts. Every part of the state and the disk must level off, and shrink again.',
    change: monthsScenario,
  },
  big: {
    about: 'A storm with many clients on many keys.',
    change: (storm) => ({
      ...storm,
      settings: { ...storm.settings, keys: 20 },
      workload: { ...storm.workload, clients: 60, operationsPerClient: 30 },
    }),
  },
} as const satisfies Readonly<Record<string, Profile>>;

/** The name of a profile of the store. */
export type ProfileName = keyof typeof PROFILES;

/** All profiles, in the order of their documentation. */
export const profileNames = Object.keys(PROFILES) as readonly ProfileName[];

/** Describes a profile in one sentence. */
export function describeProfile(name: ProfileName): string {
  return PROFILES[name].about;
}

/** The scenario of a seed under a profile. `paces` shortens its fault phase to that length. */
export function profileScenario(name: ProfileName, seed: number, paces?: number): KeyValueScenario {
  const { kinds, change, isPlanned, storm: kind }: Profile = PROFILES[name];
  const storm = withFeatures(stormScenario(seed));
  const focused = kinds === undefined ? storm : ofKinds(storm, kinds);
  const whole = change === undefined ? focused : change(focused);
  const { months, guides } = whole.settings;
  if (months === true || guides !== undefined || whole.calm.lasting !== undefined) return whole;
  const cut = paces === undefined ? whole : cutTo(paces, whole, isPlanned);
  return withTrueDrift(kind === undefined ? cut : underStorm(kind, cut));
}

/** Adds options that fit any profile, each by a draw of its own: yielding transactions, and little memory for keys. */
export function withOptions(scenario: KeyValueScenario): KeyValueScenario {
  // The profiles for key ranges and the `months` profile choose their own options.
  if (scenario.settings.ranges !== undefined || scenario.settings.months === true) return scenario;
  const pick = sizesOf(scenario.seed);
  return [
    pick('with yielding', [undefined, undefined, undefined, addYielding]),
    pick('with cold keys', [undefined, undefined, undefined, undefined, keepFewKeys]),
  ].reduce((changed, option) => option?.(changed) ?? changed, scenario);
}

/**
 * The profiles that supply the workload for the generic patterns of faults (`rounds`, `slow-network`, `steps`), which have none
 * of their own.
 */
const FEATURES: readonly ProfileName[] = [
  'mixed',
  'storm',
  'transactions',
  'snapshots',
  'membership',
  'ranges',
  'hot-locks',
  'held-pasts',
  'range-transactions',
  'cold-values',
  'hot-sequences',
  'placement',
  'hot-transactions',
  'backups',
  'hot-keys',
  'cold-transactions',
  'yielding',
];

/**
 * The profiles that are hardest for a backup: open transactions, snapshots, cold data, expiries, trimmed history, wrong clocks
 * and new members.
 */
const BACKUP_BASES: readonly ProfileName[] = [
  'transactions',
  'snapshots',
  'hot-keys',
  'cold-transactions',
  'held-pasts',
  'clocks',
  'membership',
  'hot-sequences',
  'cold-values',
  'hot-locks',
  'storm',
];

/** Profiles whose keys have histories, intents, expiries or snapshots to be paged in and out. */
const COLD_BASES: readonly ProfileName[] = [
  'storm',
  'cold-values',
  'transactions',
  'held-pasts',
  'snapshots',
  'hot-keys',
  'membership',
  'hot-transactions',
  'hot-locks',
  'hot-sequences',
];

/**
 * The profiles on which `dead-entries` builds. They delete or expire keys and locks, and have something that must survive their
 * removal, such as revisions, tokens or backups.
 */
const DEAD_BASES: readonly ProfileName[] = [
  'mixed',
  'ranges',
  'backups',
  'hot-locks',
  'held-pasts',
  'transactions',
  'range-backups',
  'hot-keys',
  'cold-keys',
  'range-transactions',
  'storm',
  'snapshots',
  'cold-values',
];

/** Profiles with pages, blocks or snapshots to damage. */
const DAMAGE_BASES: readonly ProfileName[] = [
  'cold-keys',
  'storm',
  'held-pasts',
  'cold-keys',
  'transactions',
  'snapshots',
  'hot-keys',
];

/** The profiles in which a partition that moves between threads carries the most state. */
const THREAD_BASES: readonly ProfileName[] = [
  'storm',
  'hot-locks',
  'ranges',
  'cold-values',
  'transactions',
  'membership',
  'backups',
  'placement',
  'held-pasts',
  'snapshots',
  'hot-sequences',
  'range-transactions',
  'cold-keys',
  'range-backups',
];

function anyFeature({ seed }: KeyValueScenario): KeyValueScenario {
  return oneOf(FEATURES, seed);
}

/** Rotates through these profiles by seed. */
function oneOf(names: readonly ProfileName[], seed: number): KeyValueScenario {
  return profileScenario(names[(seed + names.length - 1) % names.length] ?? 'storm', seed);
}
