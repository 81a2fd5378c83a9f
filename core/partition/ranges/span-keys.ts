/** The keys and the write intents of a span. */

import { mapForEach, type OrderedMap } from '../../collections/ordered-map.js';
import type { TransactionId } from '../../operations/transaction-command.js';
import type { KeySpan } from '../../keys/key-span.js';
import { keySpaceOf } from '../../keys/partition-of-key.js';
import type { Contents } from '../contents.js';

/** The texts between which a span's keys sort. A key without a slash is its own key space, and sorts apart from the others. */
export function stretchesOf({ keySpace, start, end }: KeySpan): readonly { from: string; before: string }[] {
  // "0" follows "/".
  const members = { from: start === '' ? `${keySpace}/` : start, before: end === '' ? `${keySpace}0` : end };
  return start === '' ? [{ from: keySpace, before: `${keySpace}\0` }, members] : [members];
}

/** Visits what sorts within the span from `from` on, until `visit` returns false. Keys of deeper key spaces are not `isMember`. */
export function walkSpan<V>(
  map: OrderedMap<V>,
  span: KeySpan,
  from: string,
  visit: (key: string, value: V, isMember: boolean) => boolean,
): void {
  let continues = true;
  for (const stretch of stretchesOf(span)) {
    if (!continues || from >= stretch.before) continue;
    const each = (key: string, value: V): boolean =>
      key < stretch.before && (continues = visit(key, value, keySpaceOf(key) === span.keySpace));
    mapForEach(map, each, from > stretch.from ? from : stretch.from);
  }
}

/** The prepared transactions that write keys of the span. */
export function intentsInSpan({ transactions }: Contents, span: KeySpan): readonly TransactionId[] {
  const found = new Set<TransactionId>();
  walkSpan(transactions.intents, span, '', (_, transaction, isMember) => {
    if (isMember) found.add(transaction);
    return true;
  });
  return [...found];
}
