/** The size of a span, without reading the disk. */

import { forEachLoaded } from '../../collections/paged-map.js';
import type { RangeSize } from '../../operations/range-command.js';
import type { KeySpan } from '../../placement/key-span.js';
import { keySpaceOf } from '../../placement/partition-of-key.js';
import type { Contents } from '../contents.js';
import { isLive } from '../mvcc/key-history.js';
import { stretchesOf } from './span-keys.js';

export function sizeOfSpan(contents: Contents, span: KeySpan): RangeSize {
  let keys = 0;
  count(contents, span, (_, more) => void (keys += more));
  let below = 0;
  let middle = '';
  let upperQuarter = '';
  count(contents, span, (key, more) => {
    if (key > span.start && keySpaceOf(key) === span.keySpace) {
      if (middle === '' && 2 * below >= keys - 1) middle = key;
      if (upperQuarter === '' && 4 * below >= 3 * (keys - 1)) upperQuarter = key;
    }
    below += more;
  });
  const { prepared, open } = contents.transactions;
  return { keys, middle, upperQuarter, unfinished: prepared.size + open.size };
}

/** Calls `add` for each live key in memory, and for the first key of each page. */
function count({ keys }: Contents, span: KeySpan, add: (key: string, keys: number) => void): void {
  for (const { from, before } of stretchesOf(span)) {
    forEachLoaded(
      keys,
      from,
      (key, entry) => {
        if (key < before && isLive(entry) && keySpaceOf(key) === span.keySpace) add(key, 1);
        return key < before;
      },
      ({ first, count: entries }) => {
        // The page of a key without a slash mostly has other keys.
        if (first < before && from !== span.keySpace) add(first, entries);
        return first < before;
      },
    );
  }
}
