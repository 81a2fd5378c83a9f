/**
 * Splits an entity's record into the value of its own key and its rows (further keys next to it), and joins them again.
 *
 * A short outbox stays in the record. Further items get a row each, which is written when the item is added, changed or removed.
 * Rows are numbered slots that are used again, so an entity never has more of them than it once needed at a time. They are
 * deleted when the entity is destroyed. The value of an outbox row is a record with only that one item, or is empty if the slot
 * is free.
 */

import { emptyFifo, fifoPeek, fifoPop, fifoPush, type Fifo } from '../../collections/fifo.js';
import { EMPTY_LIST } from '../../collections/list.js';
import {
  emptyOrderedMap,
  mapDelete,
  mapGet,
  mapSet,
  type OrderedMap,
} from '../../collections/ordered-map.js';
import type { OutboxChanges } from '../../entities/outbox-changes.js';
import { NO_ENTITY_RECORD, type EntityRecord, type Outgoing } from '../../entities/record.js';
import { ROWS_AT_ONCE, rowsOf } from '../../keys/row-keys.js';
import type { RowWrite } from '../../operations/command.js';
import type { PageItem, PageOutcome, ScanOperation } from '../../operations/key-value-command.js';
import { decodeEntityRecord, encodeEntityRecord } from './entity-record.js';

/** Where the parts of a record are. */
export interface RowLayout {
  readonly journalSlots: number;
  readonly outboxSlots: number;
  /** The outbox items that are stored in the record itself, and not in rows. */
  readonly inline: readonly Outgoing[];
  /** The row number of each other outbox item, by the item's id. */
  readonly slots: OrderedMap<number>;
  readonly free: Fifo<number>;
}

export interface WholeRecord {
  readonly record: EntityRecord;
  /** Undefined for an entity without rows. */
  readonly layout: RowLayout | undefined;
}

const INLINE_ITEMS = 8;
const INLINE_BYTES = 4 << 10;
const SLOT_DIGITS = 6;
const NO_BYTES = new Uint8Array(0);

function keyOfRow(key: string, kind: 'j' | 'o', slot: number): string {
  return rowsOf(key) + kind + String(slot).padStart(SLOT_DIGITS, '0');
}

export function isOutboxRow(rowKey: string): boolean {
  return rowKey.at(-SLOT_DIGITS - 1) === 'o';
}

/**
 * Whether an outbox item is stored in the record itself. One item always is: most outboxes have only one, and the next record
 * removes it.
 */
function fitsInline(inline: readonly Outgoing[], item: Outgoing): boolean {
  if (inline.length === 0) return true;
  const bytes = inline.reduce((sum, { message }) => sum + message.length, item.message.length);
  return inline.length < INLINE_ITEMS && bytes <= INLINE_BYTES;
}

/** The record to store and the row writes that turn `before` into `record`. */
export function divideRecord(
  key: string,
  before: WholeRecord,
  record: EntityRecord,
  changes: OutboxChanges,
): {
  readonly stored: EntityRecord;
  readonly rows: readonly RowWrite[];
  readonly layout: RowLayout | undefined;
} {
  const isShort = (record.outbox?.length ?? 0) <= 1 || changes.added.length === 0;
  if (before.layout === undefined && record.journal === undefined && isShort)
    return { stored: record, rows: EMPTY_LIST, layout: undefined };
  const rows = new Map<string, Uint8Array | null>();
  const { journal = [], outbox, ...rest } = record;
  const known = before.layout ?? {
    journalSlots: 0,
    outboxSlots: 0,
    inline: before.record.outbox ?? [],
    slots: emptyOrderedMap(),
    free: emptyFifo(),
  };
  let layout = withOutboxRows(key, known, changes, rows);
  let same = Math.min(journal.length, before.record.journal?.length ?? 0);
  while (same > 0 && journal[same - 1] !== before.record.journal?.[same - 1]) same -= 1;
  journal.slice(same).forEach((row, i) => rows.set(keyOfRow(key, 'j', same + i), row));
  layout = { ...layout, journalSlots: Math.max(layout.journalSlots, journal.length) };
  if (record.state === null && outbox === undefined) layout = withFewerRows(key, layout, rows);
  const { journalSlots, outboxSlots, inline, slots } = layout;
  const hasRows = journalSlots + outboxSlots > 0;
  const counts = { journal: journal.length, journalSlots, outbox: slots.size, outboxSlots };
  return {
    stored: { ...rest, ...(inline.length > 0 && { outbox: inline }), ...(hasRows && { rows: counts }) },
    rows: [...rows].map(([rowKey, value]) => ({ key: rowKey, value })),
    layout: hasRows ? layout : undefined,
  };
}

function withOutboxRows(
  key: string,
  layout: RowLayout,
  { added, changed, removed }: OutboxChanges,
  rows: Map<string, Uint8Array | null>,
): RowLayout {
  let { outboxSlots, inline, slots, free } = layout;
  const write = (slot: number, item: Outgoing | undefined): void =>
    void rows.set(
      keyOfRow(key, 'o', slot),
      item ? encodeEntityRecord({ ...NO_ENTITY_RECORD, outbox: [item] }) : NO_BYTES,
    );
  const gone = new Set<string>();
  for (const { id } of removed) {
    const slot = mapGet(slots, id);
    if (slot === undefined) gone.add(id);
    else {
      write(slot, undefined);
      slots = mapDelete(slots, id);
      free = fifoPush(free, slot);
    }
  }
  if (gone.size > 0) inline = inline.filter(({ id }) => !gone.has(id));
  for (const item of changed) {
    const slot = mapGet(slots, item.id);
    if (slot === undefined) inline = inline.map((old) => (old.id === item.id ? item : old));
    else write(slot, item);
  }
  for (const item of added) {
    if (fitsInline(inline, item)) {
      inline = [...inline, item];
      continue;
    }
    const slot = fifoPeek(free) ?? outboxSlots;
    if (slot === outboxSlots) outboxSlots += 1;
    else free = fifoPop(free);
    slots = mapSet(slots, item.id, slot);
    write(slot, item);
  }
  return { ...layout, outboxSlots, inline, slots, free };
}

/** Deletes up to `ROWS_AT_ONCE` rows of a destroyed entity, from the end. The entity's next records delete the others. */
function withFewerRows(key: string, layout: RowLayout, rows: Map<string, Uint8Array | null>): RowLayout {
  let { journalSlots, outboxSlots } = layout;
  for (let count = 0; count < ROWS_AT_ONCE && journalSlots + outboxSlots > 0; count += 1) {
    if (journalSlots > 0) rows.set(keyOfRow(key, 'j', (journalSlots -= 1)), null);
    else rows.set(keyOfRow(key, 'o', (outboxSlots -= 1)), null);
  }
  return { ...layout, journalSlots, outboxSlots, free: freeSlots(outboxSlots, new Set()) };
}

function freeSlots(count: number, used: ReadonlySet<number>): Fifo<number> {
  let free = emptyFifo<number>();
  for (let slot = 0; slot < count; slot += 1) if (!used.has(slot)) free = fifoPush(free, slot);
  return free;
}

/** Whether a stored record lacks parts that are in rows. */
export function needsRows({ rows }: EntityRecord): boolean {
  return rows !== undefined && rows.journal + rows.outbox > 0;
}

/** The next page of an entity's rows. @param after the last key of the page before. */
export function scanOfRows(key: string, after?: string): ScanOperation {
  const from = after === undefined ? {} : { from: { key: after, inclusive: false } };
  return { type: 'Scan', prefix: rowsOf(key), limit: ROWS_AT_ONCE, ...from };
}

/**
 * Joins a stored record with its rows. A missing journal row, as after a restore that allowed unknown keys, becomes an empty one,
 * on which a replay fails.
 */
export function joinRecord(
  stored: EntityRecord,
  found: Iterable<Pick<PageItem, 'key' | 'value'>>,
): WholeRecord {
  if (stored.rows === undefined) return { record: stored, layout: undefined };
  const { rows: counts, outbox: inline = [], ...rest } = stored;
  const { journalSlots, outboxSlots } = counts;
  const journal = Array.from({ length: counts.journal }, (): Uint8Array => NO_BYTES);
  const outbox = [...inline];
  const used = new Set<number>();
  let slots = emptyOrderedMap<number>();
  for (const { key, value } of found) {
    const slot = Number(key.slice(-SLOT_DIGITS));
    if (value === null || value.length === 0 || slot >= (isOutboxRow(key) ? outboxSlots : journal.length))
      continue;
    if (!isOutboxRow(key)) {
      journal[slot] = value;
      continue;
    }
    const row = decodeEntityRecord(value);
    for (const item of row.ok ? (row.value.outbox ?? []) : []) {
      outbox.push(item);
      used.add(slot);
      slots = mapSet(slots, item.id, slot);
    }
  }
  outbox.sort((a, b) => (a.id < b.id ? -1 : 1));
  return {
    record: { ...rest, ...(outbox.length > 0 && { outbox }), ...(journal.length > 0 && { journal }) },
    layout: { journalSlots, outboxSlots, inline, slots, free: freeSlots(outboxSlots, used) },
  };
}

/** For a host: the newest record of an entity with its rows. It yields internal scans, which read the present and not that revision. */
export function* readRows(
  key: string,
  stored: EntityRecord,
): Generator<ScanOperation, EntityRecord, PageOutcome> {
  const found: PageItem[] = [];
  for (let after: string | undefined, hasMore = needsRows(stored); hasMore;) {
    const page: PageOutcome = yield scanOfRows(key, after);
    found.push(...page.items);
    ({ hasMore, lastKey: after } = page);
  }
  return joinRecord(stored, found).record;
}
