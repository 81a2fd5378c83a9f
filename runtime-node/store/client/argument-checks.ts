/** Checks of the types that only the store's client takes: values, moments, conditions, scopes and parameters. */

import { problemWith, problemWithOptions, REQUIRED } from '../../../core/machine/known-options.js';
import { isNumber, isRecord, mustBe, NUMBER, TEXT, type Check } from '../../../core/machine/value-checks.js';

/** The tag also finds the bytes of another realm, such as a test runner's sandbox. */
function isTextOrBytes(given: unknown): boolean {
  if (typeof given === 'string' || given instanceof Uint8Array) return true;
  return ArrayBuffer.isView(given) && (given as Uint8Array)[Symbol.toStringTag] === 'Uint8Array';
}

export const VALUE: Check = mustBe(
  'a string, a Uint8Array or null',
  (given) => given === null || isTextOrBytes(given),
  'Convert it with String or JSON.stringify, as setJson does',
);

export const OWNER: Check = mustBe('a string or a Uint8Array', isTextOrBytes);
export const NUMBER_OR_NULL: Check = mustBe('a number or null', (given) => given === null || isNumber(given));

export const ENTITY_TYPE: Check = mustBe(
  'what defineEntity gave',
  (given) => isRecord(given) && typeof given['name'] === 'string',
);

function isTimestamp(given: unknown): boolean {
  return isRecord(given) && isNumber(given['node']) && isNumber(given['wall']) && isNumber(given['counter']);
}

export const MOMENT: Check = mustBe(
  'a Date, milliseconds since 1970, or a timestamp from an answer',
  (given) => isNumber(given instanceof Date ? given.getTime() : given) || isTimestamp(given),
);

const CURSOR = mustBe(
  'one of the cursors of a watch',
  (given) =>
    isRecord(given) &&
    isNumber(given['partition']) &&
    isNumber(given['index']) &&
    isTimestamp(given['timestamp']),
);

export const WATCH_START: Check = (given, name) =>
  problemWith(given, Array.isArray(given) ? [CURSOR] : MOMENT, name);

/** `{ ifRevision: found?.revision }` must not become a write without a condition. */
function condition(check: Check): Check {
  const checkGiven: Check = (given, name) =>
    given === undefined
      ? `${name} is undefined, so the write would have no condition. Leave it out, or use ifNotExists for a key that was not found`
      : check(given, name);
  return Object.assign(checkGiven, { seesUndefined: true } as const);
}

export const IF_VALUE: Check = condition(VALUE);
export const IF_REVISION: Check = condition(NUMBER);

const ITEM = mustBe('an object with a key', isRecord);

/** An item of a batch, with the given fields. */
export function item(fields: object): Check {
  return (given, name) => ITEM(given, name) ?? problemWithOptions(given, fields);
}

export function keyOrItem(fields: object): Check {
  const wrongType = mustBe('a string, or an object with a key', isRecord);
  return (given, name) =>
    typeof given === 'string' ? undefined : (wrongType(given, name) ?? problemWithOptions(given, fields));
}

const SCOPE_TYPE = mustBe('a prefix, { key }, { prefix } or { keySpace, start, end }', isRecord);

/** A scope has one of three forms, and a field of another form would have no effect. */
export const SCOPE: Check = (given, name) => {
  if (typeof given === 'string') return undefined;
  if (!isRecord(given)) return SCOPE_TYPE(given, name);
  const form = ['key', 'prefix'].find((field) => field in given);
  const fields = form === undefined ? { keySpace: TEXT, start: TEXT, end: TEXT } : { [form]: TEXT };
  return problemWithOptions(given, { ...fields, [REQUIRED]: [form ?? 'keySpace'] });
};

const PARAMETERS_TYPE = mustBe('an object with the parameters by name', isRecord);
const PARAMETER = mustBe(
  'a string, a number, a bigint, a boolean or null',
  (given) => given === null || isNumber(given) || ['string', 'bigint', 'boolean'].includes(typeof given),
  'Give null for no value, and JSON.stringify(value) for an object',
);

export const PARAMETERS: Check = (given, name) => {
  if (given === undefined) return undefined;
  if (!isRecord(given)) return PARAMETERS_TYPE(given, name);
  for (const parameter of Object.keys(given)) {
    const problem = PARAMETER(given[parameter], parameter);
    if (problem !== undefined) return `the parameter ${problem}`;
  }
  return undefined;
};
