/** What a check is in every form of system, and how a definition lists its checks. `check-runner.ts` calls them. */

import { CHECKS } from '../../core/machine/definition-fields.js';
import type { Check as FieldCheck } from '../../core/machine/value-checks.js';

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

/** The entries for these fields in the table of a definition. */
export const CHECK_FIELDS: Readonly<Record<CheckKind, FieldCheck>> = {
  always: CHECKS,
  eventually: CHECKS,
  sometimes: CHECKS,
  atEnd: CHECKS,
};

export type NamedChecks = Readonly<Record<string, Check['holds']>> | undefined;

/** The checks in these fields of a definition. */
export function checksIn(kind: CheckKind, ...fields: readonly NamedChecks[]): readonly Check[] {
  return fields
    .flatMap((field) => Object.entries(field ?? {}))
    .map(([name, holds]) => ({ kind, name, holds }));
}

export function namesIn(...fields: readonly NamedChecks[]): readonly string[] {
  return fields.flatMap((field) => Object.keys(field ?? {}));
}
