/**
 * Runs a user's machine as its hosts would, and reports its errors with the node and the step: an effect that no host could
 * perform, a message that no socket could carry, an exception, and anything that makes a step impure.
 *
 * A pure step gives the same result for the same arguments, whatever happened before. Five checks together find an impure one:
 *
 * - States and turns are frozen, so writing to them throws.
 * - Clocks, random numbers and timers throw (`impurity.ts`).
 * - Some steps are taken twice, the second time by a fresh machine with mutable copies of the arguments.
 * - The first of those are taken once more at the end of the run, when any state outside the machine has changed.
 * - If a variable of the machine's modules has changed, steps are taken again without that change (`module-variables.ts`).
 */

import { ImpossibleState } from '../../core/machine/assert.js';
import type {
  Boot,
  HostEffect,
  HostEvent,
  Machine,
  Step,
  StoredRecord,
  Turn,
} from '../../core/machine/machine.js';
import { finding, type Finding } from './findings/finding.js';
import { fingerprint } from './fingerprint.js';
import { inWords, thrownInWords } from '../world/authored.js';
import type { Carrier } from '../world/encoding.js';
import { isAsItsCopy, NotPlainData } from '../world/plain-data.js';
import { placeInStack } from '../world/place.js';
import { PropertyBroken } from '../world/state.js';
import { wrongStep } from './effect-check.js';
import { freezeDeep, thawedCopy } from './freeze.js';
import { ImpureCall, withoutOutside } from './impurity.js';
import { LargeRecords } from './large-records.js';
import { VariableCheck, type ModuleVariables } from './module-variables.js';

export const INVALID_EFFECT = 'a step gives valid effects';
export const NOT_CARRIED = 'messages and records are data';
export const IMPURE = 'steps are pure';
export const NO_LINK = 'messages follow the topology';
export const EXCEPTION = 'the machine throws nothing';

/**
 * The first `ALL_AT_FIRST` steps of each node are taken twice, then one in `ONE_OF`, and later one in `LATER_ONE_OF`. The rate
 * falls because states grow.
 */
const ALL_AT_FIRST = 12;
const ONE_OF = 64;
const LATER_ONE_OF = 256;
/** The number of steps of a run that are taken again at its end. */
const REPEATED_AT_END = 24;

/** Marks a scenario whose run need not copy messages and records. It is a symbol, so that no saved scenario has it. */
export const NO_COPIES: unique symbol = Symbol('no copies');

export interface GuardSettings {
  readonly system: string;
  readonly nodes: number;
  /** The nodes to which a node may send. Absent if every node may send to every other node. */
  readonly neighboursOf?: ((node: number) => readonly number[]) | undefined;
  readonly messages: Carrier;
  readonly stored: Carrier;
  /** Whether steps are checked for purity. If false, only the state after a start is frozen, and no step is repeated. */
  readonly checksPurity: boolean;
  /** The effects whose plain data is passed on as it is, and neither copied nor frozen. */
  readonly shares: Readonly<Record<'Send' | 'Persist', boolean>>;
  /** What the codec of records keeps as it is. Absent for a user's own codec. */
  readonly storedData: 'plain' | 'with collections' | undefined;
}

export interface Guard {
  readonly findings: readonly Finding[];
  /** Wraps the machine of `make()` so that its errors fail the run. */
  watch<S, M, Q, A, D>(node: number, make: () => Machine<S, M, Q, A, D>): Machine<S, M, Q, A, D>;
  /** Makes `repeatSteps` look for state in these variables too. Call it before the first step. */
  watchVariables(variables: ModuleVariables): void;
  /** Repeats some steps of the run. Throws `PropertyBroken` if a step gives a different result than the first time. */
  repeatSteps(): void;
}

export function createGuard(settings: GuardSettings): Guard {
  const repeats: (() => void)[] = [];
  const findings: Finding[] = [];
  let variableCheck: VariableCheck | undefined;
  const { storedData, checksPurity, shares } = settings;
  const large =
    storedData !== undefined && (checksPurity || shares.Persist)
      ? new LargeRecords(storedData === 'with collections')
      : undefined;
  return {
    findings,
    watch(node, make) {
      return watchMachine(settings, node, make(), make, { repeats, findings, large }, () => variableCheck);
    },
    watchVariables(variables) {
      if (checksPurity) variableCheck = new VariableCheck(variables);
    },
    repeatSteps() {
      const { problem, doubt } = variableCheck?.judge() ?? {};
      if (problem !== undefined) throw new PropertyBroken(IMPURE, problem);
      if (doubt !== undefined) findings.push(finding('a variable outside the state changes', doubt));
      for (const repeat of repeats) repeat();
    },
  };
}

/** What the machines of a run share. */
interface OfRun {
  readonly repeats: (() => void)[];
  readonly findings: Finding[];
  readonly large: LargeRecords | undefined;
}

function watchMachine<S, M, Q, A, D>(
  settings: GuardSettings,
  node: number,
  machine: Machine<S, M, Q, A, D>,
  make: () => Machine<S, M, Q, A, D>,
  { repeats, findings, large }: OfRun,
  variableCheck: () => VariableCheck | undefined,
): Machine<S, M, Q, A, D> {
  type Taken = Step<S, HostEffect<M, A, D>>;
  const { checksPurity } = settings;
  const neighbours = settings.neighboursOf?.(node);
  /** `steps` counts since the last start, and `calls` over the whole run. */
  let steps = 0;
  let calls = 0;

  const { shares } = settings;
  const isLarge = ({ key, value }: StoredRecord<D>): boolean => large?.admits(node, key, value) === true;
  const isShared = (effect: HostEffect<M, A, D>): boolean =>
    effect.type === 'Send'
      ? shares.Send && isAsItsCopy(effect.messages)
      : effect.type !== 'Persist' ||
        (shares.Persist &&
          effect.changes.every(
            (change) => change.type !== 'Put' || isLarge(change) || isAsItsCopy(change.value),
          ));

  /** @param take makes the call. It may be repeated on another machine, with copies of the arguments. */
  function guarded<Given extends readonly unknown[]>(
    what: (given: Given) => string,
    given: Given,
    take: (on: Machine<S, M, Q, A, D>, given: Given) => Taken,
  ): Taken {
    const where = (): string => `node ${node} of "${settings.system}", ${what(given)}`;
    const taken = attempt(where, () => take(machine, given));
    const problem = wrongStep(taken, settings.nodes);
    if (problem !== undefined) throw new PropertyBroken(INVALID_EFFECT, `${where()}: it ${problem}`);
    if (neighbours !== undefined) checkLinks(taken.effects, node, neighbours, where);
    // Always freeze the initial state. Runs often share objects of it, so a run that mutated it would change later runs.
    if (checksPurity || steps === 0) freezeDeep(taken.state, given[0]);
    calls += 1;
    variableCheck()?.keep({ where, givesTheSame: () => gives(taken, () => take(make(), given)) });
    if (
      checksPurity &&
      (calls <= ALL_AT_FIRST || calls % (calls < LATER_ONE_OF ? ONE_OF : LATER_ONE_OF) === 0)
    ) {
      const outcome = fingerprint([taken.state, taken.effects]);
      const place = where();
      const repeat = (): void => {
        if (takeAgain(place, make, given, take, outcome) === 'only with the same objects')
          findings.push(finding('a step compares objects by identity', BY_IDENTITY));
      };
      repeat();
      if (repeats.length < REPEATED_AT_END) repeats.push(repeat);
    }
    if (taken.effects.every(isShared)) return taken;
    return { ...taken, effects: taken.effects.map((effect) => carry(settings, effect, where, isLarge)) };
  }

  return {
    start(given) {
      steps = 0;
      const boot = freezeDeep(large?.withCopies(node, given, settings.stored) ?? given);
      return guarded(
        () => 'at its start',
        [boot] as const,
        (on, [from]: readonly [Boot<D>]) => on.start(from),
      );
    },
    step(state, turn) {
      if ('copyForDebugger' in turn) return machine.step(state, turn);
      steps += 1;
      const number = steps;
      if (checksPurity) freezeDeep(turn);
      return guarded(
        ([, { events }]) => `step ${number} since its start (${events.map(({ type }) => type).join(', ')})`,
        [state, bendsOnce(turn)] as const,
        (on, [before, now]: readonly [S, Turn<HostEvent<M, Q, D>>]) => on.step(before, now),
      );
    },
  };
}

function gives({ state, effects }: Step<unknown, unknown>, take: () => Step<unknown, unknown>): boolean {
  try {
    const again = withoutOutside(take);
    return fingerprint([again.state, again.effects]) === fingerprint([state, effects]);
  } catch {
    return false;
  }
}

function checkLinks(
  effects: readonly HostEffect<unknown, unknown, unknown>[],
  node: number,
  neighbours: readonly number[],
  where: () => string,
): void {
  for (const effect of effects) {
    if (effect.type !== 'Send' || effect.to === node || neighbours.includes(effect.to)) continue;
    throw new PropertyBroken(
      NO_LINK,
      `${where()}: it sends ${inWords(effect.messages[0])} to node ${effect.to}, but its neighbours are ${inWords(neighbours)}. ` +
        '`machine` gets them as `neighbours`. After createMachine({ node, nodes, neighbours, actors }), they are `context.neighbours`',
    );
  }
}

/**
 * Wraps a turn so that each buggify point (a rare path that the simulator may choose) keeps its first decision when the step is
 * repeated.
 */
function bendsOnce<Event>(turn: Turn<Event>): Turn<Event> {
  const { bend } = turn;
  if (bend === undefined) return turn;
  const answers = new Map<string, boolean>();
  return {
    ...turn,
    bend(point) {
      const known = answers.get(point) ?? bend(point);
      answers.set(point, known);
      return known;
    },
  };
}

const BY_IDENTITY =
  "a step gives another result for a copy of its state, as after `state.phase === IDLE` with an object. So a real node's recording may not replay. Compare a field instead";

/**
 * Repeats a step with a fresh machine and copies of its arguments. The step must not change the copies, and must give the same outcome.
 * A copy of a constant is not that constant, so the step may need the arguments themselves for that.
 */
function takeAgain<Machine, Given extends readonly unknown[]>(
  where: string,
  make: () => Machine,
  given: Given,
  take: (on: Machine, given: Given) => { readonly state: unknown; readonly effects: unknown },
  outcome: number,
): 'the same' | 'only with the same objects' {
  const copy = thawedCopy(given) as Given;
  // The frozen arguments have the same hash as their copy, and most of it is cached.
  const before = fingerprint(given);
  const again = attempt(
    () => `${where}, taken again with the same arguments`,
    () => take(make(), copy),
  );
  if (fingerprint(copy) !== before) {
    throw new PropertyBroken(IMPURE, `${where}: it changes its arguments in place. ${NEW_STATE}`);
  }
  if (fingerprint([again.state, again.effects]) === outcome) return 'the same';
  // A step that depends on a variable may give its first outcome again by chance, but then does not alternate.
  const givesOutcome = (from: Given): boolean => {
    const { state, effects } = attempt(
      () => where,
      () => take(make(), from),
    );
    return fingerprint([state, effects]) === outcome;
  };
  if ([given, given, copy, copy].every((from) => givesOutcome(from) === (from === given)))
    return 'only with the same objects';
  throw new PropertyBroken(
    IMPURE,
    `${where}: another machine gives something else for the same arguments, ${inWords(again)}. So the step depends on ` +
      'something besides them, such as a variable that outlives a step. Keep everything in the state',
  );
}

const NEW_STATE = 'Give a new state instead, such as { ...state, count: state.count + 1 }';

/** The messages of JavaScript engines for a write to a frozen object. */
const FROZEN = /read.?only|not extensible|non-configurable|Cannot (?:delete|add|assign|define)/i;

function attempt<T>(where: () => string, take: () => T): T {
  try {
    return withoutOutside(take);
  } catch (error) {
    if (error instanceof ImpossibleState || error instanceof PropertyBroken) throw error;
    if (error instanceof ImpureCall) throw new PropertyBroken(IMPURE, `${where()}: ${error.message}`);
    const words = thrownInWords(error);
    if (error instanceof TypeError && FROZEN.test(error.message)) {
      throw new PropertyBroken(
        IMPURE,
        `${where()}: it changes its arguments in place. ${NEW_STATE}. ${words}`,
      );
    }
    throw new PropertyBroken(EXCEPTION, `${where()}: ${words}`, placeInStack(words));
  }
}

/** Replaces the messages and stored values of an effect by frozen copies, as if they had gone through a socket or a disk. */
function carry<M, A, D>(
  { messages, stored }: GuardSettings,
  effect: HostEffect<M, A, D>,
  where: () => string,
  isLarge: (record: StoredRecord<D>) => boolean,
): HostEffect<M, A, D> {
  if (effect.type === 'Send') {
    const arriving = effect.messages.map((message) =>
      through(messages, message, 'the message', effect, where),
    );
    return { ...effect, messages: arriving as readonly M[] };
  }
  if (effect.type !== 'Persist') return effect;
  const changes = effect.changes.map((change) =>
    change.type === 'Put' && !isLarge(change)
      ? { ...change, value: through(stored, change.value, 'the value', effect, where) as D }
      : change,
  );
  return { ...effect, changes };
}

function through(
  carrier: Carrier,
  value: unknown,
  path: string,
  { type }: { readonly type: 'Send' | 'Persist' },
  where: () => string,
): unknown {
  try {
    return freezeDeep(carrier(value, path));
  } catch (error) {
    const codec = type === 'Send' ? 'messageCodec' : 'storedCodec';
    const remedy =
      error instanceof NotPlainData
        ? `. Use plain objects, lists, texts, numbers and bytes, or give defineSystem the \`${codec}\` of your host; \`dataCodec()\` takes Map, Set and big integers`
        : '';
    const words = error instanceof Error ? error.message : String(error);
    throw new PropertyBroken(NOT_CARRIED, `${where()}: ${type} cannot be carried out: ${words}${remedy}`);
  }
}
