/** The reason of a contradiction, if it names times. A report builds it again with its own clock. */

import { retellingOf, withRetelling, type HistoryWords } from '../retelling.js';

interface Reasoned<Item> {
  readonly operations: readonly Item[];
  readonly reason: string;
}

export function withReason<Item>(
  operations: readonly Item[],
  tell: (words: HistoryWords) => string,
): Reasoned<Item> {
  const { detail } = withRetelling({ operations, detail: tell({ time: String }) }, [], tell);
  return { operations, reason: detail };
}

export function reasonIn({ operations, reason }: Reasoned<unknown>, words: HistoryWords): string {
  return retellingOf({ operations, detail: reason })?.tell(words) ?? reason;
}
