/**
 * Records which fields the user's checks read from their arguments, and whether those fields existed. The sum of the records of
 * several runs does not depend on their order.
 */

import { distance } from '../../core/machine/spelling.js';

/**
 * What happened when a user's check read one field, such as that the field was missing. If the result is `Fine` in any run of a
 * sweep, it is `Fine` for the whole sweep. @opaque
 */
export type Read =
  | { readonly type: 'Fine' }
  /** The check indexed a Map or Set, or passed it to `Object.values` or a similar function. Neither gives its entries. */
  | { readonly type: 'Unlisted' }
  /** The check can only fail if the field has a certain value, and the field never had that value. */
  | { readonly type: 'Unmet' }
  /** The check compares the field with a text that it never was, but it had a similar one. */
  | { readonly type: 'Misspelt'; readonly meant: string }
  | {
      readonly type: 'Missing';
      /** The fields that existed instead, sorted. `isUniform` says whether all objects had the same ones. */
      readonly fields: readonly string[];
      readonly isUniform: boolean;
      /** The path to a field with the missing name that exists deeper in the object. */
      readonly below?: string;
    };

export const MAX_FIELDS = 30;

/** Whether a name is a likely misspelling, such as `isPaid` for `paid`, `user_id` for `userId`, or `lats` for `last`. */
export function isNearly(written: string, real: string): boolean {
  const plain = (text: string): string =>
    text
      .replace(/^(is|has)(?=[A-Z_])/, '')
      .replace(/[_-]/g, '')
      .toLowerCase();
  const [a, b] = [plain(written), plain(real)];
  if (a === b) return true;
  if (Math.max(a.length, b.length) < 4 || Math.abs(a.length - b.length) > 1 || a[0] !== b[0] || /\d/.test(a))
    return false;
  const letters = (text: string): string =>
    text
      .split('')
      .sort((x, y) => (x < y ? -1 : 1))
      .join('');
  return distance(a, b) <= (letters(a) === letters(b) ? 2 : 1);
}

export function addReads(a: Read, b: Read): Read {
  if (a.type === 'Misspelt' && b.type === 'Misspelt') return a.meant < b.meant ? a : b;
  if (a.type !== 'Missing' || b.type !== 'Missing') return a.type === 'Fine' ? a : b;
  const inOrder = <Text extends string>(texts: readonly Text[]): Text[] =>
    [...new Set(texts)].sort((x, y) => (x < y ? -1 : 1));
  const [below] = inOrder([a.below ?? [], b.below ?? []].flat());
  return {
    type: 'Missing',
    fields: inOrder([...a.fields, ...b.fields]).slice(0, MAX_FIELDS),
    isUniform: a.isUniform && b.isUniform && a.fields.join() === b.fields.join(),
    ...(below !== undefined && { below }),
  };
}

/** The key of one read in `Outcome.reads`. @param wanted the condition that the check tested on the value, if it did more than read it. */
export function keyOfRead(check: string, path: string, wanted = ''): string {
  return JSON.stringify([check, path, wanted]);
}

export function partsOfKey(key: string): readonly [check: string, path: string, wanted: string] {
  return JSON.parse(key) as [string, string, string];
}
