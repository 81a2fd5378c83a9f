/**
 * Refuses unknown options. A program that runs without a type check would otherwise lose a misspelt condition or folder in silence.
 *
 * The lists of known options are objects, and their types make the compiler demand each option of the public type, and no other.
 */

import { closestName, suggest } from '../../core/machine/spelling.js';

/** Marks an option or an argument whose value is not examined. */
export const ANY = true;

/** Returns the problem with a value, if it has one. */
type Check = (given: object) => string | undefined;
type Rule = typeof ANY | Check | readonly [item: Rule] | { readonly [name: string]: Rule };

type NameIn<Options> = Options extends unknown ? keyof Options : never;
type OptionIn<Options, Name> = Options extends unknown ? Options[Name & keyof Options] : never;

/** The options of a type, or of any member of a union. One that has options itself may list those. */
export type Known<Options> = {
  readonly [Name in NameIn<Options>]: RuleOf<OptionIn<Options, Name>>;
};

type RuleOf<Value> = typeof ANY | Check | Nested<Extract<Value, object>>;
type Nested<Value> = [Value] extends [never]
  ? never
  : [Value] extends [readonly (infer Item)[]]
    ? readonly [RuleOf<Item>]
    : Known<Value>;

/** An argument with the field `signal` holds options. */
type IsOptions<Given> = string extends keyof NonNullable<Given>
  ? false
  : 'signal' extends keyof NonNullable<Given>
    ? true
    : false;

/** The rule for each argument of a method. Its options must be listed. */
type Arguments<Given extends readonly unknown[]> = {
  readonly [At in keyof Given]-?: IsOptions<Given[At]> extends true
    ? Known<NonNullable<Given[At]>>
    : RuleOf<Given[At]>;
};

type Method = (...given: never) => unknown;

/** A method that returns no promise throws its refusal, and says so with `throws`. A method without options is `ANY`. */
type MethodRule<Of> = Of extends (...given: infer Given) => infer Result
  ? true extends { [At in keyof Given]-?: IsOptions<Given[At]> }[number]
    ? Result extends Promise<unknown>
      ? Arguments<Given>
      : { readonly throws: Arguments<Given> }
    : typeof ANY
  : never;

/** The rules for all methods of an object. */
export type Calls<Target> = {
  readonly [
    Name in keyof Target & string as Target[Name] extends Method | undefined ? Name : never
  ]-?: MethodRule<NonNullable<Target[Name]>>;
};

export function knownByName<Name extends string>(names: readonly Name[]): Readonly<Record<Name, typeof ANY>> {
  return Object.fromEntries(names.map((name) => [name, ANY])) as Record<Name, typeof ANY>;
}

/** Describes the first unknown option, with the nearest known one. An option with the value undefined asks for nothing, and passes. */
export function problemWithOptions(given: unknown, known: object, path: string = ''): string | undefined {
  if (given === undefined) return undefined;
  if (typeof given !== 'object' || given === null)
    return `${path === '' ? 'the options' : path.slice(0, -1)} must be an object, not ${given === null ? 'null' : `a ${typeof given}`}`;
  for (const name in given) {
    const rule = (known as Readonly<Record<string, Rule | undefined>>)[name];
    if (rule === ANY) continue;
    const value = (given as Readonly<Record<string, unknown>>)[name];
    if (value === undefined) continue;
    if (rule === undefined || !Object.hasOwn(known, name))
      return `there is no option "${path}${name}". ${adviceOn(name, Object.keys(known))}`;
    const problem = problemWith(value, rule, `${path}${name}.`);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

/** An item of a list, and a value with a check of its own, may also be a plain value such as a key. */
function problemWith(value: unknown, rule: Rule, path: string): string | undefined {
  if (rule === ANY) return undefined;
  if (typeof rule === 'function') return isObject(value) ? rule(value) : undefined;
  if (!Array.isArray(rule)) return problemWithOptions(value, rule, path);
  if (!Array.isArray(value)) return undefined;
  for (const item of value) {
    const problem = isObject(item) ? problemWith(item, rule[0] as Rule, path) : undefined;
    if (problem !== undefined) return problem;
  }
  return undefined;
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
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

/** @throws Error of the given class, if `maker` has got an unknown option. */
export function refuseUnknown(
  maker: string,
  given: unknown,
  known: object,
  Refusal: new (message: string) => Error = TypeError,
): void {
  const problem = problemWithOptions(given, known);
  if (problem !== undefined) throw new Refusal(`${maker}: ${problem}`);
}

export type Refuse = (method: string, reason: string) => Error;

/** Replaces the methods of `target` by ones that check their options first, and returns it. */
export function checkingCalls<Target extends object>(
  target: Target,
  calls: NoInfer<Calls<Target>>,
  refuse: Refuse,
): Target {
  const methods = target as Record<string, (...given: unknown[]) => unknown>;
  const all = calls as Readonly<
    Record<string, typeof ANY | readonly Rule[] | { readonly throws: readonly Rule[] }>
  >;
  for (const name in all) {
    const [method, call] = [methods[name], all[name]];
    if (method === undefined || call === undefined || call === ANY) continue;
    const rules = 'throws' in call ? call.throws : call;
    methods[name] = (...given) => {
      for (let at = 0; at < rules.length; at += 1) {
        const problem = problemWith(given[at], rules[at] as Rule, '');
        if (problem === undefined) continue;
        if (rules !== call) throw refuse(name, problem);
        return Promise.reject(refuse(name, problem));
      }
      return method(...given);
    };
  }
  return target;
}
