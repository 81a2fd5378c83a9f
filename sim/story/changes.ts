/**
 * Finds the changes that a step made to the state of its node, field by field. The cost is proportional to the changes, because
 * the old and the new state share their unchanged objects.
 */

import { actorsOf, isTimer } from '../system/timers.js';
import { showBrief, pathTo, type PathStep, type Unfold } from '../trace/show.js';
import { declaresFields, type TraceSubject } from '../trace/subject.js';

export interface StateChange {
  /** The path in the state, such as `match["2"]`. */
  readonly path: string;
  readonly keys: readonly PathStep[];
  /** The path without keys and positions, such as `match[]`: changes of one field are counted together. */
  readonly field: string;
  /** The kind of change. `repeats` means that a short list has gained a value that it already had. */
  readonly how: 'repeats' | 'rises' | 'falls' | 'is set' | 'gains' | 'loses';
  /** The new value, or the entries that were added or removed. */
  readonly value: unknown;
  /** The path as it is shown. */
  readonly name: string;
  text(): string;
}

interface Place {
  readonly path: string;
  readonly field: string;
  readonly keys: readonly PathStep[];
}

/** `show` or `showBrief`. */
export type Notation = (value: unknown, unfold: Unfold, maxChars: number) => string;

interface Walk {
  readonly unfold: Unfold;
  readonly notation: Notation;
  readonly changes: StateChange[];
  /** A prefix of paths that is left out when they are shown. */
  readonly prefix: string;
}

type Entries = readonly (readonly [PathStep, unknown])[];

const MAX_CHANGES = 60;
const MAX_DEPTH = 8;
const MAX_VALUE_CHARS = 130;
/** A list of at most this number of primitive values is shown whole. */
const SHORT_LIST = 4;
const NAME = /^[A-Za-z_]+$/;

/**
 * The changes between two states of a node. If the system's trace adapter (`subject`) declares fields, only those fields are
 * compared. Otherwise the whole states are compared recursively.
 */
export function changesOf(subject: TraceSubject, before: unknown, after: unknown): readonly StateChange[] {
  if (before === after || before === undefined || after === undefined) return [];
  const unfold: Unfold = (value) => subject.unfold(value);
  if (!declaresFields(subject)) return changesIn(before, after, unfold);
  const walk: Walk = { unfold, notation: showBrief, changes: [], prefix: '' };
  const groups = subject.groupsOf(after);
  for (const group of groups) {
    for (const field of subject.fields) {
      const path = groups.length === 1 ? field.name : `group ${group} ${field.name}`;
      compare(
        walk,
        { path, field: field.name, keys: [] },
        field.read(before, group),
        field.read(after, group),
      );
    }
  }
  return walk.changes;
}

export function changesIn(
  before: unknown,
  after: unknown,
  unfold: Unfold,
  notation: Notation = showBrief,
): readonly StateChange[] {
  const actors = actorsOf(after);
  const prefix = actors === undefined ? '' : actors.length === 1 ? `actors.${actors.join()}.` : 'actors.';
  const walk: Walk = { unfold, notation, changes: [], prefix };
  compare(walk, { path: '', field: '', keys: [] }, before, after);
  return walk.changes;
}

function compare(walk: Walk, place: Place, before: unknown, after: unknown): void {
  if (Object.is(before, after) || walk.changes.length >= MAX_CHANGES) return;
  if (place.keys.length < MAX_DEPTH) {
    const [was, is] = [itemsOf(walk, before), itemsOf(walk, after)];
    if (was !== undefined && is !== undefined) return compareLists(walk, place, was, is);
    const [had, has] = [entriesOf(walk, before), entriesOf(walk, after)];
    if (had !== undefined && has !== undefined)
      return compareEntries(walk, place, had, has, walk.unfold(after) !== undefined);
  }
  if (isEqual(walk, before, after)) return;
  const isNumber = typeof before === 'number' && typeof after === 'number';
  const how = isNumber ? (after > before ? 'rises' : 'falls') : 'is set';
  note(walk, place, how, after, () => `${shown(walk, before)} → ${shown(walk, after)}`);
}

function compareEntries(walk: Walk, place: Place, before: Entries, after: Entries, isTable: boolean): void {
  const [was, is] = [new Map(before), new Map(after)];
  const isName = (key: PathStep): boolean => !isTable && NAME.test(String(key));
  const table = { ...place, field: `${place.field}[]` };
  const gone = before.filter(([key]) => !is.has(key) && !isName(key));
  const added = after.filter(([key]) => !was.has(key) && !isName(key));
  const told = (entries: Entries): string =>
    shown(walk, Object.fromEntries(entries.slice(0, SHORT_LIST + 1)));
  if (gone.length > 0) note(walk, table, 'loses', gone, () => `loses ${told(gone)}`);
  if (added.length > 0) note(walk, table, 'gains', added, () => `gains ${told(added)}`);
  for (const key of new Set([...was.keys(), ...is.keys()])) {
    if (was.get(key) === is.get(key) || !(isName(key) || (was.has(key) && is.has(key)))) continue;
    const path = pathTo(place.path, /^\d{1,9}$/.test(String(key)) ? Number(key) : key);
    const field = isName(key) ? pathTo(place.field, key) : table.field;
    compare(walk, { path, field, keys: [...place.keys, key] }, was.get(key), is.get(key));
  }
}

function compareLists(walk: Walk, place: Place, before: readonly unknown[], after: readonly unknown[]): void {
  const shorter = Math.min(before.length, after.length);
  let [head, tail] = [0, 0];
  while (head < shorter && isEqual(walk, before[head], after[head])) head += 1;
  while (head + tail < shorter && isEqual(walk, before.at(-1 - tail), after.at(-1 - tail))) tail += 1;
  const [was, is] = [before.slice(head, before.length - tail), after.slice(head, after.length - tail)];
  if (was.length === 0 && is.length === 0) return;
  if ([before, after].every((list) => list.length <= SHORT_LIST && !list.some(isObject))) {
    const how =
      is.length === 0 ? 'loses' : was.length > 0 ? 'is set' : before.includes(is[0]) ? 'repeats' : 'gains';
    return note(walk, place, how, after, () => `${shown(walk, before)} → ${shown(walk, after)}`);
  }
  if (was.length === is.length && was.every((item, i) => isEdited(item, is[i]))) {
    const inner = { field: `${place.field}[]` };
    return was.forEach((item, i) =>
      compare(
        walk,
        { ...inner, keys: [...place.keys, head + i], path: pathTo(place.path, head + i) },
        item,
        is[i],
      ),
    );
  }
  const [had, has] = [new Set(was.filter(isObject)), new Set(is.filter(isObject))];
  const gone = was.filter((item) => !has.has(item as object));
  const added = is.filter((item) => !had.has(item as object));
  const told = (items: readonly unknown[], among: readonly unknown[]): string => {
    const first = head + among.indexOf(items[0]);
    return items.length === 1
      ? `[${first}] ${shown(walk, items[0])}`
      : `${items.length} entries from [${first}] on: ${shown(walk, items, 2 * MAX_VALUE_CHARS)}`;
  };
  if (gone.length > 0) note(walk, place, 'loses', gone, () => `loses ${told(gone, was)}`);
  if (added.length > 0) note(walk, place, 'gains', added, () => `gains ${told(added, is)}`);
}

/** Whether two list items count as one edited object: more than half of the old item's fields are unchanged, and it is no timer. */
function isEdited(before: unknown, after: unknown): boolean {
  if (!isObject(before) || !isObject(after) || isTimer(before)) return false;
  const fields = Object.entries(before);
  const same = fields.filter(([name, value]) => (after as Record<string, unknown>)[name] === value);
  return 2 * same.length > fields.length;
}

function note(
  walk: Walk,
  { path, keys, field }: Place,
  how: StateChange['how'],
  value: unknown,
  text: () => string,
): void {
  const name = (path.startsWith(walk.prefix) ? path.slice(walk.prefix.length) : path) || 'state';
  walk.changes.push({
    path,
    keys,
    field,
    how,
    value,
    name,
    text: () => `${name}: ${text()}`,
  });
}

function shown({ unfold, notation }: Walk, value: unknown, maxChars = MAX_VALUE_CHARS): string {
  return notation(value, unfold, maxChars);
}

function itemsOf({ unfold }: Walk, value: unknown): readonly unknown[] | undefined {
  if (Array.isArray(value)) return value as readonly unknown[];
  const contents = isObject(value) ? unfold(value) : undefined;
  return contents?.type === 'Table' ? undefined : contents?.items;
}

function entriesOf({ unfold }: Walk, value: unknown): Entries | undefined {
  if (!isObject(value) || Array.isArray(value) || value instanceof Uint8Array) return undefined;
  const contents = unfold(value);
  if (contents === undefined) return Object.entries(value);
  return contents.type === 'Table' ? contents.entries : undefined;
}

function isEqual(walk: Walk, a: unknown, b: unknown, depth = 2 * MAX_DEPTH): boolean {
  if (Object.is(a, b)) return true;
  if (!isObject(a) || !isObject(b) || depth === 0) return false;
  const partsOf = (value: object): readonly unknown[] =>
    itemsOf(walk, value) ?? entriesOf(walk, value) ?? [...(value as Uint8Array)];
  const [left, right] = [partsOf(a), partsOf(b)];
  return left.length === right.length && left.every((part, i) => isEqual(walk, part, right[i], depth - 1));
}

export function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}
