/** The shape of a state: the kind of each field at the top of `initial`. Another shape needs another version. */

import { isDate } from '../data/date.js';
import { codeAt, MissingCode, type Code } from './code.js';
import { openContents } from './contents.js';

/** The kind is null for a field that begins without a value. */
export type Shape = readonly (readonly [field: string, kind: string | null])[];

export function shapeOf({ initial }: Code): Shape {
  return Object.entries(openContents(initial)).map(([field, value]) => [field, kindOf(value)]);
}

function kindOf(value: unknown): string | null {
  if (value === null || value === undefined) return null;
  if (typeof value !== 'object') return typeof value;
  return isDate(value)
    ? 'Date'
    : ([Map, Set, Array, Uint8Array].find((kind) => value instanceof kind)?.name ?? 'object');
}

/** What a replica has of it. */
interface Shaped {
  readonly version: number;
  readonly service?: { readonly shape: Shape; readonly isLenient: boolean };
}

/** @throws MissingCode */
export function checkShape(newest: Code, replica: Shaped): void {
  const problem = problemWithShape(newest, replica);
  if (problem !== undefined && replica.service?.isLenient === false) throw new MissingCode(problem);
}

export function problemWithShape(newest: Code, { version, service }: Shaped): string | undefined {
  if (service === undefined) return undefined;
  const code = codeAt(newest, version);
  const before = new Map(service.shape);
  const after = new Map(shapeOf(code));
  const changes = [...new Set([...before.keys(), ...after.keys()])].flatMap((field) => {
    const was = before.get(field);
    const is = after.get(field);
    if (was === undefined || is === undefined) return `${field} is ${was === undefined ? 'new' : 'gone'}`;
    return was === is || was === null || is === null ? [] : `${field} went from ${was} to ${is}`;
  });
  if (changes.length === 0) return undefined;
  return (
    `\`initial\` of "${code.name}" has another shape than the data of version ${code.version}: ${changes.join(', ')}. ` +
    'Keep the earlier definition as `previous`, raise `version`, and give `migrate`; while you develop, delete the data folders'
  );
}
