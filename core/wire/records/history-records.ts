/** The records that a node stores for the history of keys, and the versions in them. */

import type { Decoded } from '../../data/decoded.js';
import { assert } from '../../machine/assert.js';
import { logIndex } from '../../machine/units.js';
import type { KeyVersion, ValueReference } from '../../operations/entries.js';
import {
  FIRST_BLOCK,
  isInBlocks,
  type HistoryChange,
  type HistoryPage,
  type ValueRecord,
} from '../../partition/mvcc/archived-revisions.js';
import { isBlock } from '../../partition/mvcc/block-pages.js';
import { blockOf, positionOf, type Blocks } from '../../partition/mvcc/version-blocks.js';
import { isValueOf } from '../../partition/value-reference.js';
import { decodeVersions } from './archived-revisions.js';
import { decodeVersion, encodeBlock, recordWithOnly, slotsInRecord } from './version-blocks.js';

/** The records that the node must store after a change. */
export function newRecords(
  { written, sealed = [], separated = [] }: HistoryChange,
  hasOwnBlocks: boolean = false,
): readonly ValueRecord[] {
  const records = [...separated];
  for (const { page, bytes } of written)
    if (!isInBlocks(page.versions)) records.push({ index: page.versions.index, bytes });
  for (const block of sealed)
    records.push({ index: logIndex(FIRST_BLOCK + block.number), bytes: encodeBlock(block, hasOwnBlocks) });
  return records;
}

/**
 * Whether these bytes are the record that the reference names. A value or a page must match its digest; a block must be intact
 * and have the reference's slots.
 */
export function isRecordOf(reference: ValueReference, bytes: Uint8Array): boolean {
  if (!isBlock(reference)) return isValueOf(reference, bytes);
  const slots = slotsInRecord(reference.index - FIRST_BLOCK, bytes);
  return slots !== undefined && (reference.slots & ~slots) === 0;
}

/**
 * Removes from the record of a block all versions except those in the reference's slots. Returns `bytes` itself if there are no
 * others, or if the record is no block.
 */
export function cleanedRecord(reference: ValueReference, bytes: Uint8Array): Uint8Array {
  if (!isBlock(reference)) return bytes;
  const cleaned = recordWithOnly(reference.index - FIRST_BLOCK, bytes, reference.slots);
  assert(cleaned.ok, () => (cleaned.ok ? '' : cleaned.reason));
  return cleaned.value;
}

/**
 * The versions of a page, newest first, or why they cannot be read.
 *
 * @param records those of `recordsOfPage`, by their indexes.
 */
export function versionsIn(
  blocks: Blocks | undefined,
  { versions: reference }: HistoryPage,
  records: ReadonlyMap<number, Uint8Array>,
): Decoded<readonly KeyVersion[]> {
  if (!isInBlocks(reference)) return decodeVersions(records.get(reference.index) as Uint8Array);
  const versions: KeyVersion[] = [];
  for (const number of reference.numbers) {
    const record = records.get(FIRST_BLOCK + blockOf(number));
    const version = record === undefined ? inOpenBlock(blocks, number) : decodeVersion(record, number);
    if (!version.ok) return version;
    versions.push(version.value);
  }
  return { ok: true, value: versions };
}

function inOpenBlock(blocks: Blocks | undefined, number: number): Decoded<KeyVersion> {
  const isOpen = blocks !== undefined && blockOf(blocks.next) === blockOf(number);
  const value = isOpen ? blocks.open.versions[positionOf(blocks.open.slots, number)] : undefined;
  return value === undefined
    ? { ok: false, reason: `no block has the version ${number}` }
    : { ok: true, value };
}
