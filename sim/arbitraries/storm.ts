/**
 * Storms for fast-check: the scenario of a drawn seed, which shrinks as `shrink` would shrink it.
 *
 * fast-check would shrink the seed, which means nothing. Here a counterexample becomes fewer faults, fewer operations and
 * plainer conditions, in the order in which the shrinker tries them.
 */

import { Arbitrary, Stream, Value, type Random } from 'fast-check';
import { scenarioOf, type ProfileName } from '../store/profiles/profiles.js';
import type { Scenario } from '../faults/scenario.js';
import { parseScenario } from '../faults/schema.js';
import { keyValueRules } from '../store/schema.js';
import type { KeyValueScenario, KeyValueSettings } from '../store/settings.js';
import { smallerKeyValue } from '../store/smaller.js';
import { passesOf } from '../shrink/shrink.js';
import type { Hand, Steps } from '../shrink/steps.js';
import { chooseProfile } from '../system/choose-profile.js';
import { systemsOf } from '../system/rules.js';
import type { System } from '../system/system.js';

const LAST_SEED = 0x7fff_ffff;

/**
 * The storm of a seed under a profile; by default under the one that has everything.
 *
 * @example fc.assert(fc.property(storm(), (scenario) => run(scenario).verdict === 'valid'))
 */
export function storm(profile?: ProfileName): Arbitrary<KeyValueScenario>;
/**
 * The same for another system.
 *
 * @example fc.assert(fc.property(storm(system), (scenario) => runSystem(system, scenario).verdict === 'valid'))
 */
export function storm<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  profile?: string,
): Arbitrary<Scenario<Settings>>;
export function storm<Settings, S, M, Q, A, D>(
  of: ProfileName | System<Settings, S, M, Q, A, D> = 'storm',
  profile?: string,
): Arbitrary<KeyValueScenario> | Arbitrary<Scenario<Settings>> {
  if (typeof of === 'string') return shrinking((random) => scenarioOf(of, random.nextInt(0, LAST_SEED)));
  const system = profile === undefined ? of : chooseProfile(of, profile);
  return shrinking((random) => system.storm(random.nextInt(0, LAST_SEED)), system);
}

/** Any way to draw scenarios, with our way to shrink them. */
export function shrinking(drawn: (random: Random) => KeyValueScenario): Arbitrary<KeyValueScenario>;
export function shrinking<Settings, S, M, Q, A, D>(
  drawn: (random: Random) => Scenario<Settings>,
  system: System<Settings, S, M, Q, A, D>,
): Arbitrary<Scenario<Settings>>;
export function shrinking<Settings>(
  drawn: (random: Random) => Scenario<Settings>,
  system: Shrinkable<Settings> = OURS as unknown as Shrinkable<Settings>,
): Arbitrary<Scenario<Settings>> {
  return new ScenarioArbitrary(drawn, system);
}

type Shrinkable<Settings> = Pick<
  System<Settings, unknown, unknown, unknown, unknown, unknown>,
  'name' | 'rules' | 'smaller' | 'sizes' | 'allows'
>;

const OURS: Shrinkable<KeyValueSettings> = {
  name: 'key-value',
  rules: keyValueRules,
  smaller: smallerKeyValue,
};

/** A walk through candidates that stands at one of them, and goes on from there if that one is taken. */
interface Standing<Settings> {
  readonly walk: Steps<Settings>;
  isUsed: boolean;
}

class ScenarioArbitrary<Settings> extends Arbitrary<Scenario<Settings>> {
  constructor(
    private readonly drawn: (random: Random) => Scenario<Settings>,
    private readonly system: Shrinkable<Settings>,
  ) {
    super();
  }

  override generate(random: Random): Value<Scenario<Settings>> {
    return new Value(this.drawn(random), undefined);
  }

  override canShrinkWithoutContext(value: unknown): value is Scenario<Settings> {
    return parseScenario(value, systemsOf(this.system)).ok;
  }

  override shrink(scenario: Scenario<Settings>, context: unknown): Stream<Value<Scenario<Settings>>> {
    const standing = context as Standing<Settings> | undefined;
    if (standing === undefined || standing.isUsed) {
      return new Stream(candidates(walkFrom(scenario, this.system), false));
    }
    standing.isUsed = true;
    return new Stream(candidates(standing.walk, true));
  }
}

/** The candidates of a walk, as long as none is taken. */
function* candidates<Settings>(
  walk: Steps<Settings>,
  wasTaken: boolean,
): IterableIterator<Value<Scenario<Settings>>, undefined> {
  let next = wasTaken ? walk.next(true) : walk.next();
  while (next.done !== true) {
    const standing: Standing<Settings> = { walk, isUsed: false };
    yield new Value(next.value.scenario, standing);
    // Whoever went on from here has the walk now.
    if (standing.isUsed) return undefined;
    next = walk.next(false);
  }
  return undefined;
}

/** All passes in turn, again and again until a round gives nothing. */
function* walkFrom<Settings>(
  scenario: Scenario<Settings>,
  { smaller, sizes, allows }: Shrinkable<Settings>,
): Steps<Settings> {
  const hand: Hand<Settings> = { best: scenario, failure: undefined };
  const refused = new Set<string>();
  const passes = passesOf<Settings>({ ...(smaller && { smaller }), ...(sizes && { sizes }) });
  for (let goOn = true; goOn;) {
    const before = hand.best;
    for (const pass of passes) {
      const tries = pass.steps(hand);
      for (let next = tries.next(); next.done !== true;) {
        const text = JSON.stringify(next.value.scenario);
        const isNew =
          !refused.has(text) && text !== JSON.stringify(hand.best) && allows?.(next.value.scenario) !== false;
        const isTaken = isNew && (yield next.value);
        if (!isTaken) refused.add(text);
        next = tries.next(isTaken);
      }
    }
    goOn = hand.best !== before;
  }
}
