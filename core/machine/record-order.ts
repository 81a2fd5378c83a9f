/** The one order in which a machine gets its stored records (`Boot.stored`). Readers of logs and snapshots depend on it. */

import type { StoredRecord } from './machine.js';

/** The records in ascending order of keys, compared by code unit. No two of them may have the same key. */
export function inKeyOrder<Stored>(
  records: readonly StoredRecord<Stored>[],
): readonly StoredRecord<Stored>[] {
  return records.toSorted((a, b) => (a.key < b.key ? -1 : 1));
}
