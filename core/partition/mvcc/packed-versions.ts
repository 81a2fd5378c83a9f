/**
 * Packed versions: superseded versions that an entry keeps as bytes, outside the heap, until they are archived.
 *
 * A version is encoded once, when it is packed. A checkpoint copies these bytes, and a page of archived revisions is made by joining them.
 * Packing changes only the form in memory: what is read, stored and sent is the same, so replicas need not agree on it.
 */

import type { KeyEntry, KeyVersion, PackedVersions } from '../../operations/entries.js';
import { joined } from '../../wire/fields.js';
import { readPacked, writePacked } from '../../wire/records/key-version.js';
import { isReference, sizeOf } from '../value-reference.js';

/** Fewer would not be worth the cost of a buffer. It divides `MAX_HISTORY`, so a page consists of whole packs. */
export const VERSIONS_PER_PACK = 4;

/** A larger value is not worth the copy. */
const MAX_PACKED_VALUE_BYTES = 4_096;

/** The superseded versions of an entry. */
export type History = Pick<KeyEntry, 'history' | 'packed'>;

/** All superseded versions of the entry, newest first. */
export function historyOf({ history, packed }: History): readonly KeyVersion[] {
  return packed === undefined ? history : history.concat(...packed.map(({ bytes }) => readPacked(bytes)));
}

export function historyLength({ history, packed }: History): number {
  return history.length + VERSIONS_PER_PACK * (packed?.length ?? 0);
}

/** The length of the packed versions' encoding. */
export function packedBytes({ packed }: History): number {
  return packed === undefined ? 0 : packed.reduce((sum, { bytes }) => sum + bytes.length, 0);
}

/** The same entry with all its versions in `history`. */
export function unpacked(entry: KeyEntry): KeyEntry {
  if (entry.packed === undefined) return entry;
  const { packed: _, ...rest } = entry;
  return { ...rest, history: historyOf(entry) };
}

/** A separated value stays an object, because the node must find its reference. */
export function isPackable({ value }: KeyVersion): boolean {
  return !isReference(value) && sizeOf(value) <= MAX_PACKED_VALUE_BYTES;
}

/** Packs the oldest versions of `history`, as many as it can. */
export function withPacks<H extends History>(kept: H): H {
  let { history, packed } = kept;
  while (history.length >= VERSIONS_PER_PACK) {
    const versions = history.slice(-VERSIONS_PER_PACK);
    if (!versions.every(isPackable)) break;
    packed = [packOf(versions)].concat(packed ?? []);
    history = history.length === VERSIONS_PER_PACK ? NO_VERSIONS : history.slice(0, -VERSIONS_PER_PACK);
  }
  return packed === kept.packed ? kept : { ...kept, history, packed };
}

const NO_VERSIONS: readonly KeyVersion[] = [];

function packOf(versions: readonly KeyVersion[]): PackedVersions {
  const { revision: oldest, revisions = 1, lastModified: since } = versions.at(-1) as KeyVersion;
  const newest = (versions[0] as KeyVersion).revision;
  return { bytes: writePacked(versions), newest, oldest, before: oldest - revisions, since };
}

/** @param packs neighbours, newest first; at least one. */
export function joinPacks(packs: readonly PackedVersions[]): PackedVersions {
  const { oldest, before, since } = packs.at(-1) as PackedVersions;
  const { newest } = packs[0] as PackedVersions;
  return { bytes: joined(packs.map(({ bytes }) => bytes)), newest, oldest, before, since };
}
