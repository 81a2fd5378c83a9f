/** A partition's state as plain data. Two states that hold the same records are equal in this form, whatever the shape of their trees. */

import type { OrderedMap } from '../../../core/collections/ordered-map.js';
import { forEachLoaded } from '../../../core/collections/paged-map.js';
import { radixForEach } from '../../../core/collections/radix-array.js';
import type { PartitionState } from '../../../core/partition/partition.js';

export function contentsOf(state: PartitionState): object {
  const { transactions, retention, past, ownership } = state;
  const retries: unknown[] = [];
  radixForEach(state.retries.records, (record) => void retries.push(record));
  return {
    ...state,
    keys: entriesOf(state.keys),
    locks: entriesOf(state.locks),
    sequences: entriesOf(state.sequences),
    transactions: [
      entriesOf(transactions.prepared),
      entriesOf(transactions.open),
      entriesOf(transactions.closed),
    ],
    retries: { forgotten: state.retries.forgotten, records: retries },
    ...(retention?.type === 'Holds' && { retention: { ...retention, live: entriesOf(retention.live) } }),
    ...(past && { past: { ...past, pages: entriesOf(past.pages) } }),
    ...(ownership && {
      ownership: {
        ...ownership,
        ranges: entriesOf(ownership.ranges),
        changed: entriesOf(ownership.changed),
        adopted: entriesOf(ownership.adopted),
      },
    }),
  };
}

/** The entries that are in memory, and the pages that stand for the others. */
function entriesOf<V>(map: OrderedMap<V>): readonly unknown[] {
  const entries: unknown[] = [];
  const add = (entry: unknown): boolean => entries.push(entry) > 0;
  forEachLoaded(map, '', (name, value) => add([name, value]), add);
  return entries;
}
