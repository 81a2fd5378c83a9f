/**
 * Release 0.5.0 stored the long lists of every machine entry by entry. A machine that wraps `createMachine` reads its records by
 * itself, and expects each list under the key of its field. So the host joins them before the start.
 */

import { entryKey, joinLists, withoutPlace } from '../../../../core/machine/list-records.js';
import type { StorageChange, StoredRecord } from '../../../../core/machine/machine.js';
import type { StoragePort } from '../../../adapter/host/host.js';

interface Data {
  readonly stored: readonly StoredRecord<unknown>[];
  readonly storage: StoragePort<unknown>;
}

/** The data with whole lists. The machine's first write converts the folder; until then, each start joins them again. */
export function withWholeLists({ stored, storage }: Data): Data {
  // A wrapper may store other values than it gets. Only it can decode them, and `createMachine` then joins them.
  if (!stored.every(({ key, value }) => withoutPlace(key) === key || isEntry(key, value)))
    return { stored, storage };
  const { records, places } = joinLists(stored);
  let conversion = records.flatMap(({ key, value }): StorageChange<unknown>[] => {
    const drops = places.get(key)?.map((place) => ({ type: 'Drop', key: entryKey(key, place) }) as const);
    return drops === undefined ? [] : [{ type: 'Put', key, value }, ...drops];
  });
  return {
    stored: records,
    storage: {
      start: (listener) => storage.start(listener),
      read: (key) => storage.read(key),
      write(persist) {
        storage.write(
          conversion.length === 0 ? persist : { ...persist, changes: [...conversion, ...persist.changes] },
        );
        conversion = [];
      },
    },
  };
}

function isEntry(key: string, value: unknown): boolean {
  const fields = typeof value === 'object' && value !== null ? Object.entries(value) : [];
  const [field, entries] = fields[0] ?? [];
  return (
    fields.length === 1 &&
    withoutPlace(key).endsWith(`.${field}`) &&
    Array.isArray(entries) &&
    entries.length === 1
  );
}
