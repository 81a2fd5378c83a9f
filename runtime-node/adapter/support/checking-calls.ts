/** Checks the arguments of a client's methods against the tables of `known-options.ts`. */

import {
  ANY,
  problemWith,
  withoutUndefined,
  type Known,
  type Rule,
  type RuleOf,
} from '../../../core/machine/known-options.js';
import { isRecord } from '../../../core/machine/value-checks.js';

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

/** A method that returns no promise throws its refusal, and says so with `throws`. A method without options may be `ANY`. */
type MethodRule<Of> = Of extends (...given: infer Given) => infer Result
  ? true extends { [At in keyof Given]-?: IsOptions<Given[At]> }[number]
    ? Result extends Promise<unknown>
      ? Arguments<Given>
      : { readonly throws: Arguments<Given> }
    : typeof ANY | { readonly throws: Arguments<Given> }
  : never;

/** The rules for all methods of an object. */
export type Calls<Target> = {
  readonly [
    Name in keyof Target & string as Target[Name] extends Method | undefined ? Name : never
  ]-?: MethodRule<NonNullable<Target[Name]>>;
};

export type Refuse = (method: string, reason: string) => Error;

const ARGUMENTS = ['first', 'second', 'third', 'fourth'].map((place) => `the ${place} argument`);

/** Replaces the methods of `target` by ones that check their arguments first, and returns it. */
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
        const rule = rules[at] as Rule;
        const problem = problemWith(given[at], rule, ARGUMENTS[at] as string, '');
        if (problem !== undefined) {
          if (rules !== call) throw refuse(name, problem);
          return Promise.reject(refuse(name, problem));
        }
        if (typeof rule === 'object' && isRecord(given[at]))
          given[at] = withoutUndefined(given[at] as object);
      }
      return method(...given);
    };
  }
  return target;
}
