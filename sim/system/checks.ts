/** What a check is in every form of system, and how a definition lists its checks. `check-runner.ts` calls them. */

import { inWords } from '../world/authored.js';

export const CHECK_KINDS = ['always', 'eventually', 'sometimes', 'atEnd'] as const;
export type CheckKind = (typeof CHECK_KINDS)[number];

/** One of the user's checks. An option that a check has in every form belongs here, and is read by `checksIn`. */
export interface Check {
  readonly kind: CheckKind;
  /** The name of its failure, its goal and its counts. */
  readonly name: string;
  readonly holds: (...given: never[]) => unknown;
  /** How a failure refers to it. By default it is "the property". */
  readonly what?: string;
  /** How a warning refers to it, if not as `the property "NAME"`. */
  readonly title?: string;
}

/** Whether a value has functions by name. A function, a Map or a promise has no entries, so no check in it would be called. */
export function areChecks(value: unknown): value is object {
  const hasEntries = /^\[object (Object|Array|Module)]$/.test(Object.prototype.toString.call(value));
  return hasEntries && Object.values(value as object).every((each) => typeof each === 'function');
}

/** The checks in these fields of a definition. A field with the user's own data has none. */
export function checksIn(kind: CheckKind, ...fields: readonly unknown[]): readonly Check[] {
  return fields
    .filter(areChecks)
    .flatMap((field) => Object.entries(field as Readonly<Record<string, Check['holds']>>))
    .map(([name, holds]) => ({ kind, name, holds }));
}

export function namesIn(...fields: readonly unknown[]): readonly string[] {
  return fields.filter(areChecks).flatMap((field) => Object.keys(field));
}

export function problemWithChecks(what: string, checks: unknown): string | undefined {
  return checks === undefined || areChecks(checks)
    ? undefined
    : `${what} is ${inWords(checks, 80)}, but must have functions by name, such as { 'no debt': (…) => … }.`;
}
