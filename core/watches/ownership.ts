/** Which keys a partition serves, as far as watches must know it. */

import { mapForEach } from '../collections/ordered-map.js';
import type { HasOwnership } from '../partition/ranges/ownership.js';
import type { KeySpan } from '../keys/key-span.js';

/** The interval that a partition serves of a key space in which it has handed over or received a range. */
export interface OwnedSpan extends KeySpan {
  readonly isEmpty: boolean;
  /** The number of the last range move that changed this interval. */
  readonly move: number;
}

export function spansOf({ ownership }: HasOwnership): readonly OwnedSpan[] {
  const spans: OwnedSpan[] = [];
  if (ownership === undefined) return spans;
  mapForEach(
    ownership.ranges,
    (keySpace, { start, end, isEmpty, move }) => spans.push({ keySpace, start, end, isEmpty, move }) > 0,
  );
  return spans;
}
