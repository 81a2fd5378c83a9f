/**
 * What the mistakes of a definition do to its system. They show only when it is run or explored: `wavetank serve` and the replay of
 * a trace load the same definition, and still work.
 */

import { CHECKS } from '../../core/machine/definition-fields.js';
import { CHECK_KINDS, checksIn, type Check, type CheckKind, type NamedChecks } from './checks.js';
import { finding, type Finding } from './findings/finding.js';
import { formOf } from './form-of.js';
import { addOutcomes } from './outcome.js';
import type { AnySystem } from './system.js';

/** A symbol, so that it stays in the copies that programs make of a system. */
const UNCALLED = Symbol.for('wavetank.uncalledChecks');

export interface Mistakes {
  /** The message of the error with which each run and each exploration is refused. */
  readonly refusal?: string | undefined;
  /** Describes each check that nothing calls. A run or an exploration that finds no failure is then `unknown`. */
  readonly uncalled?: readonly string[];
  /** What each run reports about the definition. */
  readonly findings?: readonly Finding[];
}

export function withMistakes<Any extends Pick<AnySystem, 'name'>>(system: Any, mistakes: Mistakes): Any {
  const { refusal, uncalled = [], findings = [] } = mistakes;
  if (refusal === undefined && uncalled.length + findings.length === 0) return system;
  const { abstraction } = formOf(system).exploring;
  const refuse = (): never => {
    throw new TypeError(refusal);
  };
  const begin: AnySystem['begin'] = (scenario, context) => {
    const hooks = (system as unknown as AnySystem).begin(scenario, context);
    return { ...hooks, outcome: () => addOutcomes(hooks.outcome?.() ?? {}, { uncalled, findings }) };
  };
  return {
    ...system,
    ...(refusal === undefined
      ? { begin, [UNCALLED]: [...uncalledIn(system), ...uncalled] }
      : { begin: refuse, machineOf: refuse }),
    ...(abstraction && { abstraction: withMistakes(abstraction, mistakes) }),
  };
}

export function uncalledIn(system: object): readonly string[] {
  return (system as { readonly [UNCALLED]?: readonly string[] })[UNCALLED] ?? [];
}

/** Describes the checks that a program has added to a finished system, as in `{ ...entitySystem(parts), always }`. */
export function checksAddedTo(system: { readonly name: string }): readonly string[] {
  const hasChecks = (value: unknown): boolean =>
    CHECKS(value, '') === undefined && Object.keys(value as object).length > 0;
  return CHECK_KINDS.filter((kind) => hasChecks(Reflect.get(system, kind))).map(
    (kind) =>
      `"${system.name}": the checks in "${kind}" are never called, because they were added to the finished system. ` +
      'Give them to the function that defines it.',
  );
}

type CheckFields = { readonly [Field in CheckKind | 'invariants']?: NamedChecks };

/** The mistakes in the named checks of some definitions, by their owners. A field that is undefined is often a misspelt import. */
export function mistakesOfChecks(definitions: readonly (readonly [string, CheckFields])[]): Mistakes {
  return {
    uncalled: definitions.flatMap(([owner, definition]) =>
      [...CHECK_KINDS, 'invariants' as const]
        .filter((field) => Object.hasOwn(definition, field) && definition[field] === undefined)
        .map(
          (field) =>
            `${owner}: "${field}" is undefined, so it checks nothing. To have no checks there, write {}.`,
        ),
    ),
    findings: definitions.flatMap(([owner, definition]) =>
      repeatedNames(owner, [
        ...checksIn('always', definition.invariants),
        ...CHECK_KINDS.flatMap((kind) => checksIn(kind, definition[kind])),
      ]),
    ),
  };
}

/**
 * A finding for each name that several checks have. A goal and a property may share one, because no report mixes them. Properties
 * are all judged anyway, but a goal that is reached hides its namesake.
 */
export function repeatedNames(
  owner: string,
  checks: readonly Pick<Check, 'kind' | 'name'>[],
): readonly Finding[] {
  const isGoal = ({ kind }: Pick<Check, 'kind'>): boolean => kind === 'sometimes';
  return checks
    .filter((check, i) =>
      checks.slice(0, i).some((other) => other.name === check.name && isGoal(other) === isGoal(check)),
    )
    .map((check) =>
      finding(
        isGoal(check) ? 'goals share a name' : 'checks share a name',
        `${owner}: several checks have the name "${check.name}", so reports, goals and \`accept\` cannot tell them apart. Rename one`,
        check.name,
      ),
    );
}
