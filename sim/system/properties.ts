/**
 * The makers of properties: invariants, coverage goals, and conditions on the end of a run.
 *
 *     always('at most one leader', ({ up }) => up.filter(({ state }) => state.leads).length <= 1)
 */

import type { Operation } from '../check/linearizability/history.js';
import { inWords } from '../world/authored.js';
import type { Check } from './checks.js';
import type { Costs } from './costs.js';
import { problemWithProperty } from './definition-checks.js';
import { Liveness } from './liveness.js';
import { hooksWithProperties } from './property-hooks.js';
import { ofKind, PropertyRun } from './property-run.js';
import type { Cluster, Predicate, Property } from './property.js';
import { DEFAULT_STAYS_FOR_PACES, MAX_STAYS_FOR_PACES } from './staying.js';
import type { System } from './system.js';

/** Makes an invariant: a property that must hold after every step of every node. */
export function always<State, Stored>(
  name: string,
  holds: Predicate<State, Stored>,
): Property<State, Stored> {
  return { type: 'always', name, holds };
}

/** Makes a coverage goal: some run of a sweep must reach it, or a sweep of 200 seeds is `unknown`. */
export function sometimes<State, Stored>(
  name: string,
  holds: Predicate<State, Stored>,
): Property<State, Stored> {
  return { type: 'sometimes', name, holds };
}

/**
 * Makes a liveness property: after the faults have ended, it must become true within the time limit and stay true.
 *
 * @param options `staysForPaces` says for how long, from 0 to 60. The default is 5, and with 0, one moment is enough. With
 * `underLoad`, it must also become true and stay true while the clients work.
 * @throws TypeError when an option is wrong.
 */
export function eventually<State, Stored>(
  name: string,
  holds: Predicate<State, Stored>,
  options: { readonly staysForPaces?: number; readonly underLoad?: boolean } = {},
): Property<State, Stored> {
  const { staysForPaces = DEFAULT_STAYS_FOR_PACES, underLoad = false, ...others } = options;
  const isInRange =
    typeof staysForPaces === 'number' && staysForPaces >= 0 && staysForPaces <= MAX_STAYS_FOR_PACES;
  if (
    typeof options !== 'object' ||
    Object.keys(others).length > 0 ||
    !isInRange ||
    typeof underLoad !== 'boolean'
  )
    throw new TypeError(
      `eventually "${name}" has the options ${inWords(options)}, but takes only { staysForPaces } from 0 to ${MAX_STAYS_FOR_PACES}, and { underLoad: true }`,
    );
  return {
    type: 'eventually',
    name,
    holds,
    staysForPaces,
    ...(underLoad && { underLoad }),
  };
}

/**
 * Makes a property of the final states and the history of the clients, such as "no acknowledged write is lost". The nodes have
 * the whole fault-free phase to reach it. A failure has the name of the property. If `holds` declares the parameter `costs`, a
 * failure is not shrunk.
 */
export function atEnd<State, Stored, Input, Answer>(
  name: string,
  holds: (
    cluster: Cluster<State, Stored>,
    history: readonly Operation<Input, Answer>[],
    costs: Costs,
  ) => boolean | string,
): Property<State, Stored> {
  const withHistory = holds as NonNullable<Property<State, Stored>['withHistory']>;
  // `problemWithProperty` refuses what is no function.
  const alone: Predicate<State, Stored> =
    typeof holds === 'function' ? (cluster) => withHistory(cluster, []) : holds;
  return { type: 'eventually', name, holds: alone, withHistory };
}

/** The functions `always`, `sometimes` and `eventually`, typed for the state of one system. */
export interface Makers<State, Stored> {
  readonly always: typeof always<State, Stored>;
  readonly sometimes: typeof sometimes<State, Stored>;
  readonly eventually: typeof eventually<State, Stored>;
}

/** The functions that make properties, including `atEnd`, typed for a system whose clients make operations of the type `Input`. */
export interface PropertyMakers<State, Stored, Input, Answer> extends Makers<State, Stored> {
  readonly atEnd: typeof atEnd<State, Stored, Input, Answer>;
}

/** Gives the same system with more properties. @throws TypeError when one of them is no property. */
export function withProperties<Settings, State, Message, Request, Answer, Stored>(
  system: System<Settings, State, Message, Request, Answer, Stored>,
  properties: readonly Property<State, Stored>[],
): System<Settings, State, Message, Request, Answer, Stored> {
  const problem = properties.map(problemWithProperty).find((each) => each !== undefined);
  if (problem !== undefined) throw new TypeError(`withProperties: ${problem}`);
  const all = properties.filter(Boolean).map((property) => ({ ...checkOf(property), property }));
  return {
    ...system,
    sometimes: [...system.sometimes, ...ofKind(all, 'sometimes').map(({ name }) => name)],
    properties: [...(system.properties ?? []), ...properties],
    begin(scenario, context) {
      const hooks = system.begin(scenario, context);
      const typeOf = system.messageType ?? system.parcels?.kindOf ?? (() => 'message');
      const run = new PropertyRun(all, hooks, context, typeOf);
      const paceUs = (system.paceMs?.(scenario.settings) ?? 0) * 1_000;
      const endUs = (scenario.calm.atMs + scenario.calm.limitMs) * 1_000;
      return hooksWithProperties(run, new Liveness(run, { paceUs, endUs }));
    },
  };
}

export function checkOf<State, Stored>({ type, name, holds, withHistory }: Property<State, Stored>): Check {
  return type === 'eventually' && withHistory !== undefined
    ? { kind: 'atEnd', name, holds: withHistory }
    : { kind: type, name, holds };
}
