/** The hook by which a sweep observes the calls of the user's checks. */

import type { Outcome } from './outcome.js';

/** One of the user's checks. */
export interface CheckSite {
  /** The name of the check in a warning. */
  readonly name: string;
  /** The property that breaks if the check fails. Absent if the check's result names it. */
  readonly property?: string;
  readonly parameters: readonly string[];
  /** Whether the check passes by returning nothing, and fails by returning a text. */
  readonly reportsByText?: boolean;
  /** Whether each condition in the check should be true in some state of the sweep. It is set for a check that sees one entity. */
  readonly hasPremises?: boolean;
}

/** Observes each call of a user's check in one run, just before the call is made. It does not change the run. */
export interface Inspector {
  see(site: CheckSite, code: unknown, given: readonly unknown[]): void;
  /** Called when a check whose result names the property has failed. */
  broke?(property: string, code: object): void;
  /** The inspector's additions to the report of the run. */
  outcome(report: Outcome): Outcome;
}
