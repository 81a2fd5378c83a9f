/** Validates the options of a built-in host, such as a database, against a table. */

import { inspect } from 'node:util';
import { suggest } from '../../../sim/scenario/shape.js';

/** For each option name: a validator, and a description of the expected value. */
export type Rules = Readonly<Record<string, readonly [fits: (value: unknown) => boolean, wanted: string]>>;

export const isListOf =
  (fits: (item: unknown) => boolean) =>
  (value: unknown): boolean =>
    Array.isArray(value) && value.every(fits);
/**
 * Validates a plain object by its values. Functions, Maps and promises are rejected explicitly, because they have no fields that
 * could fail.
 */
export const isRecordOf =
  (fits: (item: unknown) => boolean) =>
  (value: unknown): boolean =>
    /^\[object (Object|Module)]$/.test(Object.prototype.toString.call(value)) &&
    Object.values(value as object).every(fits);

/** @throws TypeError that begins with `maker`, and says what is wrong. */
export function checkOptionRules(maker: string, options: object, rules: Rules): void {
  const refuse = (problem: string): never => {
    throw new TypeError(`${maker}: ${problem}`);
  };
  if (Object(options) !== options) refuse('it takes an object with options, and starts a server of its own');
  for (const [name, value] of Object.entries(options)) {
    const [fits, wanted] = Object.hasOwn(rules, name)
      ? (rules[name] as Rules[string])
      : refuse(`there is no option "${name}". ${suggest(name, Object.keys(rules))}`);
    if (value !== undefined && !fits(value))
      refuse(`${name} is ${inspect(value, { depth: 1, maxStringLength: 80 })}, but must be ${wanted}`);
  }
}
