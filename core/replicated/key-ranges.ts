/**
 * Finds the keys of a `Map` by a prefix or a range. A stored `Map` and an ordinary one must give the same keys in the same order,
 * because the simulator's model and users' unit tests have ordinary ones.
 */

import { mapForEach } from '../collections/ordered-map.js';
import { MAX_KEYS } from '../collections/tree-node.js';
import type { Table } from './table.js';

/** The keys that `entriesIn` finds. All given conditions apply. Keys are compared as `<` compares strings. */
export interface KeyRange {
  /** The keys begin with this text. */
  readonly prefix?: string | undefined;
  /** The lowest key that may be found. */
  readonly from?: string | undefined;
  /** The keys are lower than this one. */
  readonly before?: string | undefined;
  /** At most this many entries are found: those with the lowest keys. */
  readonly limit?: number | undefined;
}

/** The keys from `from` on. Null has no upper end. */
export interface Span {
  readonly from: string;
  readonly before: string | null;
}

/** The method of a stored `Map`. A program may have two copies of this module, so a class could not identify it. */
export const ENTRIES_IN: unique symbol = Symbol.for('wavetank.entriesIn');

/**
 * The entries of a `Map` whose keys are strings in a range, in the order of the keys. For a `Map` at the top of a replicated state,
 * it costs only the entries that it finds. `apply` may change their values in place, as after `get`.
 *
 * @example
 * ```ts
 * const members = new Map([['red/bob', 2], ['blue/eve', 3], ['red/ada', 1]]);
 * console.log(entriesIn(members, { prefix: 'red/' }).map(([key]) => key).join()); //=> red/ada,red/bob
 * ```
 * @throws TypeError for a range with an unknown field, or with a bound that is no string.
 */
export function entriesIn<Value>(map: ReadonlyMap<string, Value>, range: KeyRange): [string, Value][] {
  if (!(map instanceof Map))
    throw new TypeError('entriesIn takes a Map, and then a range such as { prefix }');
  checkRange(range);
  const stored = map as { [ENTRIES_IN]?: (range: KeyRange) => [string, Value][] };
  if (stored[ENTRIES_IN] !== undefined) return stored[ENTRIES_IN](range);
  const span = spanOf(range);
  return [...(map as ReadonlyMap<string, Value>)]
    .filter(([key]) => typeof key === 'string' && isInSpan(span, key))
    .sort(([a], [b]) => ascending(a, b))
    .slice(0, range.limit);
}

function checkRange(range: KeyRange): void {
  if (typeof range !== 'object' || range === null)
    throw new TypeError("entriesIn takes a range after the Map, such as { prefix: 'red/' }");
  for (const [field, value] of Object.entries(range) as [string, unknown][]) {
    if (!['prefix', 'from', 'before', 'limit'].includes(field))
      throw new TypeError(
        `the range of entriesIn has "${field}", but takes only prefix, from, before and limit`,
      );
    if (value === undefined) continue;
    if (field === 'limit' && value !== Infinity && !(Number.isSafeInteger(value) && (value as number) >= 0))
      throw new TypeError('the limit of entriesIn must be a whole number of 0 or more');
    if (field !== 'limit' && typeof value !== 'string')
      throw new TypeError(
        `\`${field}\` of entriesIn must be a string. For a range of numbers, give the keys one length: String(n).padStart(16, '0')`,
      );
  }
}

export function ascending(a: string, b: string): number {
  return a < b ? -1 : Number(a > b);
}

export function spanOf({ prefix = '', from = '', before }: KeyRange): Span {
  const end = endOfPrefix(prefix);
  return {
    from: from > prefix ? from : prefix,
    before: before === undefined || (end !== null && end < before) ? end : before,
  };
}

export function isInSpan({ from, before }: Span, key: string): boolean {
  return from <= key && (before === null || key < before);
}

/** The lowest text above all that have this prefix; null if there is none. */
export function endOfPrefix(prefix: string): string | null {
  let last = prefix.length - 1;
  while (prefix[last] === '\uffff') last -= 1;
  return last < 0 ? null : prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1);
}

/**
 * The keys of a table in a range, decoded and in their order.
 *
 * The rows are sorted by the JSON of their keys. Its closing quote and its escapes give another order, but the keys with one prefix
 * still lie together. So this walks them as a trie, and sorts the keys of a prefix once they are few.
 */
export function keysIn(table: Table, range: KeyRange): readonly string[] {
  const { prefix: start = '', limit = Infinity } = range;
  const span = spanOf(range);
  const found: string[] = [];
  const prefixes = [start];
  while (prefixes.length > 0 && found.length < limit) {
    const prefix = prefixes.pop() as string;
    if (span.before !== null && prefix >= span.before) break;
    if (prefix < span.from && !span.from.startsWith(prefix)) continue;
    const keys = fewKeysWith(table, prefix);
    if (keys === undefined) {
      const { isKey, longer } = branchesOf(table, prefix);
      if (isKey && isInSpan(span, prefix)) found.push(prefix);
      for (const next of longer.sort(ascending).reverse()) prefixes.push(next);
    } else found.push(...keys.filter((key) => isInSpan(span, key)).sort(ascending));
  }
  return found.slice(0, limit);
}

/** How the JSON of a key with this prefix may begin. JSON escapes the first half of a surrogate pair only if the second is missing. */
function beginningsOf(prefix: string): readonly string[] {
  const open = (text: string): string => JSON.stringify(text).slice(0, -1);
  const last = prefix.slice(-1);
  return last >= '\ud800' && last <= '\udbff'
    ? [open(prefix), open(prefix.slice(0, -1)) + last]
    : [open(prefix)];
}

/** Undefined if there are many. */
function fewKeysWith({ rows }: Table, prefix: string): readonly string[] | undefined {
  const texts: string[] = [];
  for (const beginning of beginningsOf(prefix))
    mapForEach(rows, (text) => text.startsWith(beginning) && texts.push(text) <= MAX_KEYS, beginning);
  return texts.length > MAX_KEYS ? undefined : texts.map((text) => JSON.parse(text) as string);
}

/** Whether the prefix is a key itself, and the prefixes of keys that have one more character. */
function branchesOf({ rows }: Table, prefix: string): { readonly isKey: boolean; readonly longer: string[] } {
  const firstFrom = (from: string): string => {
    let first = '';
    mapForEach(rows, (text) => (first = text) === '', from);
    return first;
  };
  let isKey = false;
  const longer = new Set<string>();
  for (const beginning of beginningsOf(prefix))
    for (let text = firstFrom(beginning); text.startsWith(beginning);) {
      const next = (JSON.parse(text) as string).slice(0, prefix.length + 1);
      if (next === prefix) isKey = true;
      else longer.add(next);
      const passed = next === prefix ? text : beginningsOf(next).find((each) => text.startsWith(each));
      text = firstFrom(endOfPrefix(passed as string) as string);
    }
  return { isKey, longer: [...longer] };
}
