/** Draws the scenarios of a system that `defineSystem` made: its profiles, the default mix of those profiles, and the clients for each. */

import { keepTo, withDiskSwaps, type Assumptions } from '../faults/assumptions.js';
import { burstClients, BURSTS } from '../faults/bursts.js';
import type { Fault } from '../scenario/fault.js';
import type { Scenario, WorkloadSettings } from '../scenario/scenario.js';
import { asStorm, STORM_KINDS, withLostWrites, type StormKind } from '../faults/storm-kinds.js';
import { drawConditions, drawFaults } from '../faults/storm.js';
import { GENERIC_PROFILES, smooth, type GenericProfile } from '../faults/generic-profiles.js';
import {
  ABOUT_LASTING,
  LASTING_PROFILE,
  LASTING_TURNS,
  withLasting,
  withSpike,
} from '../faults/lasting-storms.js';
import { countLedGroups, groupsOf } from '../faults/node-groups.js';
import { drawPaces, ORDER_STORMS, type OrderStorm, type Paces } from '../faults/order-storms.js';
import { drawBelow, drawOne, streamOf } from '../world/chance.js';
import { ALL_PROFILES } from './choose-profile.js';
import { limitsIn, type CostLimits } from './cost-limits.js';
import { ENOUGH_SEEDS } from './property.js';
import type { ExtraProfile } from './sweep-storm.js';
import type { Profile } from './system.js';

/** The facts about a system that are needed to draw its scenarios. */
export interface StormPlan<Settings> {
  readonly name: string;
  readonly sizes: readonly number[];
  readonly settings: (below: (name: string, n: number) => number) => Settings;
  readonly paceMs: (settings: Settings) => number;
  readonly hasLeader: boolean;
  readonly versions: number;
  readonly assumes: Assumptions;
  readonly atMost: CostLimits;
  /**
   * Whether the system promises anything while only a bare majority of nodes works. If not, the faults end for all nodes in every
   * scenario.
   */
  readonly judgesMajority: boolean;
  /** The longest `staysForPaces` of the checks that must hold under load. Undefined if there are none. */
  readonly underLoadPaces: number | undefined;
  /** The names of the goals that need no fault. */
  readonly easyGoals: readonly string[];
  /** The workload settings that the author has fixed; undefined for a system without clients. */
  readonly workload: Partial<WorkloadSettings> | undefined;
}

const STORMS_OF_ORDER = { ...ORDER_STORMS, bursts: BURSTS };

type ProfileName = StormKind | keyof typeof STORMS_OF_ORDER | keyof typeof GENERIC_PROFILES;

/** The default sweep rotates through this list, so a kind that is listed twice runs twice as often. */
export const MIX: readonly ProfileName[] = [
  'steps',
  'rounds',
  'slow-network',
  'steps',
  'storm',
  'rounds',
  'steps',
  'slow-network',
  'contention',
  'shifting',
  'late-types',
  'short',
  'storm',
  'contention',
  'shifting',
  'late-types',
];

/** The profile of a seed in the default sweep of a user's system. */
function kindOfSeed(seed: number): ProfileName {
  return MIX[(seed + MIX.length - 1) % MIX.length] ?? 'storm';
}

/**
 * Cost limits are checked only without faults. So with limits, one seed in this many has no faults, and the others rotate through
 * the mix.
 */
const CALM_ONE_OF = 4;

/**
 * The seeds up to `after` only rotate through the mix, which has every kind of fault and finds most bugs. Of the later ones,
 * `count` in `of` are chains. They are drawn, because with a period some shards would get nothing else.
 *
 * A goal may need a fault that chains lack, such as a clock jump. So the mix keeps all seeds within which a goal must be reached.
 */
const CHAINS = { after: 3 * MIX.length, count: 3, of: 5 };

/**
 * Of the seeds up to `first`, those with these remainders by 6 end in a lasting condition. They are never those that leave a
 * minority down. Of the later seeds, one in `laterOneOf` is drawn.
 */
const LASTING = { first: 20, remainders: [2, 3, 0], laterOneOf: 8 };

/**
 * A spike costs as much as several runs. Of the first seeds, only `first` ends in one: it heals all nodes, and has no other condition.
 * In the profile `lasting`, one seed in `LASTING.first` does.
 */
const SPIKES = { first: 11, laterOneOf: 50 };

/** The scenario of a seed in the default sweep. */
export function sweepStormOf<Settings>(
  plan: StormPlan<Settings>,
  seed: number,
  goals: readonly string[],
): Scenario<Settings> {
  const storm = chainOfSeed(plan, seed, goals) ?? defaultStorm(plan, seed);
  if (isCalm(plan, seed)) return storm;
  const paceMs = plan.paceMs(storm.settings);
  const turn = lastingTurnOf(seed);
  if (turn !== undefined) return withLasting(plan, storm, paceMs, turn);
  return (hasSpike(seed) ? withSpike(plan, storm, paceMs) : undefined) ?? storm;
}

function hasSpike(seed: number): boolean {
  return seed >= 1 && seed <= LASTING.first
    ? seed === SPIKES.first
    : drawBelow(streamOf(seed, 'storm', 'has spike'), SPIKES.laterOneOf, 0) === 0;
}

function lastingTurnOf(seed: number): number | undefined {
  const { first, remainders, laterOneOf } = LASTING;
  if (seed < 1 || seed > first) {
    const stream = streamOf(seed, 'storm', 'has lasting');
    return drawBelow(stream, laterOneOf, 0) === 0
      ? drawBelow(stream, 3 * LASTING_TURNS.length, 1)
      : undefined;
  }
  const place = remainders.indexOf(seed % 6);
  return place < 0 ? undefined : remainders.length * Math.floor((seed - 1) / 6) + place;
}

/** A scenario of the profile `lasting`: a short run without faults, and then the condition. */
function lastingStorm<Settings>(plan: StormPlan<Settings>, seed: number, size?: number): Scenario<Settings> {
  const quiet = smooth({ ...stormOf(plan, 'short', seed, 0, size), faults: [] });
  const paceMs = plan.paceMs(quiet.settings);
  const spiked = seed % LASTING.first === 0 ? withSpike(plan, quiet, paceMs) : undefined;
  return spiked ?? withLasting(plan, quiet, paceMs, Math.max(0, seed - 1));
}

/** The chain that a sweep runs in place of `defaultStorm`, if any. */
function chainOfSeed<Settings>(
  plan: StormPlan<Settings>,
  seed: number,
  goals: readonly string[],
): Scenario<Settings> | undefined {
  const isChain =
    seed > lastSeedOfMix(plan, goals) &&
    drawBelow(streamOf(seed, 'storm', 'is chain'), CHAINS.of, 0) < CHAINS.count;
  return isChain && mayChain(plan) && !isCalm(plan, seed) ? stormOf(plan, 'chains', seed, 0) : undefined;
}

/** The profiles of the extra runs of a seed. The seeds of the mix get their chains in this way. */
export function extraProfilesOf<Settings>(
  plan: StormPlan<Settings>,
  seed: number,
  goals: readonly string[],
): readonly ExtraProfile[] {
  if (plan.assumes.linkMs !== undefined) return [];
  return seed <= lastSeedOfMix(plan, goals) && mayChain(plan) ? ['bursts', 'chains'] : ['bursts'];
}

function lastSeedOfMix<Settings>({ easyGoals }: StormPlan<Settings>, goals: readonly string[]): number {
  return goals.some((name) => !easyGoals.includes(name)) ? ENOUGH_SEEDS : CHAINS.after;
}

/** A chain needs links, and delays their messages. */
function mayChain<Settings>({ assumes, sizes }: StormPlan<Settings>): boolean {
  return assumes.linkMs === undefined && sizes.some(hasLinks);
}

function hasLinks(nodes: number): boolean {
  return nodes > 1;
}

function isCalm<Settings>({ atMost }: StormPlan<Settings>, seed: number): boolean {
  return limitsIn(atMost).length > 0 && seed % CALM_ONE_OF === 1;
}

export function defaultStorm<Settings>(
  plan: StormPlan<Settings>,
  seed: number,
  size?: number,
): Scenario<Settings> {
  if (limitsIn(plan.atMost).length === 0) return stormOf(plan, kindOfSeed(seed), seed, 0, size);
  const kind = isCalm(plan, seed) ? 'calm' : kindOfSeed(seed - Math.ceil(seed / CALM_ONE_OF));
  return stormOf(plan, kind, seed, 0, size);
}

export const SIZED_STORM = Symbol('sized storm');

export interface WithSizedStorm<Settings> {
  /** Draws a scenario with any number of nodes, and with the length of those in the default mix. @throws Error for an unknown profile. */
  readonly [SIZED_STORM]?: (profile: string, seed: number, nodes: number) => Scenario<Settings>;
}

export function sizedStorm<Settings>(plan: StormPlan<Settings>): WithSizedStorm<Settings> {
  return {
    [SIZED_STORM](profile, seed, nodes) {
      if (profile === ALL_PROFILES) return defaultStorm(plan, seed, nodes);
      if (profile === LASTING_PROFILE) return lastingStorm(plan, seed, nodes);
      if (profilesOf(plan).some(({ name }) => name === profile))
        return stormOf(plan, profile as ProfileName, seed, 0, nodes);
      throw new Error(`the system "${plan.name}" has no profile "${profile}"`);
    },
  };
}

export function profilesOf<Settings>(plan: StormPlan<Settings>): readonly Profile<Settings>[] {
  const abouts = [
    ...Object.entries<GenericProfile>(GENERIC_PROFILES).map(([name, { about }]) => [name, about] as const),
    ...Object.entries(STORM_KINDS),
    ...Object.entries(STORMS_OF_ORDER).map(([name, { about }]) => [name, about] as const),
  ];
  const storms = abouts.map(([name, about]): Profile<Settings> => ({
    name,
    about,
    storm: (seed) =>
      stormOf(plan, name as ProfileName, seed, Object.hasOwn(GENERIC_PROFILES, name) ? LONG_STORM_MS : 0),
  }));
  return [
    ...storms,
    { name: LASTING_PROFILE, about: ABOUT_LASTING, storm: (seed) => lastingStorm(plan, seed) },
  ];
}

/**
 * The range for the length of the fault phase, in multiples of `paceMs`. `CALM_PACES` is the time that the system has to recover
 * afterwards.
 */
const STORM_PACES: Paces = [24, 48];
const CALM_PACES = 120;
/**
 * A system may have slower timers than its `paceMs` says. So the fault-free phase lasts at least `MIN_CALM_MS`. In the profiles
 * of `GENERIC_PROFILES`, when asked for by name, the fault phase lasts at least `LONG_STORM_MS`.
 */
const MIN_CALM_MS = 60_000;
const LONG_STORM_MS = 45_000;
/**
 * In case the system's timers are slower than `paceMs`, a run continues until it has this number of events, but not beyond
 * `LONG_STORM_MS`.
 */
const MIN_EVENTS = 500;

/** See `NetworkSettings.duplicateBelow`. */
const DUPLICATE_BELOW = 16;

/** With `majorityProgresses`, one seed in this many leaves a minority down. It shares no factor with the length of `MIX`. */
const MINORITY_DOWN_ONE_OF = 3;

function stormOf<Settings>(
  plan: StormPlan<Settings>,
  profile: ProfileName,
  seed: number,
  leastMs: number,
  size?: number,
): Scenario<Settings> {
  // A fixed delay rules chains and bursts out, and their runs would have no faults at all.
  if ((profile === 'chains' || profile === 'bursts') && plan.assumes.linkMs !== undefined)
    return stormOf(plan, 'steps', seed, leastMs, size);
  const below = (name: string, n: number): number => drawBelow(streamOf(seed, 'setting', name), n, 0);
  const settings = plan.settings(below);
  const order: OrderStorm | undefined = isOrderStorm(profile) ? STORMS_OF_ORDER[profile] : undefined;
  const sizes = profile === 'chains' ? plan.sizes.filter(hasLinks) : plan.sizes;
  const drawnNodes = sizes[below('nodes', Math.max(1, sizes.length))] ?? 1;
  const hasFewest = order?.prefersFewNodes === true && drawBelow(streamOf(seed, 'storm', 'nodes'), 3, 0) > 0;
  const nodes = size ?? (hasFewest ? Math.min(drawnNodes, ...sizes) : drawnNodes);
  const paceMs = plan.paceMs(settings);
  const drawnMs = drawPaces(streamOf(seed, 'storm', 'length'), order?.length ?? STORM_PACES, paceMs, 0);
  const drawn = drawClients(
    plan.workload && {
      ...(profile === 'calm' && clientsWithLongTimeout(plan.atMost, paceMs)),
      ...(order?.clients !== undefined && { clients: order.clients }),
      ...plan.workload,
    },
    seed,
    paceMs,
    Math.max(leastMs, drawnMs),
    order?.think,
  );
  const isBurst = profile === 'bursts';
  const burst = isBurst &&
    plan.workload && { ...burstClients(seed, paceMs, plan.hasLeader), ...plan.workload };
  const workload = { ...drawn.workload, ...burst };
  const atMs = drawn.atMs + (isBurst ? (workload.beginMs ?? 0) : 0);
  const groups = groupsOf(plan.assumes, nodes);
  const shape = {
    seed,
    nodes,
    groups: plan.hasLeader ? countLedGroups(plan.assumes, nodes) : 0,
    versions: plan.versions,
    paceMs,
    gapUnitMs: Math.max(paceMs, Math.ceil(leastMs / 90)),
  };
  const conditions = drawConditions(shape);
  const base: Scenario<Settings> = {
    system: plan.name,
    seed,
    draws: 'by time',
    nodes,
    settings,
    ...conditions,
    network: { ...conditions.network, duplicateBelow: DUPLICATE_BELOW },
    workload,
    faults: [],
    calm: {
      heal: plan.judgesMajority ? conditions.calm.heal : 'all',
      atMs,
      limitMs: Math.max(
        MIN_CALM_MS,
        CALM_PACES * Math.max(paceMs, plan.assumes.linkMs ?? 0),
        60 * workload.clientTimeoutMs,
      ),
    },
    minimumMs: atMs,
    ...(!isBurst && { linger: { events: MIN_EVENTS, untilMs: LONG_STORM_MS } }),
    expect: 'service',
    budgets: { maxEvents: 2_000_000, maxCheckSteps: 4_000_000 },
  };
  const { assumes } = plan;
  const leavesMinorityDown =
    assumes.majorityProgresses === true && profile !== 'calm' && seed % MINORITY_DOWN_ONE_OF === 1;
  const assumed = (storm: Scenario<Settings>): Scenario<Settings> =>
    keepTo(
      assumes,
      leavesMinorityDown
        ? { ...storm, calm: { ...storm.calm, heal: 'quorum', othersStayDown: true } }
        : storm,
      paceMs,
    );
  if (isOrderStorm(profile))
    return assumed(withDiskSwaps(assumes, STORMS_OF_ORDER[profile].draw(base, paceMs), paceMs));
  if (isStormKind(profile))
    return assumed(withDiskSwaps(assumes, withLostWrites(asStorm(profile, base, paceMs), paceMs), paceMs));
  const { kinds, change = (storm) => storm }: GenericProfile = GENERIC_PROFILES[profile];
  const dense = {
    ...base,
    faults: drawFaults(shape, atMs, kinds).faults.filter((fault) => mayBeDrawn(fault, nodes)),
  };
  return assumed(change(kinds === undefined ? withDiskSwaps(assumes, dense, paceMs) : dense, groups));
}

/**
 * Raises the clients' timeout above the limit `atMost.answerMs`. A client that gave up earlier could not tell whether its answer
 * was in time.
 */
function clientsWithLongTimeout({ answerMs }: CostLimits, paceMs: number): Partial<WorkloadSettings> {
  return answerMs === undefined ? {} : { clientTimeoutMs: Math.ceil(2 * Math.max(answerMs, paceMs)) };
}

function isOrderStorm(name: string): name is keyof typeof STORMS_OF_ORDER {
  return Object.hasOwn(STORMS_OF_ORDER, name);
}

function isStormKind(name: string): name is StormKind {
  return Object.hasOwn(STORM_KINDS, name);
}

/**
 * Whether the fault applies to a user's machine. Its disks are never destroyed, it gets no reports of free space, and a single
 * node has no links.
 */
function mayBeDrawn(fault: Fault, nodes: number): boolean {
  const { type } = fault;
  if (nodes === 1 && ('side' in fault || type === 'Partial')) return false;
  return type !== 'LowDisk' && type !== 'BitRot' && type !== 'LoseDisk';
}

/** The maximum number of operations of an ordinary client, so that values such as `1000 * client + number` stay distinct. */
const MAX_OPERATIONS = 800;

/**
 * Draws the settings of clients that work from the start until the faults end, and the length `atMs` of the fault phase. If the
 * author has fixed `operationsPerClient` and `thinkMs`, the fault phase is at least as long as their product. It is never
 * shortened to that product, because operations may take far longer than the pauses.
 */
function drawClients(
  fixed: Partial<WorkloadSettings> | undefined,
  seed: number,
  paceMs: number,
  drawnMs: number,
  think: Paces = [1 / 8, 2],
): { readonly atMs: number; readonly workload: WorkloadSettings } {
  const stream = streamOf(seed, 'storm', 'clients');
  const { operationsPerClient: count, thinkMs: fixedThinkMs } = fixed ?? {};
  const atMs = Math.max(drawnMs, (count ?? 10) * (fixedThinkMs ?? 0));
  const thinkMs =
    count === undefined
      ? Math.max(Math.ceil((2 * atMs) / MAX_OPERATIONS), drawPaces(stream, think, paceMs, 1))
      : Math.ceil(atMs / Math.max(1, count));
  const workload: WorkloadSettings = {
    clients: fixed === undefined ? 0 : drawOne(stream, [3, 4, 5], 0, 2),
    operationsPerClient: Math.min(
      MAX_OPERATIONS,
      10 + Math.ceil((2 * atMs) / Math.max(1, fixedThinkMs ?? thinkMs)),
    ),
    thinkMs,
    clientTimeoutMs: drawPaces(stream, [1 / 2, 2], paceMs, 3),
    giveUpChance: 0,
    skip: [],
    untilCalm: count === undefined,
    finalRequests: 'answers and reads',
    ...fixed,
  };
  return { atMs, workload };
}
