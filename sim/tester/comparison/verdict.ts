/**
 * What the judges of trials share. Each compares the data that a trial leaves with the data that the same service leaves when it
 * gets the requests one at a time. A difference that a correct service may also show is a warning:
 *
 * - Overlapping requests deadlock. Or both succeed where one should be refused, but the data is right.
 * - Two tables, or the columns of one row, show different orders. Or the requests choose their rows at random. Or a refused
 *   request leaves work that a serial order leaves too.
 * - A retry completes half-done work. Or nothing is left, and the retry fails.
 * - A job mends wrong data within six minutes, or half-done work within an hour.
 * - A write is lost after an answer of 202 or a redirect.
 * - After a fault, a mail is missing or doubled, an outside call is missing or unusual, only Valkey keys differ, or an unread
 *   table has extra rows. Or the service repeats a call that it also makes for a refused request.
 * - A killed job is lost, because only a timer in memory starts it, or its queue gives it up.
 * - An update is lost in a log, or in a Valkey key that expires within six minutes.
 */

import { present } from '../../../core/machine/assert.js';
import type { Knowledge } from '../../scenario/comparison.js';
import { OF_TRIALS } from '../../system/findings/of-programs.js';
import type { Answer, Changes, Outcome, TableChange } from './outcome.js';

/** The failures that show wrong data in its plainest form, with their usual texts. */
export const FAILURES = {
  race: 'two requests that overlap leave a state that neither order leaves',
  'half done': 'an interrupted request leaves a part of its work, and a retry does not mend that',
  'answered but not done': 'the request is answered with success, but its work is not stored',
  'done twice': 'the client sends the request once, but its work is done twice',
  'retry doubles': 'a retry with the same idempotency key does the work again',
} as const;

export type Property = keyof typeof OF_TRIALS;

export const isPlainFailure = (property: string): property is keyof typeof FAILURES =>
  Object.hasOwn(FAILURES, property);

/** How bad a failure is. A race may spoil only some texts or numbers of work that is otherwise right. */
export const SEVERITY = { other: 0, texts: 1, numbers: 2, worst: 3 } as const;

/** `OF_TRIALS` says whether the property is a failure or a warning. */
export interface Verdict {
  readonly property: Property;
  readonly tables: readonly string[];
  /** What is wrong, in place of the usual text of the property. */
  readonly text?: string;
  /** True if the result differs from a serial order only in the references between newly inserted rows. */
  readonly isOfKeys?: boolean;
  /** Set if only these columns are wrong, and the rest of the work is right. */
  readonly limited?: { readonly columns: readonly string[]; readonly severity: number };
  /** For a crash: where the exception was thrown. */
  readonly place?: string;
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
}

export function verdictOf(property: Property, text: string, tables: readonly string[] = []): Verdict {
  return { property, text, tables };
}

export function isBroken(verdict: Verdict | undefined): verdict is Verdict & { readonly property: Broken } {
  return verdict !== undefined && OF_TRIALS[verdict.property] === 'broken';
}

type Broken = { [Name in Property]: (typeof OF_TRIALS)[Name] extends 'broken' ? Name : never }[Property];

/** All but the plain failures rank last, so that they hide none of those. */
export function severityOf({ property, limited }: Verdict): number {
  return isPlainFailure(property) ? (limited?.severity ?? SEVERITY.worst) : SEVERITY.other;
}

/** What is wrong, in one line. */
export function headlineOf({ property, text }: Verdict): string {
  return text ?? (isPlainFailure(property) ? FAILURES[property] : property);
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
