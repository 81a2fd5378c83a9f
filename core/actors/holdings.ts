/**
 * The memory of the large sessions, or scripts, of a node. Together they have one share. One that would grow beyond it is ended, because
 * those that wait with their memory could wait for each other.
 *
 * Small ones are not counted: the limit on their number bounds them. One of any size fits while the others hold little.
 */

import {
  emptyRadixArray,
  radixDelete,
  radixGet,
  radixSet,
  type RadixArray,
} from '../collections/radix-array.js';

export interface Holdings {
  /** The estimated bytes, by the number of their session or script. */
  readonly byNumber: RadixArray<number>;
  readonly bytes: number;
}

export const SMALL_HOLDING_BYTES = 8 << 10;
/** The others hold little while they have at most this part of the share. */
export const LITTLE_PART = 1 / 4;

const NO_HOLDINGS: Holdings = { byNumber: emptyRadixArray(), bytes: 0 };

export function heldBy(holdings: Holdings | undefined, number: number): number {
  return holdings === undefined ? 0 : (radixGet(holdings.byNumber, number) ?? 0);
}

export function mayHold(
  holdings: Holdings | undefined,
  number: number,
  bytes: number,
  share: number,
): boolean {
  if (holdings === undefined || isSmall(bytes, share)) return true;
  const own = heldBy(holdings, number);
  const others = holdings.bytes - own;
  return bytes <= own || others + bytes <= share || others <= LITTLE_PART * share;
}

/** Undefined while none is large. */
export function withHolding(
  holdings: Holdings | undefined,
  number: number,
  bytes: number,
  share: number,
): Holdings | undefined {
  const counted = isSmall(bytes, share) ? 0 : bytes;
  const before = heldBy(holdings, number);
  if (counted === before) return holdings;
  const { byNumber, bytes: all } = holdings ?? NO_HOLDINGS;
  if (all - before + counted === 0) return undefined;
  return {
    byNumber: counted === 0 ? radixDelete(byNumber, number) : radixSet(byNumber, number, counted),
    bytes: all - before + counted,
  };
}

function isSmall(bytes: number, share: number): boolean {
  return bytes <= Math.min(SMALL_HOLDING_BYTES, share);
}
