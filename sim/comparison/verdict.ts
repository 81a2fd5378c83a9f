/**
 * What the judges of trials share. Each compares the data that a trial leaves with the data that the same service leaves when it
 * gets the requests one at a time. A difference that a correct service may also show is a warning:
 *
 * - Overlapping requests deadlock or get 500. Or both succeed where one should be refused, but the data is right.
 * - Two tables, or the columns of one row, show different orders. Or the requests choose their rows at random. Or a refused
 *   request leaves work that a serial order leaves too.
 * - A retry completes half-done work. Or nothing is left, and the retry fails.
 * - A job mends wrong data within six minutes, or half-done work within an hour.
 * - A write is lost after an answer of 202 or a redirect, or beside a write to another table that is no log.
 * - After a fault, a mail is missing or doubled, an outside call is missing or unusual, only Valkey keys differ, or an unread
 *   table has extra rows. Or the service repeats a call that it also makes for a refused request.
 * - A killed job is lost, because only a timer in memory starts it, or its queue gives it up.
 * - An update is lost in a log, or in a Valkey key that expires within six minutes.
 *
 * These findings rest on a judgement, and fail only with the option `strict`:
 *
 * - Nothing finishes a killed job of a durable queue, or a job doubles only a call, a mail or unread rows.
 * - A request ignores a failed update, and then stores that it is done.
 * - Overlapping requests both send a stored value to an outside service and replace it.
 * - A request races with itself on a similar row, which no test has sent.
 * - Only a table with the name of a log or of logins differs, or a write that other recorded requests share.
 */

import { present } from '../../core/machine/assert.js';
import type { Knowledge } from '../scenario/comparison.js';
import type { Answer, Changes, Outcome, TableChange } from './outcome.js';

export const FAILURES = {
  race: 'two requests that overlap leave a state that neither order leaves',
  'half done': 'an interrupted request leaves a part of its work, and a retry does not mend that',
  'answered but not done': 'the request is answered with success, but its work is not stored',
  'done twice': 'the client sends the request once, but its work is done twice',
  'retry doubles': 'a retry with the same idempotency key does the work again',
} as const;

/** Release 0.5.0 did not judge these, so they only warn. `init` puts them into `failOn`. */
export const LIKELY_BUGS = ['forgotten call', 'overtaken job', 'torn rows'] as const;

/** The properties that only warn, unless `failOn` has them. */
export const WARNINGS = [
  'deadlock',
  'error in overlap',
  'both succeed',
  'refused but done',
  'mixed orders',
  'random rows',
  'side data',
  'half done until retry',
  'retry fails',
  'ignored write',
  'wrong for a while',
  'lost job',
  'failed call',
  'fault as refusal',
  'undone write',
  'swallowed error',
  ...LIKELY_BUGS,
] as const;

export type Property = keyof typeof FAILURES | (typeof WARNINGS)[number];

export const PROPERTIES: readonly string[] = [...Object.keys(FAILURES), ...WARNINGS];

export const failsByDefault = (property: string): property is keyof typeof FAILURES =>
  Object.hasOwn(FAILURES, property);

/** How bad a failure is. A race may spoil only some texts or numbers of work that is otherwise right. */
export const SEVERITY = { warning: 0, texts: 1, numbers: 2, worst: 3 } as const;

export interface Verdict {
  readonly level: 'fails' | 'warning';
  readonly property: Property;
  readonly tables: readonly string[];
  /** What is wrong, in place of the usual text of the property. */
  readonly text?: string;
  /** True if the result differs from a serial order only in the references between newly inserted rows. */
  readonly isOfKeys?: boolean;
  /** Set if only these columns are wrong, and the rest of the work is right. */
  readonly limited?: { readonly columns: readonly string[]; readonly severity: number };
  /** Set if the failure rests on a judgement. Without the option `strict` it is a warning. */
  readonly isJudgement?: boolean;
}

/** The result of sending the requests one at a time, in one order. A trial is correct if it leaves the same data as a reference. */
export interface Reference {
  readonly name: string;
  readonly outcome: Outcome;
  /** In a race: the answers to the requests A and B. The entry is undefined for a request that this order does not send. */
  readonly answers: readonly (Answer | undefined)[];
  /** Set if the second request did not wait for the work that follows the first answer. */
  readonly isEager?: boolean;
}

export const [NOT_DONE, ONCE, TWICE] = ['not done', 'done once', 'done twice'];

export interface Rules extends Omit<Knowledge, 'noise'> {
  readonly noise: ReadonlySet<string>;
  /** Also applies the excuses that a system without the option `strict` keeps. See `side-data.ts`. */
  readonly isLenient?: boolean;
}

export function warning(property: Property, text: string, tables: readonly string[] = []): Verdict {
  return { level: 'warning', property, text, tables };
}

/** A warning that `failOn` has raised ranks last, so that it hides no other failure. */
export function severityOf({ property, limited }: Verdict): number {
  return failsByDefault(property) ? (limited?.severity ?? SEVERITY.worst) : SEVERITY.warning;
}

/** What is wrong, in one line. */
export function headlineOf({ level, property, tables, text }: Verdict): string {
  if (!failsByDefault(property)) return text ?? property;
  if (level === 'fails') return text ?? FAILURES[property];
  return `${text ?? `${property} in ${tables.join(', ')}`}. With \`strict: true\`, this fails`;
}

export function outcomeNamed(references: readonly Reference[], name: string): Outcome {
  return present(
    references.find((each) => each.name === name),
    () => `a trial is judged without the reference "${name}"`,
  ).outcome;
}

export function nearest(differences: readonly (readonly string[])[]): readonly string[] {
  return differences.toSorted((a, b) => a.length - b.length)[0] ?? [];
}

export function lasting(changes: Changes): Changes {
  return ofKinds(changes, (kind) => kind !== 'expiring keys');
}

export function ofKinds(changes: Changes, isKept: (kind: TableChange['kind']) => boolean): Changes {
  return Object.fromEntries(Object.entries(changes).filter(([, { kind }]) => isKept(kind)));
}
