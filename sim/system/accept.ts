/** Known failures. A system file names each with a reason, and a sweep then reports only the others. */

import { distance } from '../../core/machine/spelling.js';
import { FLAG, type Check } from '../../core/machine/value-checks.js';
import { inWords } from '../world/authored.js';
import type { Failure } from '../world/state.js';
import { LIVENESS } from './stall.js';

/** The options for handling failures, which the definition of any kind of system may have. @opaque */
export interface FailureOptions {
  /** A sweep goes on after a failure, and reports each different failure once. */
  readonly keepGoing?: boolean;
  /** Known failures that fail no run, each with its reason. A name is `PROPERTY` or `PROPERTY: PLACE`, as a report prints it. */
  readonly accept?: Readonly<Record<string, string>>;
}

/** The entries for these fields in the table of a definition. */
export const FAILURE_FIELDS: Readonly<Record<keyof FailureOptions, Check>> = {
  keepGoing: FLAG,
  accept: problemWithAccept,
};

type Named = Pick<Failure, 'property' | 'detail' | 'place'> & { readonly isStall?: true };

/** The key by which failures are grouped: the property and, if known, the source location. Failures with the same key count as one. */
export function keyOf(failure: Named): string {
  return failure.place === undefined ? propertyOf(failure) : `${propertyOf(failure)}: ${failure.place}`;
}

/**
 * The property's name for grouping. If a check returns a text without a colon, that whole text is the name, including its values.
 * Its numbers are then replaced by N, so that such failures form one group.
 */
function propertyOf({ property, detail }: Named): string {
  return property === detail ? property.replace(/\b\d+\b/g, 'N') : property;
}

/**
 * The key of `accept` that covers the failure. A key has the form `PROPERTY: FILE:LINE`, and may leave out the line or the whole
 * location.
 */
export function acceptedAs(accept: FailureOptions['accept'], failure: Named): string | undefined {
  if (accept === undefined) return undefined;
  return namesOf(failure).find((name) => Object.hasOwn(accept, name));
}

function namesOf(failure: Named): readonly string[] {
  const key = keyOf(failure);
  return [key, key.replace(/:\d+$/, ''), failure.property, propertyOf(failure)];
}

/**
 * Chooses the one that a run reports among failures of the same moment. An accepted one comes last, so that it hides no other.
 * Undefined for an empty list.
 */
export function firstUnaccepted<Item>(
  accept: FailureOptions['accept'],
  items: readonly Item[],
  failureOf: (item: Item) => Named,
): Item | undefined {
  return items.find((item) => acceptedAs(accept, failureOf(item)) === undefined) ?? items[0];
}

/**
 * The warnings about the entries of `accept` that do not fit a run's failure as they should.
 *
 * @param checks the names of the run's checks. An entry with such a name is not misspelt.
 */
export function warningsOfAccept(
  accept: FailureOptions['accept'],
  failure: Named,
  checks: readonly string[],
): readonly string[] {
  if (acceptedAs(accept, failure) !== undefined) return [];
  if (failure.isStall === true && Object.hasOwn(accept ?? {}, LIVENESS))
    return [`accept: "${LIVENESS}" covers no \`eventually\`. Accept "${failure.property}" by its name`];
  return Object.keys(accept ?? {}).flatMap((entry) => {
    const meant = checks.includes(entry) ? undefined : meantByEntry(entry, namesOf(failure));
    return meant === undefined
      ? []
      : `accept: "${entry}" does not cover this failure. Did you mean "${meant}"?`;
  });
}

/** The name of which an entry of `accept` is a likely misspelling. Another line or number means another failure. */
export function meantByEntry(entry: string, names: readonly string[]): string | undefined {
  const plain = (text: string): string => text.toLowerCase().replace(/\d+/g, '0');
  const isOtherNumber = (name: string): boolean => name.replace(/\d+/g, '') === entry.replace(/\d+/g, '');
  if (names.some(isOtherNumber)) return undefined;
  const limit = Math.min(MAX_TYPING_ERRORS, Math.ceil(entry.length / 4));
  const stepsTo = (name: string): number => distance(plain(entry), plain(name));
  return names
    .filter((name) => Math.abs(name.length - entry.length) <= limit && stepsTo(name) <= limit)
    .toSorted((a, b) => stepsTo(a) - stepsTo(b))[0];
}

const MAX_TYPING_ERRORS = 3;

/** Picks `keepGoing` and `accept` from a definition, to be spread into its system. */
export function failureOptionsOf({ keepGoing, accept }: FailureOptions): FailureOptions {
  return { ...(keepGoing === true && { keepGoing }), ...(accept !== undefined && { accept }) };
}

const EXAMPLE = "{ 'no program throws: server.js:12': 'the reason, or a ticket' }";

function problemWithAccept(accept: unknown): string | undefined {
  if (Object.prototype.toString.call(accept) !== '[object Object]')
    return `accept is ${inWords(accept, 80)}, but must give a reason for each failure, such as ${EXAMPLE}.`;
  const [name] =
    Object.entries(accept as object).find(
      ([, reason]) => typeof reason !== 'string' || reason.trim() === '',
    ) ?? [];
  return name === undefined
    ? undefined
    : `accept has no reason for "${name}". Say why the failure is accepted, as in ${EXAMPLE}.`;
}
