/**
 * Where a list differs from the one that it was made from. A step copies each list that it changes, and several layers then ask
 * what is new. The lists are compared once, by the identity of their items, which costs about as much as that copy.
 *
 * The draft knows the changed indexes too, but only in private fields of immer. What is stored must not depend on those.
 */

/** A shorter list is compared again each time. */
export const LONG_LIST: number = 64;

interface Compared {
  readonly before: readonly unknown[];
  readonly indexes: readonly number[];
  /** A mutable copy of the list, because a frozen list is slow to read. Its successor takes this copy over. */
  readonly items: unknown[];
}

/** The latest comparison of each long list. An entry is removed when its list gets a successor, so old lists form no chain. */
const compared = new WeakMap<readonly unknown[], Compared>();

/** The indexes that both lists have, and at which they have different items, in ascending order. Neither list may change later. */
export function changedIndexes(before: readonly unknown[], after: readonly unknown[]): readonly number[] {
  if (before.length < LONG_LIST) return compare(unfrozen(before), after);
  const known = compared.get(after);
  if (known?.before === before) return known.indexes;
  const items = compared.get(before)?.items ?? [...before];
  compared.delete(before);
  const indexes = compare(items, after);
  for (const i of indexes) items[i] = after[i];
  for (let i = items.length; i < after.length; i += 1) items.push(after[i]);
  items.length = after.length;
  compared.set(after, { before, indexes, items });
  return indexes;
}

function compare(was: readonly unknown[], after: readonly unknown[]): readonly number[] {
  const is = unfrozen(after);
  const indexes: number[] = [];
  for (let i = 0, end = Math.min(was.length, is.length); i < end; i += 1)
    if (!Object.is(was[i], is[i])) indexes.push(i);
  return indexes;
}

/** V8 copies a frozen list ten times as fast as it reads its items. */
function unfrozen(list: readonly unknown[]): readonly unknown[] {
  return Object.isFrozen(list) ? [...list] : list;
}
