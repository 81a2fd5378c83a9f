/** What a snapshot has of a partition's key ranges and of its part in a move. */

import { emptyOrderedMap, mapSet, type OrderedMap } from '../../collections/ordered-map.js';
import { MOVE_PHASES } from '../../operations/range-command.js';
import { pageName } from '../../partition/mvcc/archived-revisions.js';
import type { ChangedKey, OwnedRange, Ownership, Transfer } from '../../partition/ranges/ownership.js';
import { positive, readNested, type Reader } from '../fields.js';
import { MOVED_RETRY } from '../operations/range-operations.js';
import { bool, choice, text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { part } from '../schema/parts.js';
import { timestamp } from '../schema/values.js';
import { checkedKey } from '../values.js';
import { KEY_SPAN, SPAN_FIELDS } from './map-records.js';

export type OwnershipRecords = Pick<Ownership, 'ranges' | 'changed' | 'adopted'>;
export type OwnershipHead = Omit<Ownership, keyof OwnershipRecords>;

const EMPTY: OrderedMap<never> = emptyOrderedMap();
export const NO_OWNERSHIP_RECORDS: OwnershipRecords = { ranges: EMPTY, changed: EMPTY, adopted: EMPTY };

/** The tags of the records in a chunk. */
export const OWNERSHIP_TAGS = { ranges: 426, changed: 434, adopted: 442 } as const;

export const OWNED_RANGE = message<OwnedRange>('OwnedRange', {
  ...SPAN_FIELDS,
  isEmpty: bool(4),
  move: unsigned(5),
  activatedIndex: unsigned(6),
  activatedAt: timestamp(7),
  cededAt: timestamp(8),
});

export const CHANGED_KEY = message<ChangedKey>('ChangedKey', {
  key: text(1, checkedKey),
  page: unsigned(2),
  index: unsigned(3, positive),
});

const TRANSFER = message<Transfer>('Transfer', {
  move: unsigned(1, positive),
  span: part(2, KEY_SPAN),
  phase: choice(3, MOVE_PHASES),
  sourceIndex: unsigned(4),
});

export const OWNERSHIP_HEAD = message<OwnershipHead>('Ownership', {
  isExclusive: bool(1),
  transfer: part(2, TRANSFER),
  adoptedUntil: unsigned(3),
});

/** Adds the record behind one of `OWNERSHIP_TAGS`. */
export function addOwnershipRecord(
  reader: Reader,
  tag: number,
  known: OwnershipRecords = NO_OWNERSHIP_RECORDS,
): OwnershipRecords {
  if (tag === OWNERSHIP_TAGS.ranges) {
    const range = readNested(reader, OWNED_RANGE.read);
    return { ...known, ranges: mapSet(known.ranges, range.keySpace, range) };
  }
  if (tag === OWNERSHIP_TAGS.changed) {
    const change = readNested(reader, CHANGED_KEY.read);
    return { ...known, changed: mapSet(known.changed, pageName(change.key, change.page), change) };
  }
  const retry = readNested(reader, MOVED_RETRY.read);
  return { ...known, adopted: mapSet(known.adopted, retry.requestId, retry) };
}
