/** What the ticks in a log say about a lease. */

import type { Tick } from '../../../../core/operations/command.js';

export type Ticks = (Tick & { readonly index: number })[];

export interface Lease {
  readonly armedAt: number;
  readonly expiresMs: number;
}

/** A partition thins out its marks, and so loses up to one percent of an age. */
const AGE_COUNTED = 0.99;

/** The most that is left of a lease after the ticks before an index. */
export function mostLeft(ticks: Ticks, { armedAt, expiresMs }: Lease, before: number): number {
  const mark = ticks.find(({ index, committed }) => index < before && committed >= armedAt);
  if (mark === undefined) return expiresMs;
  const ageMs = (ticks.findLast(({ index }) => index < before)?.nowMs ?? 0) - mark.nowMs;
  return Math.max(1, expiresMs - Math.floor(ageMs * AGE_COUNTED));
}
