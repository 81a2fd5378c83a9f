/**
 * The stored records of actors.
 *
 * An actor with `durable: true` has one record, under its name. One with `durableFields` has a record `{ field: value }` for each
 * field, under `actor.field`; the wrapper lets a field be undefined. A start converts records of the other form in one atomic write.
 * A long list may have further records (`list-layout.ts`).
 *
 * A start deletes only the fields in `droppedFields`. It refuses any other field that the actor does not list, because newer code
 * may have stored it. The records of an actor that is missing or not durable stay as they are: a wrapper may own them.
 *
 * Only contents decide what is written, and never the identity of objects. So a copy of a state, as in a recording, gives the same writes.
 */

import { isSameSuccessor } from '../data/same-data.js';
import { entryKey, joinLists, SHORT_LIST, writeList, type Places } from './list-records.js';
import type { StorageChange, StoredRecord } from './machine.js';

interface Durability {
  readonly durable?: boolean;
  readonly durableFields?: readonly string[];
  readonly droppedFields?: readonly string[];
}
type Named = readonly (readonly [string, Durability & { readonly initial: unknown }])[];
type Fields = Readonly<Record<string, unknown>>;
type Change = StorageChange<unknown>;

/** @throws TypeError when `durableFields` does not fit an actor. */
export function checkDurability(actors: Named): void {
  for (const [name, { initial, durable, durableFields, droppedFields = [] }] of actors) {
    const refuse = (problem: string): never => {
      throw new TypeError(`createMachine: the actor "${name}" ${problem}`);
    };
    if (Array.isArray(durable)) refuse('has a list in `durable`; write it as `durableFields`');
    if (!Array.isArray(droppedFields as unknown) || droppedFields.some((field) => typeof field !== 'string'))
      refuse('needs a list of names in `droppedFields`');
    if (durableFields === undefined && droppedFields.length > 0)
      refuse('has `droppedFields`, so it needs `durableFields`, which may be an empty list');
    if (durableFields === undefined) continue;
    if (!Array.isArray(durableFields as unknown)) refuse('needs a list of names in `durableFields`');
    if (durable === true) refuse('has both `durable` and `durableFields`; keep one');
    if (!hasFields(initial)) refuse('has `durableFields`, so its `initial` must be a plain object');
    const known = Object.keys(initial as Fields);
    for (const field of durableFields)
      if (!known.includes(field))
        refuse(`has "${field}" in \`durableFields\`, but its \`initial\` has only ${known.join(', ')}`);
    for (const field of droppedFields)
      if (durableFields.includes(field))
        refuse(`has "${field}" in both \`durableFields\` and \`droppedFields\`; keep one`);
    for (const [other] of actors)
      if (other.startsWith(`${name}.`))
        refuse(`keeps its fields under "${name}.", so rename the actor "${other}"`);
  }
}

/** By the key of a field: the places of its entries, if each has its own record. */
export type ListPlaces = Readonly<Record<string, Places>>;

/** Adds the records to write when an actor's state changes from `before` to `after`, and returns the new places. */
export function writeChanges(
  changes: Change[],
  [name, { durable, durableFields = [] }]: readonly [string, Durability],
  {
    before,
    after,
    lists,
    splitsLists,
  }: {
    readonly before: unknown;
    readonly after: unknown;
    readonly lists: ListPlaces | undefined;
    readonly splitsLists: boolean;
  },
): ListPlaces | undefined {
  if (durable === true && !isSameSuccessor(before, after))
    changes.push({ type: 'Put', key: name, value: after });
  let next = lists;
  for (const field of durableFields) {
    const [was, is, key] = [(before as Fields)[field], (after as Fields)[field], `${name}.${field}`];
    if (isSameSuccessor(was, is)) continue;
    const places = lists?.[key] ?? [];
    const wasSplit = places.length > 0;
    const isSplit = Array.isArray(is) && (wasSplit || (splitsLists && is.length > SHORT_LIST));
    if (!isSplit || !wasSplit)
      changes.push(putField(name, field, isSplit ? { [field]: [] } : (after as Fields)));
    if (isSplit || wasSplit)
      next = {
        ...next,
        [key]: writeList(
          changes,
          { key, field },
          { entries: wasSplit ? (was as readonly unknown[]) : [], places },
          isSplit ? is : [],
        ),
      };
  }
  return next;
}

/**
 * The states with which actors start, and the changes that bring their records into the present form.
 *
 * @throws Error if an actor would lose a stored field.
 */
export function restore(
  actors: Named,
  all: readonly StoredRecord<unknown>[],
  splitsLists: boolean,
): {
  readonly states: Fields;
  readonly lists: ListPlaces | undefined;
  readonly conversion: readonly Change[];
} {
  const { records: stored, places } = joinLists(all);
  const lists = new Map(places);
  const conversion: Change[] = [];
  const states = actors.map(([name, actor]): readonly [string, unknown] => {
    const { initial, durable, durableFields } = actor;
    if (durable !== true && durableFields === undefined) return [name, initial];
    const whole = stored.find(({ key }) => key === name);
    if (durable === true && whole !== undefined) return [name, whole.value ?? initial];
    const parts = stored.filter(
      (record) => isFieldOf(name, record) && actors.every(([other]) => !isOf(other, name, record.key)),
    );
    if (parts.length === 0 && whole === undefined) return [name, initial];
    const fields = parts.map(({ key }) => key.slice(name.length + 1));
    checkKnown(name, actor, hasFields(whole?.value) ? [...Object.keys(whole.value), ...fields] : fields);
    const state = { ...(initial as Fields) };
    if (hasFields(whole?.value)) {
      for (const field of durableFields ?? []) {
        // If the stored record lacks the field, the field was added to the actor later, and keeps its initial value.
        if (Object.hasOwn(whole.value, field)) state[field] = whole.value[field];
        conversion.push(putField(name, field, state));
      }
    } else if (whole !== undefined) {
      throw new Error(
        `the actor "${name}" has \`durableFields\`, but its stored state has no fields; keep \`durable: true\``,
      );
    }
    if (whole !== undefined) conversion.push({ type: 'Drop', key: name });
    for (const { key, value } of parts) {
      const field = key.slice(name.length + 1);
      const isListed = durableFields?.includes(field) === true;
      if (isListed || durable === true) state[field] = (value as Fields)[field];
      if (isListed && (splitsLists || !places.has(key))) continue;
      conversion.push(isListed ? putField(name, field, state) : { type: 'Drop', key });
      for (const place of places.get(key) ?? []) conversion.push({ type: 'Drop', key: entryKey(key, place) });
      lists.delete(key);
    }
    if (durable === true) conversion.push({ type: 'Put', key: name, value: state });
    return [name, state];
  });
  return {
    states: Object.fromEntries(states),
    lists: lists.size === 0 ? undefined : Object.fromEntries(lists),
    conversion,
  };
}

function checkKnown(
  name: string,
  { initial, durableFields, droppedFields = [] }: Named[number][1],
  stored: readonly string[],
): void {
  // With `durable`, an object takes all stored fields.
  if (durableFields === undefined && hasFields(initial)) return;
  const unknown = stored.filter((field) => !durableFields?.includes(field) && !droppedFields.includes(field));
  if (unknown.length === 0) return;
  const list = `[${unknown.map((field) => JSON.stringify(field)).join(', ')}]`;
  throw new Error(
    `the actor "${name}" has stored the fields ${list}, which its \`durableFields\` do not list. ` +
      `Start the code that has stored them, or add them to \`initial\` and \`durableFields\`. To delete their data, write \`droppedFields: ${list}\``,
  );
}

/** A record of another form belongs to an actor such as `name.other`, which this code lacks. An encoding may leave out an undefined field. */
function isFieldOf(name: string, { key, value }: StoredRecord<unknown>): boolean {
  return (
    key.startsWith(`${name}.`) &&
    hasFields(value) &&
    Object.keys(value).every((field) => key === `${name}.${field}`)
  );
}

/** Whether the storage key belongs to the actor `other` and not to `name`. This matters for nested names such as `a` and `a.b`. */
function isOf(other: string, name: string, key: string): boolean {
  return other.length > name.length && `${key}.`.startsWith(`${other}.`);
}

function putField(name: string, field: string, state: Fields): Change {
  return { type: 'Put', key: `${name}.${field}`, value: { [field]: state[field] } };
}

function hasFields(value: unknown): value is Fields {
  return Object.prototype.toString.call(value) === '[object Object]';
}
