/** The shape of a state: the kind of each field at its top. Code whose `initial` has another shape needs another version. */

import { isDate } from '../data/date.js';

/** The kind is null for a field without a value. */
export type Shape = readonly (readonly [field: string, kind: string | null])[];

/** A state that is a list, a `Map` or a `Set` has no fields, so it counts as one. */
export function shapeOfState(state: object): Shape {
  const kind = kindOf(state);
  if (kind !== 'object') return [[`the ${kind}`, kind]];
  return Object.entries(state).map(([field, value]) => [field, kindOf(value)]);
}

function kindOf(value: unknown): string | null {
  if (value === null || value === undefined) return null;
  if (typeof value !== 'object') return typeof value;
  return isDate(value)
    ? 'Date'
    : ([Map, Set, Array, Uint8Array].find((kind) => value instanceof kind)?.name ?? 'object');
}

/** Says how the `initial` of some code differs from the shape of its data; undefined if it does not. */
export function describeOtherShape(
  name: string,
  data: { readonly version: number; readonly shape: Shape },
  initial: Shape,
): string | undefined {
  const [before, after] = [new Map(data.shape), new Map(initial)];
  const changes = [...new Set([...before.keys(), ...after.keys()])].flatMap((field) => {
    const was = before.get(field);
    const is = after.get(field);
    if (was === undefined || is === undefined) return `${field} is ${was === undefined ? 'new' : 'gone'}`;
    return was === is || was === null || is === null ? [] : `${field} went from ${was} to ${is}`;
  });
  return changes.length === 0
    ? undefined
    : `\`initial\` of "${name}" has another shape than the data of version ${data.version}: ${changes.join(', ')}`;
}
