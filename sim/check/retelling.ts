/**
 * How a report tells the finding of a checker. The checker's own text is the failure's detail, which traces store, and has the
 * bare times of its history. A retelling builds the text again, with the report's clock and names.
 */

export interface HistoryWords {
  readonly time: (us: number) => string;
  /** The label of an operation in a timeline, if it is not the checker's own. */
  readonly label?: (id: number) => string | undefined;
}

export interface Retelling {
  /** The text that it replaces. */
  readonly detail: string;
  /** The operations that the text shows. */
  readonly ids: readonly number[];
  tell(words: HistoryWords): string;
}

interface Finding {
  readonly detail: string;
  readonly operations?: object;
}

const RETELLING = Symbol.for('wavetank.retelling');

/** The retelling is hidden from JSON and from comparisons. It is kept with the operations, so a copy of the finding has it too. */
export function withRetelling<Found extends Finding>(
  found: Found,
  ids: readonly number[],
  tell: Retelling['tell'],
): Found {
  const value: Retelling = { detail: found.detail, ids, tell };
  Object.defineProperty(found.operations ?? found, RETELLING, { value });
  return found;
}

/** Undefined if a user's judge has changed the detail, or if the finding was read from a file. */
export function retellingOf(found: Finding): Retelling | undefined {
  const known = Reflect.get(Object(found.operations ?? found) as object, RETELLING) as Retelling | undefined;
  return known?.detail === found.detail ? known : undefined;
}

/** Follows the text of a checker that was given its history `inMs`. */
export const TIMES_IN_MS = 'Times are in ms.';

export function inMs<Timed extends { readonly invokedAt: number; readonly answeredAt?: number | undefined }>(
  timed: Timed,
): Timed {
  const { invokedAt, answeredAt } = timed;
  return {
    ...timed,
    invokedAt: invokedAt / 1_000,
    answeredAt: answeredAt === undefined ? undefined : answeredAt / 1_000,
  };
}
