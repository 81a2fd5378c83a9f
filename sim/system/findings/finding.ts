/** What a run or a sweep has noticed under one of our rules. A failure of the author's own checks needs no rule: it is always broken. */

import { OF_COMMANDS } from './of-commands.js';
import { OF_MACHINES } from './of-machines.js';
import { OF_PROGRAMS } from './of-programs.js';
import { OF_SWEEPS } from './of-sweeps.js';
import type { FindingKind } from './kinds.js';

export const RULES: typeof OF_SWEEPS & typeof OF_MACHINES & typeof OF_PROGRAMS & typeof OF_COMMANDS = {
  ...OF_SWEEPS,
  ...OF_MACHINES,
  ...OF_PROGRAMS,
  ...OF_COMMANDS,
};

export type Rule = keyof typeof RULES;

/** A finding that ends no run. A broken rule is a `Failure` instead, which has a time and can be shrunk. @opaque */
export interface Finding {
  readonly rule: string;
  /** The check, request or effect that it is about. `accept` can name it as `RULE: PLACE`. */
  readonly place?: string;
  /** The cause and the remedy. */
  readonly text: string;
}

type Unbroken = { [Name in Rule]: (typeof RULES)[Name] extends 'broken' ? never : Name }[Rule];

export function finding(rule: Unbroken, text: string, place?: string): Finding {
  return { rule, ...(place !== undefined && { place }), text };
}

/** A stored report may have a rule that this release does not know. That must not pass. */
export function kindOf({ rule }: Pick<Finding, 'rule'>): FindingKind {
  return Object.hasOwn(RULES, rule) ? RULES[rule as Rule] : 'untested';
}

export function nameOf({ rule, place }: Finding): string {
  return place === undefined ? rule : `${rule}: ${place}`;
}

/** The text of an untested finding, with the line that excuses it. */
export function untestedText(each: Finding): string {
  return `${each.text}\n  if intended: accept: { ${JSON.stringify(nameOf(each))}: 'the reason' }`;
}

export interface SortedFindings {
  readonly untested: readonly Finding[];
  readonly warnings: readonly string[];
  /** The keys of `accept` that have excused a finding. */
  readonly accepted: readonly string[];
}

export function sortFindings(
  findings: readonly Finding[],
  accept: Readonly<Record<string, string>> = {},
): SortedFindings {
  const excuseOf = (each: Finding): string | undefined =>
    [nameOf(each), each.rule].find((name) => Object.hasOwn(accept, name));
  const open = findings.filter((each) => kindOf(each) !== 'advice');
  return {
    untested: open.filter((each) => excuseOf(each) === undefined),
    warnings: findings.filter((each) => kindOf(each) === 'advice').map(({ text }) => text),
    accepted: [...new Set(open.flatMap((each) => excuseOf(each) ?? []))],
  };
}

/** The most findings that are kept of one rule. */
export const MAX_OF_RULE = 20;

/**
 * Joins findings in an order that does not depend on that of the runs. An untested finding is kept once for each name, because
 * its text may differ from seed to seed.
 */
export function addFindings(all: readonly Finding[]): readonly Finding[] {
  const orderOf = (each: Finding): string => `${nameOf(each)}\n${each.text}`;
  const keys = new Set<string>();
  const counts = new Map<string, number>();
  return all
    .toSorted((a, b) => (orderOf(a) < orderOf(b) ? -1 : 1))
    .filter((each) => {
      const key = kindOf(each) === 'advice' ? orderOf(each) : nameOf(each);
      const count = counts.get(each.rule) ?? 0;
      if (keys.has(key) || count >= MAX_OF_RULE) return false;
      keys.add(key);
      counts.set(each.rule, count + 1);
      return true;
    });
}
