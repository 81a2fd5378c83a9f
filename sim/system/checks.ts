/** The four kinds of check that every form of system has, and the one meaning of their results. */

import { unknownFields } from '../../core/machine/definition-fields.js';
import { callAuthored, inWords } from '../world/authored.js';
import { PropertyBroken } from '../world/world.js';

export const CHECK_KINDS = ['always', 'eventually', 'sometimes', 'atEnd'] as const;
export type CheckKind = (typeof CHECK_KINDS)[number];

export interface Check {
  readonly kind: CheckKind;
  readonly name: string;
  /** How a message refers to it. */
  readonly what?: string;
}

/**
 * Calls a check. True means that it holds; false or a text, that it does not. For a `sometimes`, undefined, null and 0 count as
 * false, because `?.` and `&&` give them and they can hide no failure.
 *
 * @throws PropertyBroken when the check throws, or returns anything else.
 */
export function resultOf(
  { kind, name, what = `the property "${name}"` }: Check,
  call: () => unknown,
): boolean | string {
  const result = callAuthored(what, call, name);
  if (typeof result === 'boolean' || typeof result === 'string') return result;
  if (kind === 'sometimes' && !result) return false;
  throw new PropertyBroken(
    name,
    `${what} returns ${inWords(result)}, but must return true, false, or a text that says what is wrong`,
  );
}

/** @throws PropertyBroken unless the check holds. */
export function demand(check: Check, call: () => unknown): void {
  const result = resultOf(check, call);
  if (result !== true) throw brokenCheck(check, result);
}

export function brokenCheck({ name, what = 'the property' }: Check, result: false | string): PropertyBroken {
  return new PropertyBroken(name, result === false ? `${what} does not hold` : result);
}

/** Whether a value has functions by name. A function, a Map or a promise has no entries, so no check in it would be called. */
export function areChecks(value: unknown): value is object {
  const hasEntries = /^\[object (Object|Array|Module)]$/.test(Object.prototype.toString.call(value));
  return hasEntries && Object.values(value as object).every((each) => typeof each === 'function');
}

type Named<Holds> = Readonly<Record<string, Holds>> | undefined;

/** The checks in a field of a definition. None if the field has the user's own data. */
export function checksIn<Holds>(field: Named<Holds>): readonly (readonly [name: string, holds: Holds])[] {
  return field !== undefined && areChecks(field) ? Object.entries(field) : [];
}

export function namesIn(...fields: readonly Named<unknown>[]): readonly string[] {
  return fields.flatMap(checksIn).map(([name]) => name);
}

export function problemWithChecks(what: string, checks: unknown): string | undefined {
  return checks === undefined || areChecks(checks)
    ? undefined
    : `${what} is ${inWords(checks, 80)}, but must have functions by name, such as { 'no debt': (…) => … }.`;
}

/** For kinds that an earlier release lacked in this definition. A method could keep its own data under such a name, and still may. */
export function problemWithAddedChecks(
  owner: string,
  definition: object,
  kinds: readonly CheckKind[],
): string | undefined {
  const isOwn = (kind: CheckKind): boolean =>
    unknownFields(owner, definition, []).some(({ field, isRead }) => field === kind && isRead);
  for (const kind of kinds) {
    const problem = problemWithChecks(`\`${kind}\` of ${owner}`, Reflect.get(definition, kind));
    if (problem !== undefined && !isOwn(kind)) return problem;
  }
  return undefined;
}
