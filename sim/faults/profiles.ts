/**
 * Profiles: scenarios of one flavour, by name, for sweeps that look for something in particular.
 *
 * Each is the storm of a seed (`key-value/storm.ts`) with only some kinds of fault, or with some settings of its own.
 */

import { withTrueDrift } from '../key-value/leases.js';
import { membershipStorm, stormScenario } from '../key-value/storm.js';
import type { KeyValueScenario, ServiceKind } from '../key-value/settings.js';
import { takeRangeBackups } from '../backups/scenarios.js';
import { placeReplicas, splitAndMerge, splitUnderTransactions } from '../ranges/scenarios.js';
import { withThreads } from '../threads/scenarios.js';
import { drawBelow, drawBetween, drawOne, streamOf } from '../world/chance.js';
import type { Fault } from './fault.js';
import { suggest } from './shape.js';
import { drawConditions, drawFaults, type FaultKind } from './storm.js';
import { smooth, WEATHERS } from './weather.js';

interface Profile {
  readonly about: string;
  /** The kinds of fault that are drawn; those of the storm when absent. */
  readonly kinds?: readonly FaultKind[];
  readonly change?: (storm: KeyValueScenario) => KeyValueScenario;
  /**
   * How many seeds it gets in each round of the default sweep; 1 when absent, so that a new profile is part of it at once. More go to those
   * that find what no other does, and fewer to those whose faults the storms have too.
   */
  readonly share?: number;
}

/** What makes somebody else lead. */
const UNSEATING: readonly FaultKind[] = ['Depose', 'Isolate', 'Deafen', 'Pause', 'Crash', 'HandOver'];

const PROFILES = {
  calm: WEATHERS.calm,
  storm: { share: 8, ...WEATHERS.storm },
  partitions: WEATHERS.partitions,
  crashes: WEATHERS.crashes,
  'slow-disks': WEATHERS['slow-disks'],
  clocks: WEATHERS.clocks,
  leases: {
    about: 'Leaders whose clocks run slow are cut off, and most reads are by lease, at followers or stale.',
    change: slowLeaders,
  },
  churn: WEATHERS.churn,
  'lossy-network': WEATHERS['lossy-network'],
  membership: {
    share: 6,
    about: 'A storm over a cluster whose members come and go.',
    change: ({ seed }) => membershipStorm(seed),
  },
  blackouts: WEATHERS.blackouts,
  losses: WEATHERS.losses,
  idle: WEATHERS.idle,
  'five-nodes': { about: 'A storm over five nodes.', change: (storm) => redraw(storm, 5) },
  snapshots: {
    share: 3,
    about: 'Snapshots all the time and in small parts, for nodes that are often away.',
    kinds: ['Pause', 'Isolate', 'Mute', 'Deafen', 'Crash', 'SlowLink', 'Lag', 'Depose'],
    change: takeSnapshots,
  },
  'cold-values': {
    share: 5,
    about:
      'All values lie on the disk alone, from where they are read and where they are dropped all the time.',
    kinds: ['Pause', 'Isolate', 'Crash', 'SlowDisk', 'Depose'],
    change: keepNoValues,
  },
  'cold-keys': {
    // The default sweep has it in every `COLD_EVERY`th seed, whichever profile that has.
    share: 0,
    about: 'The other profiles in turn, with little or no memory for keys.',
    change: ({ seed }): KeyValueScenario => keepFewKeys(shortenCommits(turnOf(profileInRound(seed), seed))),
  },
  'hot-locks': {
    about: 'Many clients take and give back a few locks, and those who lead change often.',
    kinds: UNSEATING,
    change: (storm) => crowd(storm, 'locks'),
  },
  'hot-sequences': {
    share: 3,
    about: 'Many clients take values of a few sequences, which change, and so do those who lead.',
    kinds: UNSEATING,
    change: (storm) => crowd(storm, 'sequences'),
  },
  'hot-keys': {
    about: 'Many clients write and read a few keys with short lives, and those who lead change often.',
    kinds: UNSEATING,
    change: (storm) => crowd(storm, 'timed keys'),
  },
  'held-pasts': {
    share: 4,
    about:
      'Clients hold the past of a few keys and read it, while it is written over, and those who lead change often.',
    kinds: UNSEATING,
    change: holdPasts,
  },
  transactions: {
    share: 5,
    about: 'Clients run transactions over several partitions, and nodes crash all the time.',
    change: transact,
  },
  'short-commits': {
    // The default sweep has them in every second seed.
    share: 0,
    about:
      'Transactions whose last prepare carries the decision, and scripts without locks, with crashes, late messages or contention.',
    change: (storm) =>
      shortenCommits(storm.seed % 2 === 0 ? transact(storm) : delay(contend(ofKinds(storm, UNSEATING)))),
  },
  yielding: {
    // The default sweep adds them to the scenarios of others; see `yieldsInSweep`.
    share: 0,
    about:
      'Yielding and normal transactions on a few keys, with changes of leader, late messages or crashes.',
    change: (storm) => addYielding(yieldingGround(storm)),
  },
  'cold-transactions': {
    share: 4,
    about: 'Transactions on keys whose values lie on the disk alone, and nodes crash all the time.',
    change: (storm) => keepNoValues(transact(storm)),
  },
  'hot-transactions': {
    share: 3,
    about: 'Many clients run transactions on a few keys until they commit, and those who lead change often.',
    kinds: UNSEATING,
    change: contend,
  },
  'late-transactions': {
    share: 2,
    about:
      'Many clients run transactions on a few keys, over a network that repeats messages and is often late.',
    kinds: ['Lag', 'SlowLink', 'Squall', 'Pause'],
    change: (storm) => delay(contend(storm)),
  },
  'commit-steps': {
    share: 4,
    about:
      'A few transactions over three partitions in fair weather, and some blows that fall between any two steps of them.',
    kinds: [],
    change: strikeAtCommits,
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
    // Its requests would change the runs of the default sweep.
    share: 0,
    about:
      'Other profiles in turn, with an operator who takes backups. Each is restored and compared with the logs.',
    change: ({ seed }): KeyValueScenario => takeBackups(seed),
  },
  ranges: {
    // The default sweep gives these three the seeds of others; see `profileOfSeed`.
    share: 0,
    about:
      'Ranges are split and merged under writes, expiries, held pasts and scans, with crashes between the steps.',
    change: splitAndMerge,
  },
  'range-transactions': {
    share: 0,
    about: 'Ranges are split and merged under sessions, scripts and range locks that cross their borders.',
    change: splitUnderTransactions,
  },
  placement: {
    share: 0,
    about:
      'Partitions have replicas on some nodes. Replicas move, ranges split, and nodes join, leave and die.',
    change: placeReplicas,
  },
  'range-backups': {
    share: 0,
    about: 'The three profiles of ranges and placement in turn, with an operator who takes backups.',
    change: takeRangeBackups,
  },
  threads: {
    // The default sweep adds them to the scenarios of others; see `hasThreadsInSweep`.
    share: 0,
    about:
      'The other profiles in turn, on nodes with several threads that stall, and between which partitions move.',
    change: ({ seed }): KeyValueScenario => withThreads(threadsGround(seed)),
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

export type ProfileName = keyof typeof PROFILES;

/** All profiles, in the order of their documentation. */
export const profileNames = Object.keys(PROFILES) as readonly ProfileName[];

/** What a sweep runs by default: its seeds take turns at all profiles. */
export const ALL_PROFILES = 'all';

/** The profiles of one round of the default sweep, each as often as its share says, and spread over the round. */
const ROUND: readonly ProfileName[] = spread(
  profileNames.map((name) => ({ name, share: (PROFILES[name] as Profile).share ?? 1 })),
);

/** Whoever is furthest behind its share comes next, and of several the first. */
function spread(
  shares: readonly { readonly name: ProfileName; readonly share: number }[],
): readonly ProfileName[] {
  const total = shares.reduce((sum, { share }) => sum + share, 0);
  const given = new Map<ProfileName, number>();
  return Array.from({ length: total }, (_, place) => {
    const behind = ({ name, share }: (typeof shares)[number]): number =>
      share * (place + 1) - (given.get(name) ?? 0) * total;
    const next = shares.reduce((most, each) => (behind(each) > behind(most) ? each : most));
    given.set(next.name, (given.get(next.name) ?? 0) + 1);
    return next.name;
  });
}

const STARTS = streamOf(0, 'fault', 'start of a round');

const OF_RANGES: readonly ProfileName[] = ['ranges', 'range-transactions', 'placement'];
const RANGE_SEEDS = streamOf(0, 'fault', 'ranges and placement');

/** The bug bank is measured with so many seeds, so later additions leave their runs as they are. */
const MEASURED_SEEDS = 150;

/** The profile of a seed in the default sweep. After the first seeds, a quarter is drawn for ranges and placement. */
export function profileOfSeed(seed: number): ProfileName {
  const drawn =
    seed > MEASURED_SEEDS ? OF_RANGES[drawBelow(RANGE_SEEDS, 4 * OF_RANGES.length, seed)] : undefined;
  return drawn ?? profileInRound(seed);
}

/** Each round begins at a place of its own, so that seeds which are picked at regular distances, as for a shard, meet all profiles. */
function profileInRound(seed: number): ProfileName {
  const place = Math.max(0, seed - 1);
  const round = Math.floor(place / ROUND.length);
  const start = round === 0 ? 0 : drawBelow(STARTS, ROUND.length, round);
  return ROUND[(start + place) % ROUND.length] ?? 'storm';
}

/** Those that lay stress on something which the default storms have little of. */
export const FLAVOURS: readonly ProfileName[] = profileNames.filter(
  (name) =>
    ![
      'calm',
      'storm',
      'idle',
      'commit-steps',
      'knots',
      'hasty-scripts',
      'line',
      'big',
      'cold-keys',
      'short-commits',
      'yielding',
      'backups',
      'ranges',
      'range-transactions',
      'placement',
      'range-backups',
      'threads',
    ].includes(name),
);

/** What a profile is, in a sentence. */
export function describeProfile(name: ProfileName): string {
  return PROFILES[name].about;
}

/** What these look for needs many faults one after the other. */
const WHOLE: readonly ProfileName[] = ['storm', 'membership'];
/** Shorter scenarios stay as they are. */
const SHORT_MS = 20_000;

/** In the default sweep most scenarios are half as long: two short ones find more than a long one. */
function turnOf(name: ProfileName, seed: number): KeyValueScenario {
  const scenario = scenarioOf(name, seed);
  const { calm, faults, workload, minimumMs } = scenario;
  if (WHOLE.includes(name) || calm.atMs <= SHORT_MS) return scenario;
  const atMs = Math.floor(calm.atMs / 2);
  const inTime = faults.filter((fault) => fault.atMs < atMs);
  return {
    ...scenario,
    faults: inTime.map((fault) =>
      'untilMs' in fault ? { ...fault, untilMs: Math.min(fault.untilMs, atMs) } : fault,
    ),
    workload: { ...workload, operationsPerClient: Math.ceil(workload.operationsPerClient / 2) },
    calm: { ...calm, atMs },
    minimumMs: Math.floor(minimumMs / 2),
  };
}

/**
 * The scenario of a seed under a profile; under `all`, that of the profile whose turn it is, which may be shortened.
 *
 * @throws Error that names the profiles, when there is none of this name.
 * @example scenarioOf('partitions', 7)
 */
export function scenarioOf(name: string, seed: number): KeyValueScenario {
  if (name === ALL_PROFILES) {
    const scenario = sweepScenario(profileOfSeed(seed), seed);
    return hasThreadsInSweep(seed) ? withThreads(scenario) : scenario;
  }
  if (!Object.hasOwn(PROFILES, name)) {
    throw new Error(
      `there is no profile "${name}". ${suggest(name, [...profileNames, ALL_PROFILES])} All: ${profileNames.join(', ')}; ` +
        `${ALL_PROFILES} takes them in turn`,
    );
  }
  const { kinds, change }: Profile = PROFILES[name as ProfileName];
  const storm = stormScenario(seed);
  const flavoured = kinds === undefined ? storm : ofKinds(storm, kinds);
  return withTrueDrift(change === undefined ? flavoured : change(flavoured));
}

/** What the default sweep makes of a profile, before it adds threads. */
function sweepScenario(profile: ProfileName, seed: number): KeyValueScenario {
  // These draw short commits, yielding and cold keys themselves.
  if (OF_RANGES.includes(profile)) return scenarioOf(profile, seed);
  const plain = turnOf(profile, seed);
  const turn = yieldsInSweep(seed) ? addYielding(plain) : plain;
  const scenario = seed % 2 === 0 ? shortenCommits(turn) : turn;
  return seed % COLD_EVERY === 0 ? keepFewKeys(scenario) : scenario;
}

const THREAD_SEEDS = streamOf(0, 'fault', 'several threads');

/** A quarter of the seeds, after the first ones. */
function hasThreadsInSweep(seed: number): boolean {
  return seed > MEASURED_SEEDS && drawBelow(THREAD_SEEDS, 4, seed) === 0;
}

/** Ranges, placement, backups and cold keys come early here: a move of a partition has most to carry there. */
function threadsGround(seed: number): KeyValueScenario {
  if (seed % 10 === 7) return scenarioOf(seed % 20 === 7 ? 'backups' : 'range-backups', seed);
  if (seed % 5 === 3) return scenarioOf(OF_RANGES[seed % OF_RANGES.length] ?? 'ranges', seed);
  const scenario = sweepScenario(profileInRound(seed), seed);
  return seed % COLD_EVERY === 4 ? keepFewKeys(scenario) : scenario;
}

/** The storm with these kinds of fault alone: nobody joins, and nobody leaves. */
function ofKinds(storm: KeyValueScenario, kinds: readonly FaultKind[]): KeyValueScenario {
  const settled = { ...storm, spares: 0 };
  return { ...settled, ...drawFaults(shoreOf(settled), storm.calm.atMs, kinds) };
}

function shoreOf({ seed, nodes, spares = 0, settings }: KeyValueScenario): Parameters<typeof drawFaults>[0] {
  const { partitions, node } = settings;
  return {
    seed,
    nodes,
    spares,
    takesOrders: true,
    groups: partitions,
    versions: 2,
    paceMs: node.electionTimeoutMs,
  };
}

/** The same storm over so many nodes. */
function redraw(storm: KeyValueScenario, nodes: number): KeyValueScenario {
  const shore = { ...shoreOf(storm), nodes };
  const conditions = drawConditions(shore);
  return { ...storm, nodes, ...conditions, ...drawFaults(shore, conditions.calm.atMs) };
}

/**
 * Again and again a leader's clock runs at less than half its rate, and the leader is cut off: its lease lasts for long in
 * true time, while the others elect another leader, and clients go on to ask both.
 */
function slowLeaders(storm: KeyValueScenario): KeyValueScenario {
  const { seed, settings, workload, calm } = storm;
  const electionTimeoutMs = 10 * settings.node.heartbeatIntervalMs;
  const stream = streamOf(seed, 'fault', 'slow leaders');
  const faults: Fault[] = [];
  let atMs = 2 * electionTimeoutMs;
  for (let strike = 1; atMs < calm.atMs - 10 * electionTimeoutMs; strike += 1) {
    const target = { leaderOf: drawBetween(stream, 1, settings.partitions, strike, 1) };
    const untilMs = atMs + 8 * electionTimeoutMs;
    const cutMs = atMs + drawBetween(stream, 1, electionTimeoutMs, strike, 2);
    faults.push({ type: 'ClockDrift', atMs, untilMs, target, driftPpm: -600_000 });
    faults.push({ type: 'Isolate', atMs: cutMs, untilMs, target });
    atMs += drawBetween(stream, 10, 16, strike, 3) * electionTimeoutMs;
  }
  return {
    ...storm,
    settings: {
      ...settings,
      keys: 2,
      readPercent: 60,
      specialReadPercent: 90,
      node: { ...settings.node, electionTimeoutMs, leaseMs: electionTimeoutMs },
    },
    workload: { ...workload, thinkMs: Math.min(workload.thinkMs, 120) },
    faults,
    expect: 'service',
  };
}

/** Nothing is kept for a follower that missed it, and what it is sent instead takes many small messages. */
function takeSnapshots(storm: KeyValueScenario): KeyValueScenario {
  const { settings, workload } = storm;
  const often = { snapshotEveryEntries: 1, snapshotPercentOfRecords: 0, keepEntries: 0, maxKeepEntries: 0 };
  const inParts = { snapshotChunkBytes: 40, maxInflightChunks: 1 };
  return {
    ...storm,
    settings: { ...settings, node: { ...settings.node, ...often, ...inParts } },
    workload: { ...workload, thinkMs: Math.max(workload.thinkMs, 120) },
  };
}

/** No value stays in memory, and what is written down of them is soon of no use. */
function keepNoValues(storm: KeyValueScenario): KeyValueScenario {
  const { settings } = storm;
  const apart = { separateValuesFrom: 1, maxValueBytesInMemory: 0, maxValueReads: 1_000 };
  const often = { snapshotEveryEntries: 3, snapshotPercentOfRecords: 0, snapshotEveryValueBytes: 40 };
  return { ...storm, settings: { ...settings, node: { ...settings.node, ...apart, ...often } } };
}

function shortenCommits(scenario: KeyValueScenario): KeyValueScenario {
  const { settings } = scenario;
  return { ...scenario, settings: { ...settings, node: { ...settings.node, shortCommits: 1 } } };
}

/** Every fifth seed, after the first ones. */
function yieldsInSweep(seed: number): boolean {
  return seed > MEASURED_SEEDS && seed % 5 === 1;
}

/** Where there are transactions, some yield, and all detect lost locks. */
function addYielding(scenario: KeyValueScenario): KeyValueScenario {
  const { settings } = scenario;
  if (settings.transactions === undefined) return scenario;
  const transactions = { ...settings.transactions, yielding: true };
  return {
    ...scenario,
    settings: { ...settings, transactions, node: { ...settings.node, detectLostLocks: 1 } },
  };
}

/** Contention, in turn with crashes between the steps of commits, with changes of leader, and with crashes and late copies of messages. */
function yieldingGround(storm: KeyValueScenario): KeyValueScenario {
  const { seed } = storm;
  const contended = contend(seed % 3 === 1 ? ofKinds(storm, UNSEATING) : strikeAtCommits(ofKinds(storm, [])));
  const { settings, network } = contended;
  // Registers are written without being read, so only the locks protect them.
  const transactions = {
    percent: 100,
    keys: 3,
    insists: false,
    ...(seed % 4 < 2 && { kind: 'registers' as const }),
  };
  // Late by about the time that a transaction takes.
  const late = { inOrder: false, slowChance: 300_000, slowMaxDelayUs: 150_000, duplicateChance: 500_000 };
  const ground = {
    ...contended,
    network: seed % 3 === 2 ? { ...network, ...late } : network,
    settings: { ...settings, transactions },
  };
  return seed % 2 === 0 ? shortenCommits(ground) : ground;
}

/** What is hardest for a backup: open transactions, snapshots, cold data, expiries, trimmed history, wrong clocks, new members. */
const BACKUP_GROUNDS: readonly ProfileName[] = [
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

function takeBackups(seed: number): KeyValueScenario {
  const plain = turnOf(
    BACKUP_GROUNDS[(seed + BACKUP_GROUNDS.length - 1) % BACKUP_GROUNDS.length] ?? 'storm',
    seed,
  );
  const turn = seed % 2 === 0 ? shortenCommits(plain) : plain;
  const scenario = seed % 4 < 2 ? keepFewKeys(turn) : turn;
  return { ...scenario, settings: { ...scenario.settings, backups: true } };
}

const COLD_EVERY = 8;

/** Keys are evicted, written back and loaded all the time. */
function keepFewKeys(scenario: KeyValueScenario): KeyValueScenario {
  const { settings, seed, calm } = scenario;
  const stream = streamOf(seed, 'fault', 'cold keys');
  const few = {
    maxKeyBytesInMemory: drawOne(stream, [0, 0, 3_000, 10_000, 100_000], 0),
    hotRevisions: drawOne(stream, [1, 1, 3], 1),
  };
  // An entry may take a read and a write of the disk before the next one is applied.
  return {
    ...scenario,
    settings: { ...settings, node: { ...settings.node, ...few } },
    calm: { ...calm, limitMs: 3 * calm.limitMs },
  };
}

/** So many clients on so few things of one kind that they meet all the time. */
function crowd(storm: KeyValueScenario, serviceKind: ServiceKind): KeyValueScenario {
  const { settings, workload } = storm;
  return {
    ...storm,
    settings: { ...settings, services: 100, serviceKind },
    workload: { ...workload, clients: 12, operationsPerClient: 100, thinkMs: 120 },
  };
}

/** Group 0 has the holds. Who reads the past means to do so for longer than it would be kept, and it lies on the disk. */
function holdPasts(storm: KeyValueScenario): KeyValueScenario {
  const crowded = crowd(storm, 'held pasts');
  const { settings, workload, seed, calm } = crowded;
  const stream = streamOf(seed, 'fault', 'retention');
  const past = {
    separateValuesFrom: drawOne(stream, [1, 4_096], 4),
    maxValueBytesInMemory: drawOne(stream, [0, 0, 2_000, 1_000_000], 0),
    persistentRevisionRetentionCount: drawOne(stream, [0, 18, 40], 1),
    persistentRevisionRetentionAgeMs: drawOne(stream, [0, 2_000, 10_000], 2),
    persistentRevisionCleanupMs: drawOne(stream, [300, 2_000], 3),
  };
  return {
    ...crowded,
    settings: { ...settings, node: { ...settings.node, meta: true, ...past } },
    // All the past has to be sent to a replica that lost touch, on slow disks page by page (seeds 33 and 52); and it is much that is
    // still to be done where the log takes one entry at a time (seed 198).
    calm: { ...calm, limitMs: 6 * calm.limitMs },
    workload: { ...workload, clients: 6, operationsPerClient: 250, thinkMs: 60 },
  };
}

/** Transactions alone, and besides the storm crashes so often that they come between any two steps of a commit. */
function transact(storm: KeyValueScenario): KeyValueScenario {
  const { seed, settings, workload, calm, nodes } = storm;
  const partitions = Math.max(3, settings.partitions);
  const stream = streamOf(seed, 'fault', 'crashes among transactions');
  const everyMs = drawOne(stream, [700, 1_500, 4_000], 0);
  const crashes: Fault[] = [];
  for (let strike = 1, atMs = everyMs; atMs < calm.atMs; strike += 1) {
    const downMs = drawBetween(stream, 20, 500, strike, 1);
    const target =
      drawBelow(stream, 2, strike, 2) === 0
        ? { leaderOf: drawBetween(stream, 1, partitions, strike, 3) }
        : { node: drawBetween(stream, 1, nodes, strike, 4) };
    const untilMs = Math.min(calm.atMs, atMs + downMs);
    crashes.push(
      drawBelow(stream, 2, strike, 5) === 0
        ? { type: 'CrashAtWrite', atMs, downMs: untilMs - atMs, target }
        : { type: 'Crash', atMs, untilMs, target },
    );
    atMs += drawBetween(stream, everyMs >>> 2, 2 * everyMs, strike, 6);
  }
  return {
    ...storm,
    settings: { ...settings, partitions, transactions: { percent: 100, keys: 6, insists: false } },
    workload: { ...workload, clients: 8, operationsPerClient: 30, thinkMs: 300 },
    calm: withReaping(calm),
    faults: [...storm.faults, ...crashes].sort((a, b) => a.atMs - b.atMs),
  };
}

/** The session of a client that is gone is taken away 15 seconds after its time, which may be 20 seconds. */
function withReaping(calm: KeyValueScenario['calm']): KeyValueScenario['calm'] {
  return { ...calm, limitMs: calm.limitMs + 40_000 };
}

/** Nobody is turned away for ever, however many want the same keys. */
function contend(storm: KeyValueScenario): KeyValueScenario {
  const { settings, workload, calm } = storm;
  return {
    ...storm,
    settings: {
      ...settings,
      partitions: Math.max(2, settings.partitions),
      transactions: { percent: 100, keys: 2, insists: true },
    },
    workload: { ...workload, clients: 10, operationsPerClient: 15, thinkMs: 120 },
    calm: withReaping(calm),
  };
}

/** Runs so short that a thousand of them cost what a few storms of transactions do: the blows fall where transactions are. */
function strikeAtCommits(storm: KeyValueScenario): KeyValueScenario {
  const fair = smooth(storm);
  const { seed, settings, workload, calm } = fair;
  const [nodes, partitions] = [3, 3];
  const stream = streamOf(seed, 'fault', 'blows at commits');
  const blows = Array.from({ length: drawBetween(stream, 2, 6, 0) }, (_, i): Fault => {
    const atMs = drawBetween(stream, 300, 2_200, i, 1);
    const downMs = drawBetween(stream, 20, 800, i, 2);
    const untilMs = atMs + downMs;
    const target =
      drawBelow(stream, 2, i, 3) === 0
        ? { leaderOf: drawBetween(stream, 1, partitions, i, 4) }
        : { node: drawBetween(stream, 1, nodes, i, 5) };
    const type = drawOne(stream, ['Crash', 'CrashAtWrite', 'Pause', 'Isolate', 'Mute'] as const, i, 6);
    return type === 'CrashAtWrite' ? { type, atMs, downMs, target } : { type, atMs, untilMs, target };
  });
  return {
    ...fair,
    nodes,
    spares: 0,
    settings: {
      ...settings,
      partitions,
      transactions: { percent: 100, keys: drawOne(stream, [2, 4, 6], 7), insists: false },
    },
    workload: {
      ...workload,
      clients: drawBetween(stream, 1, 4, 8),
      operationsPerClient: 8,
      thinkMs: drawOne(stream, [1, 20, 100], 9),
    },
    faults: blows.sort((a, b) => a.atMs - b.atMs),
    calm: withReaping({ ...calm, atMs: 6_000 }),
    minimumMs: 6_500,
  };
}

/** What was taken for lost may still come, when others have been and gone. */
function delay(storm: KeyValueScenario): KeyValueScenario {
  const late = { inOrder: false, slowChance: 100_000, slowMaxDelayUs: 1_500_000, duplicateChance: 200_000 };
  return { ...storm, network: { ...storm.network, ...late } };
}

/** Everybody waits for locks, and whoever leads stays: with him the locks would go, and the line. */
function tangle(storm: KeyValueScenario, keys: number): KeyValueScenario {
  const calm = smooth(storm);
  const { settings, workload } = calm;
  return {
    ...calm,
    settings: {
      ...settings,
      transactions: { percent: 100, kind: 'knots', keys, insists: true, orderly: true },
      node: { ...settings.node, meta: false, checksIdentity: false, maxConcurrentSessions: 0 },
    },
    workload: { ...workload, clients: 8, operationsPerClient: 4, thinkMs: 20 },
  };
}

/** More scripts than can be served, over several partitions. */
function hurry(storm: KeyValueScenario): KeyValueScenario {
  const { settings, workload, ...fair } = tangle(storm, 6);
  // Over fewer all the lists of these clients are in one of them.
  const partitions = Math.max(3, settings.partitions);
  return {
    ...fair,
    settings: {
      ...settings,
      partitions,
      transactions: { percent: 100, kind: 'scripts', keys: 6, insists: false, orderly: true },
    },
    workload: { ...workload, clients: 24, operationsPerClient: 20, thinkMs: 20 },
  };
}
