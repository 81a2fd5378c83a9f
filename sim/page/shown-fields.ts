/** Bounds the fields of a state that the page lists. A list that is cut ends with the number of the others. */

import { oneLine } from '../story/rows.js';
import type { SelectedStep } from './protocol.js';

export const MAX_FIELDS = 24;
/** The name of the entry that counts the other fields. */
export const OTHER_FIELDS = '…';

type Field<Value> = readonly [name: string, value: Value];

/** If there are too many fields, the changed ones come first. The count of the others is marked if one of them has changed. */
export function shownFields(
  fields: readonly Field<unknown>[],
  isChanged: (name: string, value: unknown) => boolean,
  show: (value: unknown) => string,
): SelectedStep['fields'] {
  const all = fields.map(([name, value]) => ({ name, value, isChanged: isChanged(name, value) }));
  if (all.length > MAX_FIELDS + 1) all.sort((a, b) => Number(b.isChanged) - Number(a.isChanged));
  return firstFields(
    all.map((field) => [field.name, field]),
    ({ value }) => show(value),
  ).map(([name, text], place) => ({
    name: oneLine(name),
    text,
    isChanged: all[place]?.isChanged === true,
  }));
}

/** A list that is already cut stays as it is. */
export function firstFields<Value>(
  fields: readonly Field<Value>[],
  show: (value: Value) => string,
): readonly Field<string>[] {
  const count = fields.length > MAX_FIELDS + 1 ? MAX_FIELDS : fields.length;
  const shown = fields.slice(0, count).map(([name, value]): Field<string> => [name, show(value)]);
  return count === fields.length ? shown : [...shown, [OTHER_FIELDS, `${fields.length - count} more`]];
}
