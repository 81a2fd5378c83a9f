/** Recognizes the ids of new rows, which differ between trials, in any column or text. */

import type { Outcome } from './outcome.js';

/** During a trial, each sequence of Postgres counts in a range of its own. The first is no round number, as a user's value may be. */
export const NEW_IDS = { first: 900_003_571, perSequence: 10_000, sequences: 9_999 };

const NINE_DIGITS = /(?<!\d|\d\.)9\d{8}(?!\d)/g;

/** Replaces each new id in a text with `#`. */
export type IdMask = (text: string, column?: string) => string;

const masks = new WeakMap<Outcome, IdMask>();

/**
 * A number is a new id only if a sequence has handed it out. Even then it is the user's if a request has it, or if its column had
 * such large numbers before the trial.
 */
export function maskOfIds(outcome: Outcome): IdMask {
  const known = masks.get(outcome);
  if (known !== undefined) return known;
  const { newIds = [], requests, changes } = outcome;
  const given = new Set(requests.flatMap(({ path, body }) => `${path} ${body}`.match(NINE_DIGITS) ?? []));
  const amounts = new Set(
    Object.entries(changes).flatMap(([table, { removed }]) =>
      removed
        .flatMap((row) => Object.entries(row))
        .flatMap(([column, value]) =>
          typeof value === 'number' && value > NEW_IDS.first / 2 ? `${table}.${column}` : [],
        ),
    ),
  );
  const isNew = (digits: string): boolean =>
    !given.has(digits) && newIds.some(([first, last]) => Number(digits) >= first && Number(digits) <= last);
  const mask: IdMask = (text, column = '') =>
    amounts.has(column) ? text : text.replace(NINE_DIGITS, (digits) => (isNew(digits) ? '#' : digits));
  masks.set(outcome, mask);
  return mask;
}
