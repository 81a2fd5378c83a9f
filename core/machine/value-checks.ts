/** Checks of the type of one argument or option, for the tables of `known-options.ts`. The node checks ranges and lengths. */

import { isDate } from '../data/date.js';
import { suggest } from './spelling.js';

/** Returns the problem with a value, if it has one. `name` says where the value was given. */
export interface Check {
  (given: unknown, name: string): string | undefined;
  /** An option that is present and undefined is checked too, and does not count as absent. */
  readonly seesUndefined?: true;
}

/** Names the type of a value. It never shows the content, which may be a secret. */
export function typeInWords(given: unknown): string {
  if (given === undefined || given === null || Number.isNaN(given)) return String(given);
  if (given === '') return 'an empty string';
  if (typeof given !== 'object') return `a ${typeof given}`;
  if (isDate(given) && Number.isNaN(given.getTime())) return 'an invalid Date';
  const tag = Object.prototype.toString.call(given).slice('[object '.length, -1);
  const type = tag === 'Object' || tag === 'Array' ? tag.toLowerCase() : tag;
  return `${/^[aeio]/i.test(type) ? 'an' : 'a'} ${type}`;
}

export function mustBe(wanted: string, fits: (given: unknown) => boolean, remedy: string = ''): Check {
  return (given, name) =>
    fits(given)
      ? undefined
      : `${name} must be ${wanted}, not ${typeInWords(given)}${remedy && `. ${remedy}`}`;
}

/** Whether a value can hold options. The fields of an array, a Date or a Map are not its content. */
export function isRecord(given: unknown): given is Readonly<Record<string, unknown>> {
  if (typeof given !== 'object' || given === null) return false;
  // eslint-disable-next-line no-restricted-globals -- it reads no clock, and each call of a client comes here
  return !(Array.isArray(given) || given instanceof Date || given instanceof Map);
}

export function isNumber(given: unknown): given is number {
  return typeof given === 'number' && !Number.isNaN(given);
}

export const TEXT: Check = mustBe('a string', (given) => typeof given === 'string');
export const FILLED_TEXT: Check = mustBe(
  'a string that is not empty',
  (given) => typeof given === 'string' && given !== '',
);
export const NUMBER: Check = mustBe('a number', isNumber);
export const FLAG: Check = mustBe('true or false', (given) => typeof given === 'boolean');
export const FUNCTION: Check = mustBe('a function', (given) => typeof given === 'function');
export const SIGNAL: Check = mustBe(
  'an AbortSignal',
  (given) => isRecord(given) && typeof given['aborted'] === 'boolean',
);

export function oneOf(names: readonly string[]): Check {
  const wrongType = mustBe(`one of ${names.join(', ')}`, () => false);
  return (given, name) => {
    if (typeof given !== 'string') return wrongType(given, name);
    return names.includes(given) ? undefined : `${name} cannot be "${given}". ${suggest(given, names)}`;
  };
}

/** For a value of any class that has these methods, such as a codec. */
export function withMethods(wanted: string, ...methods: readonly string[]): Check {
  return mustBe(
    wanted,
    (given) => isRecord(given) && methods.every((name) => typeof given[name] === 'function'),
  );
}

/** For an argument that may be left out. */
export function optional(check: Check): Check {
  return (given, name) => (given === undefined ? undefined : check(given, name));
}
