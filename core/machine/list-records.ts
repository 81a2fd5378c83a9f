/**
 * A long list in `durableFields` has a record for each entry, so that a write costs what has changed. The field's own record then
 * has an empty list. An entry's key ends in its place: a number that sorts the entries, with gaps for later ones.
 */

import { changedIndexes, LONG_LIST } from '../data/list-changes.js';
import { hashOfData, isSameData } from '../data/same-data.js';
import type { StorageChange, StoredRecord } from './machine.js';

export type Places = readonly number[];
type Lists = Readonly<Record<string, readonly unknown[]>>;

/** A list that never had more entries stays in one record. */
export const SHORT_LIST: number = 16;

const FIRST_PLACE = 1e15;
const GAP = 1_024;
/** Entries that had to move get at least this gap. */
const RENEWED_GAP = 64;
const ENTRY = /#entry-(\d{16})$/;

/** A mutable copy of the places of a long list, which its next write takes over. A fresh copy would be copied again to grow. */
const workingCopies = new WeakMap<Places, number[]>();

export function entryKey(key: string, place: number): string {
  return `${key}#entry-${String(place).padStart(16, '0')}`;
}

/** The key of the field to which a record belongs. */
export function withoutPlace(key: string): string {
  return key.replace(ENTRY, '');
}

/** The records as if each list were stored whole, and the places of the lists that are not. */
export function joinLists<Stored>(stored: readonly StoredRecord<Stored>[]): {
  readonly records: readonly StoredRecord<Stored>[];
  readonly places: ReadonlyMap<string, Places>;
} {
  const places = new Map<string, number[]>();
  if (!stored.some(({ key }) => ENTRY.test(key))) return { records: stored, places };
  const values = new Map<string, unknown>();
  for (const { key, value } of stored) {
    const owner = withoutPlace(key);
    if (!values.has(owner)) {
      values.set(key, value);
      continue;
    }
    const [field = '', entries = []] =
      Object.entries(value as Lists).find(([name]) => owner.endsWith(`.${name}`)) ?? [];
    if (!places.has(owner)) {
      places.set(owner, []);
      values.set(owner, { [field]: [] });
    }
    places.get(owner)?.push(Number(ENTRY.exec(key)?.[1]));
    (values.get(owner) as Record<string, unknown[]>)[field]?.push(entries[0]);
  }
  return { records: [...values].map(([key, value]) => ({ key, value: value as Stored })), places };
}

/** Adds the changes that turn the entries `before` into `after`, and returns the new places. */
export function writeList(
  changes: StorageChange<unknown>[],
  { key, field }: { readonly key: string; readonly field: string },
  before: { readonly entries: readonly unknown[]; readonly places: Places },
  after: readonly unknown[],
): Places {
  const { places, unplaced, vacated } = keptPlaces(before.entries, before.places, after);
  const taken = new Set<number>();
  for (const from of unplaced) {
    if (places[from] !== 0) continue;
    const { end, first, gap } = roomFrom(places, from);
    for (let i = from; i < end; i += 1) {
      if (places[i] !== 0) vacated.push(places[i] as number);
      const place = (places[i] = first + (i - from) * gap);
      taken.add(place);
      changes.push({ type: 'Put', key: entryKey(key, place), value: { [field]: [after[i]] } });
    }
  }
  for (const place of vacated.sort((a, b) => a - b))
    if (!taken.has(place)) changes.push({ type: 'Drop', key: entryKey(key, place) });
  const written = [...places];
  if (before.places.length >= LONG_LIST) workingCopies.set(written, places);
  // The simulator freezes states, and would look at each number for that.
  return Object.isFrozen(before.places) ? Object.freeze(written) : written;
}

interface Kept {
  /** For each entry of the new list: its old place, or 0 if it is new or changed. */
  readonly places: number[];
  /** The indexes of those zeros, in ascending order. */
  readonly unplaced: readonly number[];
  /** The old places that no entry has kept. */
  readonly vacated: number[];
}

function keptPlaces(before: readonly unknown[], oldPlaces: Places, after: readonly unknown[]): Kept {
  const places = workingCopies.get(oldPlaces) ?? [...oldPlaces];
  workingCopies.delete(oldPlaces);
  const [unplaced, vacated]: [number[], number[]] = [[], []];
  const changed = changedIndexes(before, after);
  const common = Math.min(before.length, after.length);
  for (let old = 0, at = 0, next = 0; old < before.length || at < after.length;) {
    if (old === at) {
      while ((changed[next] ?? Infinity) < at) next += 1;
      old = at = changed[next] ?? common;
    }
    const hasBoth = old < before.length && at < after.length;
    if (hasBoth && isSameData(before[old], after[at])) {
      places[at++] = oldPlaces[old++] as number;
      continue;
    }
    const [oldMatch, match] = hasBoth ? nextMatch(before, old, after, at) : [before.length, after.length];
    for (; old < oldMatch; old += 1) vacated.push(oldPlaces[old] as number);
    for (; at < match; at += 1) {
      places[at] = 0;
      unplaced.push(at);
    }
  }
  places.length = after.length;
  return { places, unplaced, vacated };
}

/** The nearest positions at which the two lists seem to have the same entry again. The caller compares the entries. */
function nextMatch(
  before: readonly unknown[],
  old: number,
  after: readonly unknown[],
  at: number,
): readonly [number, number] {
  const inBefore = new Map([[hashOfData(before[old]), old]]);
  const inAfter = new Map([[hashOfData(after[at]), at]]);
  for (let i = old + 1, j = at + 1; i < before.length || j < after.length; i += 1, j += 1) {
    if (before.length - i === after.length - j && isSameData(before[i], after[j])) return [i, j];
    const [was, is] = [hashOfData(before[i]), hashOfData(after[j])];
    if (i < before.length && !inBefore.has(was)) inBefore.set(was, i);
    if (j < after.length && !inAfter.has(is)) inAfter.set(is, j);
    if (i < before.length && inAfter.has(was)) return [i, inAfter.get(was) as number];
    if (j < after.length && inBefore.has(is)) return [inBefore.get(is) as number, j];
  }
  return [before.length, after.length];
}

/** Places for the new entries at `from`. If they do not fit between their neighbours, the next entries move too. */
function roomFrom(
  places: Places,
  from: number,
): { readonly end: number; readonly first: number; readonly gap: number } {
  const low = places[from - 1];
  for (let end = from + 1, least = 1; ; end += 1) {
    const high = places[end];
    if (high === 0) continue;
    if (low === undefined) return { end, first: (high ?? FIRST_PLACE) - (end - from) * GAP, gap: GAP };
    const gap = high === undefined ? GAP : Math.floor((high - low) / (end - from + 1));
    if (gap >= least) return { end, first: low + gap, gap };
    least = RENEWED_GAP;
  }
}
