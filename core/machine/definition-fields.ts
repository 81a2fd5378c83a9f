/**
 * The checks that all definitions have in common. A definition has only known fields of the right types: Wavetank cannot tell a
 * helper from a misspelt `authorize`, so it takes neither.
 */

import { problemWith, problemWithOptions, type Rule, type Unknown } from './known-options.js';
import { isRecord, mustBe, typeInWords, withMethods, type Check } from './value-checks.js';

export const ENTITY_NAME: RegExp = /^[\w-]{1,64}$/;

/** By the text of a remedy: the names of fields that belong to another place. */
export type Places = Readonly<Record<string, readonly string[]>>;

const OWN_FIELD = 'If it is your own helper or data, move it out of the definition.';

function unknownField(places: Places = {}): Unknown {
  return (name, advice) => {
    const place = Object.keys(places).find((remedy) => places[remedy]?.includes(name) === true);
    return `there is no field "${name}". ${place === undefined ? advice : `${place}.`} ${OWN_FIELD}`;
  };
}

/** Describes the first field that is unknown or of a wrong type, or else those that are missing. @param known a table of `known-options.ts`. */
export function problemWithFields(definition: unknown, known: object, places?: Places): string | undefined {
  if (!isRecord(definition)) return `it takes an object, not ${typeInWords(definition)}`;
  return problemWithOptions(fieldsOf(definition), known, '', unknownField(places));
}

/** A plain object with all that a definition has. A spread alone would lose the methods of a class. */
export function fieldsOf<Definition>(definition: Definition): Definition {
  const inherited = inheritedNames(definition).map((name): [string, unknown] => {
    const value: unknown = Reflect.get(definition as object, name);
    return [name, typeof value === 'function' ? value.bind(definition) : value];
  });
  return inherited.length === 0 ? definition : { ...Object.fromEntries(inherited), ...definition };
}

/** The methods and getters that an instance has from its classes. */
function inheritedNames(value: unknown): readonly string[] {
  if (!isRecord(value)) return [];
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (prototype === null || Object.getPrototypeOf(prototype) === null) return [];
  const names = Object.getOwnPropertyNames(prototype).filter((name) => name !== 'constructor');
  return [...inheritedNames(prototype), ...names];
}

/** For a part of a definition that has functions, and so may be an instance of a class. */
export function withFields(known: object): Check {
  return (given, name) => problemWithOptions(fieldsOf(given), known, `${name}.`, unknownField());
}

/** For an object whose fields the user names, such as `reads`. An array, a Map, a promise or the methods of a class give no such fields. */
export function byName(wanted: string, rule: Rule): Check {
  return (given, name) => {
    if (!hasEntries(given) || Array.isArray(given))
      return `${name} must be an object with ${wanted}, not ${typeInWords(given)}`;
    const [method] = inheritedNames(given);
    if (method !== undefined)
      return `${name} has "${method}" as a method of a class, which is never called. Write a plain object with ${wanted}`;
    return Object.entries(given)
      .map(([entry, value]) => problemWith(value, rule, `${name}.${entry}`, undefined, unknownField()))
      .find((problem) => problem !== undefined);
  };
}

export function hasEntries(value: unknown): value is object {
  return /^\[object (Object|Array|Module)]$/.test(Object.prototype.toString.call(value));
}

export const CHECKS: Check = byName(
  "functions by name, such as { 'no debt': (…) => … }",
  mustBe('a function', (given) => typeof given === 'function'),
);
export const CODEC: Check = withMethods('a codec with encode and decode', 'encode', 'decode');
export const ARBITRARY: Check = withMethods('an arbitrary of fast-check, such as fc.nat()', 'generate');
/** An arbitrary, or a function that makes one from a state. */
export const DRAWN: Check = (given, name) =>
  typeof given === 'function' ? undefined : ARBITRARY(given, name);

export function problemWithTypeName(name: unknown): string | undefined {
  return typeof name === 'string' && ENTITY_NAME.test(name)
    ? undefined
    : 'name must have 1 to 64 letters, digits, "-" and "_"';
}

export function problemWithCount(field: string, value: number, most: number): string | undefined {
  return Number.isSafeInteger(value) && value >= 1 && value <= most
    ? undefined
    : `${field} must be a whole number from 1 to ${most}, but is ${value}`;
}
