/**
 * Guided search: chooses the next scenario by the coverage of the earlier ones.
 *
 * This is greybox fuzzing (as in AFLFast) with scenarios as inputs. Rare coverage points cluster: of those that fewer than a
 * tenth of the runs reach, half are reached by the best fifth of the runs. And mutations of a scenario reach its points several
 * times as often as unrelated scenarios do. So the guide takes a scenario that reached many rare points, or one rare point, and
 * tries its neighbours: the same scenario with another seed, with other network and disk conditions, or with a few faults
 * changed. Neighbours keep the settings, so a third of all scenarios are still drawn fresh. No bug then needs more than three
 * times as many runs as without the guide.
 *
 * Most of a run's coverage depends on its settings. So if a system has several focused profiles, another third of the scenarios
 * come from those. A multi-armed bandit chooses among them, with a reward for every rare point that is reached.
 */

import { withoutLasting } from '../scenario/lasting.js';
import { changesMembers, type Fault } from '../scenario/fault.js';
import type { Scenario } from '../scenario/scenario.js';
import { formOf } from '../system/form-of.js';
import type { Report } from '../system/run.js';
import type { HintedSystem } from '../system/system.js';
import { draw, drawBelow, drawChance, drawOne, streamOf, type Stream } from '../world/chance.js';

export interface Guide<Settings> {
  /** The `number`th scenario, counted from 1: a fresh one, or a neighbour of one that reached a rare coverage point. */
  next(number: number): Scenario<Settings>;
  /** Gives the guide the result of a scenario. Returns the coverage points that no earlier one had reached. */
  learn(scenario: Scenario<Settings>, report: Report): readonly string[];
}

/** The number of fresh scenarios that run before any coverage point counts as rare. */
const WARM_UP = 32;
/** The chance, per million, that a scenario after the warm-up is fresh. */
const FRESH = 350_000;
/**
 * For a system with focused profiles (`flavours`): `FOCUSED_SHARE` is the chance, per million, that a scenario comes from one of
 * them. `FRESH_OF_THE_OTHERS` is the chance that any other scenario is fresh and not a mutation. That gives each of the three
 * sources a third.
 */
const FOCUSED_SHARE = 333_333;
const FRESH_OF_THE_OTHERS = 500_000;
/** A coverage point is rare if at most one in this many runs has reached it. */
const RARE = 10;
/** How many of the latest scenarios are remembered: `BEARERS` for each rare coverage point, and `REMEMBERED` in all. */
const BEARERS = 8;
const REMEMBERED = 512;
/** The size of a tournament: of this many drawn scenarios, the one with the rarest coverage is taken. */
const ROUNDS = 6;

interface Memory<Settings> {
  readonly scenario: Scenario<Settings>;
  readonly reached: readonly string[];
}

/** One coverage point, with the number of runs and the latest scenarios that reached it. */
interface Feature<Settings> {
  runs: number;
  readonly bearers: Scenario<Settings>[];
}

/** One arm of the multi-armed bandit: a focused profile, with its number of runs and its reward. */
interface Arm<Settings> {
  readonly storm: (seed: number) => Scenario<Settings>;
  runs: number;
  /** The reward: the number of rare coverage points that these runs reached. */
  paid: number;
}

type Features<Settings> = ReadonlyMap<string, Feature<Settings>>;

export function createGuide<Settings, S, M, Q, A, D>(
  system: Pick<HintedSystem<Settings, S, M, Q, A, D>, 'storm' | 'flavours'>,
  seed: number,
): Guide<Settings> {
  const stream = streamOf(seed, 'guide');
  // Combinations of a coverage point and a fault are so many that nearly every run is the first to reach some. So they are kept
  // apart, and guide the search only if no plain coverage point is rare.
  const plain = new Map<string, Feature<Settings>>();
  const combined = new Map<string, Feature<Settings>>();
  const memories: Memory<Settings>[] = [];
  const arms: readonly Arm<Settings>[] = (formOf(system).sweeping.flavours ?? []).map((storm) => ({
    storm,
    runs: 0,
    paid: 0,
  }));
  const armOf = new WeakMap<Scenario<Settings>, Arm<Settings>>();
  const focused = (number: number): Scenario<Settings> => {
    const arm = drawArm(arms, stream, number);
    const scenario = arm.storm(seed + number - 1);
    armOf.set(scenario, arm);
    // Count the run when its scenario is handed out, because with parallel workers its result may arrive only after many more
    // scenarios.
    arm.runs += 1;
    return scenario;
  };
  let runs = 0;
  return {
    next(number) {
      const fresh = system.storm(seed + number - 1);
      const isWarm = runs >= WARM_UP;
      if (arms.length > 0 && (isWarm ? drawChance(stream, FOCUSED_SHARE, number, 4) : number % 2 === 0)) {
        return focused(number);
      }
      if (!isWarm || drawChance(stream, arms.length > 0 ? FRESH_OF_THE_OTHERS : FRESH, number, 1))
        return fresh;
      const features = [plain, combined].find((all) => rareOf(all, runs).length > 0);
      if (features === undefined) return fresh;
      const parent =
        (drawBelow(stream, 2, number, 2) === 0
          ? mostSurprising(memories, features, runs, stream, number)
          : undefined) ?? bearerOf(rareOf(features, runs), stream, number);
      return neighbour(parent, fresh, stream, number);
    },
    learn(scenario, { reached }) {
      runs += 1;
      const arm = armOf.get(scenario);
      const news: string[] = [];
      for (const name of Object.keys(reached)) {
        const features = name.includes(' · ') ? combined : plain;
        let feature = features.get(name);
        if (feature === undefined) {
          features.set(name, (feature = { runs: 0, bearers: [] }));
          news.push(name);
        }
        feature.runs += 1;
        if (arm !== undefined && features === plain && isRare(feature, runs)) arm.paid += 1;
        if (runs <= WARM_UP || isRare(feature, runs)) remember(feature.bearers, scenario, BEARERS);
      }
      remember(memories, { scenario, reached: Object.keys(reached) }, REMEMBERED);
      return news;
    },
  };
}

/** Draws an arm. Untried arms come first, in order. After that, an arm is the more likely the higher its mean reward. */
function drawArm<Settings>(arms: readonly Arm<Settings>[], stream: Stream, number: number): Arm<Settings> {
  const untried = arms.find(({ runs }) => runs === 0);
  if (untried !== undefined) return untried;
  const chances = arms.map(({ runs, paid }) => 1 + Math.floor((CHANCES_FOR_PAY * paid) / runs));
  let drawn = drawBelow(
    stream,
    chances.reduce((sum, each) => sum + each, 0),
    number,
    5,
  );
  const place = chances.findIndex((each) => (drawn -= each) < 0);
  return arms[place] as Arm<Settings>;
}

/** The weight that an arm gains for each rare coverage point that it reaches in an average run. */
const CHANCES_FOR_PAY = 4;

function rareOf<Settings>(features: Features<Settings>, runs: number): readonly Feature<Settings>[] {
  return [...features.values()].filter((feature) => isRare(feature, runs));
}

function isRare({ runs }: Feature<unknown>, of: number): boolean {
  return runs * RARE <= of;
}

function remember<T>(list: T[], item: T, most: number): void {
  list.push(item);
  if (list.length > most) list.shift();
}

/** One of the scenarios that reached a rare feature; each such feature is drawn equally often. */
function bearerOf<Settings>(
  rare: readonly Feature<Settings>[],
  stream: Stream,
  number: number,
): Scenario<Settings> {
  return drawOne(stream, drawOne(stream, rare, number, 10).bearers, number, 11);
}

/** Draws a few scenarios, and returns the one with the rarest coverage; undefined if all reached only common points. */
function mostSurprising<Settings>(
  memories: readonly Memory<Settings>[],
  features: Features<Settings>,
  runs: number,
  stream: Stream,
  number: number,
): Scenario<Settings> | undefined {
  let best: Scenario<Settings> | undefined;
  let most = 0;
  for (let round = 0; round < ROUNDS; round += 1) {
    const { scenario, reached } = drawOne(stream, memories, number, 20 + round);
    const surprise = surpriseOf(reached, features, runs);
    if (surprise > most) [best, most] = [scenario, surprise];
  }
  return best;
}

/** The total rarity of the reached coverage points: the sum of log2(runs / runs that reached the point). */
function surpriseOf(reached: readonly string[], features: Features<unknown>, runs: number): number {
  let surprise = 0;
  for (const name of reached) {
    const feature = features.get(name);
    if (feature !== undefined) surprise += 31 - Math.clz32(Math.floor(runs / feature.runs));
  }
  return surprise;
}

/** A mutation of `parent`: the same settings with another seed, and possibly other conditions or faults. */
function neighbour<Settings>(
  parent: Scenario<Settings>,
  fresh: Scenario<Settings>,
  stream: Stream,
  number: number,
): Scenario<Settings> {
  // The times of a lasting condition fit only the network and the disks that it was drawn with.
  const luck = { ...withoutLasting(parent), seed: fresh.seed };
  switch (drawOne(stream, ['luck', 'sea', 'faults'] as const, number, 3)) {
    case 'luck':
      return luck;
    case 'sea': {
      // The clocks stay, because the parent's settings may depend on their accuracy.
      const { network, disk, host, bends } = fresh;
      return { ...luck, network, disk, host, bends };
    }
    case 'faults':
      return { ...luck, faults: changeFaults(parent, strangers(fresh, parent), stream, number) };
  }
}

/** Whether the fault must not be repeated or moved. */
function happensOnce(fault: Fault): boolean {
  return (
    fault.type === 'BitRot' || fault.type === 'LoseDisk' || fault.type === 'SwapDisk' || changesMembers(fault)
  );
}

/**
 * Whether the fault changes a clock. Such faults are not copied between scenarios, because a scenario's settings may depend on
 * the accuracy of its clocks.
 */
function skewsClocks({ type }: Fault): boolean {
  return type === 'ClockJump' || type === 'ClockFreeze' || type === 'ClockDrift';
}

/**
 * The faults of another scenario that fit into this one. Their nodes and groups exist, they end within the fault phase, and they
 * destroy nothing, so that a correct system still passes.
 */
function strangers(from: Scenario, to: Scenario): readonly Fault[] {
  if (from.nodes !== to.nodes || from.spares !== to.spares) return [];
  // The steps of an operator need their own settings, and those rule out some other faults.
  if ([...from.faults, ...to.faults].some(({ type }) => type === 'OperatorStep')) return [];
  const groups = groupsNamed(to);
  return from.faults.filter(
    (fault) =>
      !happensOnce(fault) && !skewsClocks(fault) && endOf(fault) <= to.calm.atMs && ledGroup(fault) <= groups,
  );
}

function endOf(fault: Fault): number {
  return 'untilMs' in fault ? fault.untilMs : fault.atMs + 1;
}

/** The group whose leader a fault aims at; 0 if it aims at no leader. */
function ledGroup(fault: Fault): number {
  if (fault.type === 'Transfer') return fault.group;
  return 'target' in fault && 'leaderOf' in fault.target ? fault.target.leaderOf : 0;
}

/**
 * A lower bound on the number of Raft groups in a scenario: the highest group that its faults name. The guide cannot interpret
 * the system's settings, which have the real number.
 */
function groupsNamed({ faults }: Scenario): number {
  return Math.max(0, ...faults.map(ledGroup));
}

function inOrder(faults: readonly Fault[]): readonly Fault[] {
  return faults.toSorted((a, b) => a.atMs - b.atMs);
}

function changeFaults(
  { faults, calm }: Scenario,
  others: readonly Fault[],
  stream: Stream,
  number: number,
): readonly Fault[] {
  let changed = [...faults];
  const changes = 1 + drawBelow(stream, 4, number, 6);
  for (let i = 0; i < changes; i += 1) {
    const salt = 100 + i * 8;
    const place = drawBelow(stream, Math.max(1, changed.length), number, salt);
    const chosen = changed[place];
    switch (drawBelow(stream, 4, number, salt + 1)) {
      case 0:
        changed = changed.filter((_, at) => at !== place);
        break;
      case 1: {
        const stranger = others[drawBelow(stream, Math.max(1, others.length), number, salt + 2)];
        if (stranger !== undefined) changed.push(stranger);
        break;
      }
      case 2:
        if (chosen !== undefined) changed[place] = shift(chosen, draw(stream, number, salt + 3), calm.atMs);
        break;
      default:
        // Repeat a fault at a nearby time.
        if (chosen !== undefined && !happensOnce(chosen)) {
          changed.push(shift(chosen, draw(stream, number, salt + 4), calm.atMs));
        }
    }
  }
  return inOrder(changed);
}

/** The same fault up to a second earlier or later, but still inside the fault phase. */
function shift(fault: Fault, chance: number, calmAtMs: number): Fault {
  const lastMs = 'untilMs' in fault ? fault.untilMs - fault.atMs : 1;
  const atMs = Math.max(0, Math.min(calmAtMs - lastMs, fault.atMs - 1_000 + (chance % 2_001)));
  return 'untilMs' in fault ? { ...fault, atMs, untilMs: atMs + lastMs } : { ...fault, atMs };
}
