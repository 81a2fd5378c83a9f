/**
 * Refuses the unknown fields of a request that its sender relies on: a misspelt field, and a condition or an option of another
 * route. All others are ignored, because newer clients of Kahuna send fields that we do not know.
 */

import { isNearly } from '../../../core/machine/spelling.js';
import { BadRequest } from '../../adapter/support/problem.js';
import { ROUTE_FIELDS, type FieldNames } from './route-fields.generated.js';

/** @throws BadRequest */
export type CheckFields = (body: object) => void;

/** The options of our client that a REST request writes in another way. Their names are in lower case. */
const OF_CLIENT: ReadonlyMap<string, string> = new Map([
  ['ifexists', 'add 4 to flags'],
  ['ifnotexists', 'add 8 to flags'],
  ['ifvalue', 'send compareValue, and add 16 to flags'],
  ['ifrevision', 'send compareRevision, and add 32 to flags'],
  ['norevision', 'add 2 to flags'],
  ['ephemeral', 'send durability 0'],
  ['at', 'send readTimestamp'],
]);

/** The conditions and options of routes. A client may send one to any route with a value that asks for nothing. */
const OPTIONS: ReadonlySet<string> = new Set(
  `flags compareValue compareRevision expiresMs leaseMs waitMs durability transactionId revision readTimestamp readMode startKey endKey
   limit cursor idempotencyKey count initialValue currentValue increment maxValue blockSize dryRun`
    .toLowerCase()
    .split(/\s+/),
);

/** These bound the work for the spelling of one request. */
const MAX_UNKNOWN_NAMES = 64;
const LONGEST_NAME = 64;

/** The fields of an object, under their names and in lower case. */
interface Fields {
  readonly names: readonly string[];
  readonly items: ReadonlyMap<string, Fields | true>;
}

/** @param route the method and the path. */
export function fieldCheckOf(route: string): CheckFields | undefined {
  const names = ROUTE_FIELDS[route];
  if (names === undefined) return undefined;
  const fields = fieldsOf(names);
  return (body) => check(body, fields, '', {});
}

function fieldsOf(names: FieldNames): Fields {
  const entries = Object.entries(names).flatMap(([name, inner]) => {
    const items = inner === true ? inner : fieldsOf(inner);
    return [[name, items] as const, [name.toLowerCase(), items] as const];
  });
  return { names: Object.keys(names), items: new Map(entries) };
}

/** The unknown names of a request that are no misspellings. */
interface Seen {
  ignored?: Set<string>;
}

function check(object: object, fields: Fields, at: string, seen: Seen): void {
  for (const name in object) {
    const items = fields.items.get(name) ?? fields.items.get(name.toLowerCase());
    if (items === true) continue;
    const value = (object as Readonly<Record<string, unknown>>)[name];
    if (items === undefined) {
      const problem =
        problemWithOption(name.toLowerCase(), value, fields) ??
        problemWithSpelling(name, object, fields, seen);
      if (problem !== undefined) throw new BadRequest(`${at}${name.slice(0, LONGEST_NAME)}: ${problem}`);
    } else if (Array.isArray(value)) {
      for (const item of value as readonly unknown[])
        if (typeof item === 'object' && item !== null) check(item, items, `${name}[].`, seen);
    }
  }
}

function problemWithOption(name: string, value: unknown, { names }: Fields): string | undefined {
  if (value === null || value === false) return undefined;
  const remedy = OF_CLIENT.get(name);
  if (remedy !== undefined) return `REST has no such field. Where a route supports it, ${remedy}`;
  if (name === 'value' && value !== '' && names.includes('compareValue'))
    return `this route would not compare it: ${OF_CLIENT.get('ifvalue')}`;
  if (!OPTIONS.has(name)) return undefined;
  const asksForNothing = name === 'durability' ? Number(value) === 1 : isZero(value);
  return asksForNothing
    ? undefined
    : 'this field would have no effect here: leave it out, or use a route that takes it';
}

/** A timestamp is zero if its parts are. The revision -1 stands for the newest. */
function isZero(value: unknown): boolean {
  const parts: readonly unknown[] = typeof value === 'object' ? Object.values(value as object) : [value];
  return parts.every((part) => typeof part !== 'object' && (Number(part) === 0 || Number(part) === -1));
}

function problemWithSpelling(
  name: string,
  object: object,
  { names }: Fields,
  seen: Seen,
): string | undefined {
  const ignored = (seen.ignored ??= new Set());
  if (ignored.has(name)) return undefined;
  if (ignored.size === MAX_UNKNOWN_NAMES)
    return `the request has more than ${MAX_UNKNOWN_NAMES} unknown fields: leave them out`;
  ignored.add(name);
  if (name.length > LONGEST_NAME) return undefined;
  const meant = names.find((known) => !(known in object) && isNearly(name, known));
  return meant === undefined ? undefined : `there is no such field. Did you mean "${meant}"?`;
}
