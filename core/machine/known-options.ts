/**
 * Refuses unknown options, and values of a wrong type. A program that runs without a type check would otherwise lose a misspelt condition or folder in silence.
 *
 * The lists of known options are objects, and their types make the compiler demand each option of the public type, and no other.
 */

/* oxlint-disable pure/no-restricted-syntax -- options may be inherited, and their order only chooses among several refusals */

import { closestName, suggest } from './spelling.js';
import { isRecord, typeInWords, type Check } from './value-checks.js';

/** Marks an option or an argument whose value is not examined. */
export const ANY = true;

/** The entry of a table that lists the options that must be given. */
export const REQUIRED: unique symbol = Symbol('required');

export type Rule = typeof ANY | Check | readonly [item: Rule] | { readonly [name: string]: Rule };

type NameIn<Options> = Options extends unknown ? keyof Options : never;
type OptionIn<Options, Name> = Options extends unknown ? Options[Name & keyof Options] : never;

/** The options of a type, or of any member of a union. One that has options itself may list those. */
export type Known<Options> = {
  readonly [Name in NameIn<Options>]: RuleOf<OptionIn<Options, Name>>;
} & { readonly [REQUIRED]?: readonly string[] };

export type RuleOf<Value> = typeof ANY | Check | Nested<Extract<Value, object>>;
type Nested<Value> = [Value] extends [never]
  ? never
  : [Value] extends [readonly (infer Item)[]]
    ? readonly [RuleOf<Item>]
    : Known<Value>;

export function knownByName<Name extends string>(
  names: readonly Name[],
): Readonly<Record<NoInfer<Name>, typeof ANY>> {
  return Object.fromEntries(names.map((name) => [name, ANY])) as Record<Name, typeof ANY>;
}

/** Words the problem of an unknown name. `advice` has the nearest known one. */
export type Unknown = (name: string, advice: string) => string;

const UNKNOWN_OPTION: Unknown = (name, advice) => `there is no option "${name}". ${advice}`;

/**
 * Describes the first option that is unknown or of a wrong type, or else those that are missing. An option with the value undefined
 * counts as absent, unless its check has `seesUndefined`.
 */
export function problemWithOptions(
  given: unknown,
  known: object,
  path: string = '',
  unknown: Unknown = UNKNOWN_OPTION,
): string | undefined {
  if (given === undefined) return problemWithRequired(undefined, known, path);
  if (!isRecord(given))
    return path === ''
      ? `the options must be an object, not ${typeInWords(given)}`
      : `${path.slice(0, -1)} must be an object, not ${typeInWords(given)}. Its fields are ${Object.keys(known).join(', ')}`;
  for (const name in given) {
    const rule = (known as Readonly<Record<string, Rule | undefined>>)[name];
    if (rule === ANY) continue;
    const value = given[name];
    if (value === undefined && (rule as Check | undefined)?.seesUndefined !== true) continue;
    if (rule === undefined || !Object.hasOwn(known, name))
      return unknown(path + name, adviceOn(name, Object.keys(known)));
    const problem = problemWith(value, rule, path + name, undefined, unknown);
    if (problem !== undefined) return problem;
  }
  return problemWithRequired(given, known, path);
}

function problemWithRequired(
  given: Readonly<Record<string, unknown>> | undefined,
  known: { readonly [REQUIRED]?: readonly string[] },
  path: string,
): string | undefined {
  const missing = known[REQUIRED]?.filter((name) => given?.[name] === undefined);
  if (missing === undefined || missing.length === 0) return undefined;
  const names = missing.map((name) => `"${path}${name}"`).join(', ');
  return missing.length === 1 ? `${names} is missing: give it` : `${names} are missing: give them`;
}

/** @param path precedes the names of the value's own options. By default it is `name` and a dot. */
export function problemWith(
  value: unknown,
  rule: Rule,
  name: string,
  path?: string,
  unknown?: Unknown,
): string | undefined {
  if (rule === ANY) return undefined;
  if (typeof rule === 'function') return rule(value, name);
  if (!Array.isArray(rule)) return problemWithOptions(value, rule, path ?? `${name}.`, unknown);
  if (!Array.isArray(value)) return `${name} must be an array, not ${typeInWords(value)}`;
  for (let at = 0; at < value.length; at += 1) {
    const problem = problemWith(value[at], rule[0] as Rule, 'the item', path ?? `${name}.`, unknown);
    if (problem !== undefined) return `at index ${at} of ${name}, ${problem}`;
  }
  return undefined;
}

/** Leaves out the options that are undefined, so that they replace no default in a spread. It copies only if there are any. */
export function withoutUndefined<Options extends object>(options: Options): Options {
  for (const name in options)
    if (options[name] === undefined)
      return Object.fromEntries(
        Object.entries(options).filter(([, value]) => value !== undefined),
      ) as Options;
  return options;
}

/** A name that begins or ends like the written one, as `folder` for `dataFolder`, is near too. */
function adviceOn(written: string, names: readonly string[]): string {
  const isPart = (part: string, whole: string): boolean =>
    part.length > 3 && whole.toLowerCase().includes(part.toLowerCase());
  const part = names.find((name) => isPart(name, written) || isPart(written, name));
  return part === undefined || closestName(written, names) !== undefined
    ? suggest(written, names)
    : `Did you mean "${part}"?`;
}

/** @throws Error of the given class, if an option of `maker` is unknown, missing or of a wrong type. */
export function refuseUnknown(
  maker: string,
  given: unknown,
  known: object,
  Refusal: new (message: string) => Error = TypeError,
): void {
  const problem = problemWithOptions(given, known);
  if (problem !== undefined) throw new Refusal(`${maker}: ${problem}`);
}
