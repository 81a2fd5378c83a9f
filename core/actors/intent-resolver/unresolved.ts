/**
 * Unresolved transactions: the write intents and records that are left in a group, and when its leader checks each.
 *
 * The leader keeps the items sorted by time, so that a check visits only the due ones. `resolver.ts` resolves them.
 */

import {
  emptyOrderedMap,
  mapDelete,
  mapForEach,
  mapGet,
  mapSet,
  type OrderedMap,
} from '../../collections/ordered-map.js';
import type { GroupId, MonotonicMs } from '../../machine/units.js';
import type { TransactionId } from '../../operations/transaction-command.js';
import type { Vote } from '../../transactions/votes.js';

export interface Unresolved {
  readonly items: OrderedMap<UnresolvedItem>;
  /** The items that have a time, sorted by it. */
  readonly byTime: OrderedMap<UnresolvedItem>;
  /** The earliest time in `byTime`; undefined if it is empty. */
  readonly wakeAt: MonotonicMs | undefined;
}

export type ItemKind =
  /** Write intents of a prepared transaction, on persistent or on ephemeral keys. */
  | 'persistent'
  | 'ephemeral'
  /** A transaction's record: it has no decision yet, or it is committed but not all participants have applied the commit. */
  | 'undecided'
  | 'committed';

export interface UnresolvedItem {
  readonly kind: ItemKind;
  readonly transaction: TransactionId;
  /** When this leader first saw the item. */
  readonly since: MonotonicMs;
  /** When this leader last sent a request about the item; undefined for never. */
  readonly askedAt: MonotonicMs | undefined;
  /** When to check the item next; undefined while answers are awaited. */
  readonly at: MonotonicMs | undefined;
  /** The number of answers that are still awaited, and whether any answer so far was a failure. */
  readonly awaited: number;
  readonly failed: boolean;
  /** For the write intents of a one-round commit, in place of `awaited`. */
  readonly counting?: Counting;
}

/** What a leader has learnt about a one-round commit (`counting.ts`). */
export interface Counting {
  readonly votes: readonly { readonly group: GroupId; readonly vote: Vote }[];
  /** The participants whose answers are awaited. */
  readonly asked: readonly GroupId[];
  /** The members for which other work waits, by number. */
  readonly needed: readonly number[] | 'all';
}

export const NOTHING_UNRESOLVED: Unresolved = {
  items: emptyOrderedMap(),
  byTime: emptyOrderedMap(),
  wakeAt: undefined,
};

/** The name of an item. A transaction has at most one record, decided or not. */
export function itemName(kind: ItemKind, transaction: TransactionId): string {
  return `${kind === 'undecided' || kind === 'committed' ? 'record' : kind} ${transaction}`;
}

export function itemNamed(unresolved: Unresolved, name: string): UnresolvedItem | undefined {
  return unresolved.items.size === 0 ? undefined : mapGet(unresolved.items, name);
}

/** Adds an item, or replaces the item with the same name. */
export function withItem(unresolved: Unresolved, item: UnresolvedItem): Unresolved {
  const name = itemName(item.kind, item.transaction);
  const { items, byTime } = withoutItem(unresolved, name);
  const timed = item.at === undefined ? byTime : mapSet(byTime, timeKey(item, item.at), item);
  return { items: mapSet(items, name, item), byTime: timed, wakeAt: earliestIn(timed) };
}

export function withoutItem(unresolved: Unresolved, name: string): Unresolved {
  const known = itemNamed(unresolved, name);
  if (known === undefined) return unresolved;
  const items = mapDelete(unresolved.items, name);
  if (items.size === 0) return NOTHING_UNRESOLVED;
  const { at } = known;
  const byTime = at === undefined ? unresolved.byTime : mapDelete(unresolved.byTime, timeKey(known, at));
  return { items, byTime, wakeAt: earliestIn(byTime) };
}

/** The due items, the earliest first; at most `limit`. */
export function dueItems(
  { byTime, wakeAt }: Unresolved,
  now: MonotonicMs,
  limit: number,
): readonly UnresolvedItem[] {
  const due: UnresolvedItem[] = [];
  if (wakeAt === undefined || wakeAt > now) return due;
  mapForEach(byTime, (_time, item) => {
    if (item.at === undefined || item.at > now || due.length === limit) return false;
    due.push(item);
    return true;
  });
  return due;
}

function earliestIn(byTime: OrderedMap<UnresolvedItem>): MonotonicMs | undefined {
  let earliest: MonotonicMs | undefined;
  mapForEach(byTime, (_time, { at }) => {
    earliest = at;
    return false;
  });
  return earliest;
}

/** Numbers are padded to this width, so that they sort correctly as text. */
const DIGITS = 16;

function timeKey({ kind, transaction }: UnresolvedItem, at: MonotonicMs): string {
  return `${String(Math.ceil(at)).padStart(DIGITS, '0')}${itemName(kind, transaction)}`;
}
