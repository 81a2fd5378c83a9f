/** Converts the rows that a client gets into the reads of its history. */

import type { Timestamp } from '../../../core/clock/hybrid-clock.js';
import { toText } from '../text.js';
import { elementsOf, type KeyRead } from './history.js';

interface Row {
  readonly value?: Uint8Array | null | undefined;
  readonly lastModified?: Timestamp;
  readonly expires?: Timestamp;
}

export function readOfRow(key: string, { value = null, lastModified, expires }: Row): KeyRead {
  const found = elementsOf(toText(value));
  return { key, found, ...(lastModified && { lastModified }), ...(expires && { expires }) };
}

/** A read for each row, and for each other key of the range. */
export function readsOfRows(
  keys: readonly string[],
  rows: readonly (Row & { readonly key?: string })[],
): readonly KeyRead[] {
  const shown = rows.flatMap((row) => (row.key === undefined ? [] : readOfRow(row.key, row)));
  const absent = keys.filter((key) => shown.every((read) => read.key !== key));
  return [...shown, ...absent.map((key) => ({ key, found: [] }))];
}
