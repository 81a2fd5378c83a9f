/** A leader's search for the dead entries that can be reclaimed. It enters only subtrees that have some, so it loads no other pages. */

import { censusOf, forEachWantedLeaf, NEVER_MS, type Selection } from '../../collections/census.js';
import type { OrderedMap } from '../../collections/ordered-map.js';
import { forEachInLeaf, isPage, smallestKey, type Page } from '../../collections/tree-node.js';
import type { Contents } from '../contents.js';
import { floorOf } from '../mvcc/retention.js';
import { KEY_MORTALITY, LOCK_MORTALITY } from './mortality.js';
import { fateOfKey, isLockRemoved, type ReclaimRules } from './reclaim.js';

export interface DeadSearch extends ReclaimRules {
  readonly space: 'key' | 'lock';
  readonly from: string;
  /** The exclusive end of the names to search, up to which these rules apply; absent for no end. */
  readonly to?: string;
  /** An operator waits for the end of this pass. */
  readonly isUrgent?: true;
}

export interface DeadEntries {
  /** In ascending order: the names found in the leaves in memory, and the pages that may have more. */
  readonly names: readonly string[];
  readonly missing: readonly Page[];
  /** Where the search continues; undefined at `to`, or at the end of the space. */
  readonly next: string | undefined;
}

/** A search ends after this number of leaves, or after the leaf with which the found names reach this length. */
interface SearchLimits {
  readonly deadSearchLeaves: number;
  readonly deadSearchNameBytes: number;
}

export function findDead(contents: Contents, search: DeadSearch, limits: SearchLimits): DeadEntries {
  if (search.space === 'lock') {
    const selection = selectionOf(LOCK_MORTALITY, search, NEVER_MS);
    return findIn(contents.locks, search, limits, selection, (_, entry) => isLockRemoved(entry, search));
  }
  const selection = selectionOf(KEY_MORTALITY, search, floorOf(contents)?.wall ?? NEVER_MS);
  return findIn(
    contents.keys,
    search,
    limits,
    selection,
    (key, entry) => fateOfKey(contents, key, entry, search) !== undefined,
  );
}

/**
 * Whether any dead entry can be reclaimed once it is old enough. With `removes` every dead key and lock counts; otherwise only
 * dead keys that still have a value or a history.
 */
export function hasReclaimable(contents: Contents, removes: boolean): boolean {
  return (
    (removes ? earliestDeathMs(contents) : censusOf(contents.keys.root, KEY_MORTALITY).firstRemainsMs) <
    NEVER_MS
  );
}

/** The earliest time at which any dead key or lock was deleted, released or expired; `NEVER_MS` if there is none. */
export function earliestDeathMs({ keys, locks }: Contents): number {
  return Math.min(
    censusOf(keys.root, KEY_MORTALITY).firstDeathMs,
    censusOf(locks.root, LOCK_MORTALITY).firstDeathMs,
  );
}

function selectionOf<V>(
  mortality: Selection<V>['mortality'],
  { stripBeforeMs, removeBeforeMs }: ReclaimRules,
  heldFromMs: number,
): Selection<V> {
  const strip = Math.min(stripBeforeMs, heldFromMs);
  const remove = Math.min(removeBeforeMs, heldFromMs);
  return {
    mortality,
    wantsLive: false,
    wantsDead: ({ firstDeathMs, firstRemainsMs }) => firstRemainsMs < strip || firstDeathMs < remove,
  };
}

function findIn<V>(
  { root }: OrderedMap<V>,
  { from, to }: DeadSearch,
  limits: SearchLimits,
  selection: Selection<V>,
  isFound: (name: string, entry: V) => boolean,
): DeadEntries {
  const names: string[] = [];
  const missing: Page[] = [];
  let next: string | undefined;
  let leaves = 0;
  let characters = 0;
  forEachWantedLeaf(root, from, selection, (leaf) => {
    if (to !== undefined && smallestKey(leaf) >= to) return false;
    if (leaves === limits.deadSearchLeaves || characters >= limits.deadSearchNameBytes) {
      next = smallestKey(leaf);
      return false;
    }
    leaves += 1;
    if (isPage(leaf)) return missing.push(leaf) > 0;
    return forEachInLeaf(leaf, from, (name, entry) => {
      if ((to !== undefined && name >= to) || !isFound(name, entry)) return;
      names.push(name);
      characters += name.length;
    });
  });
  return { names, missing, next };
}
