/**
 * Checks a result page of a scan over a key space that is split into ranges. The page may come from several partitions, but must
 * show all its keys as of one time.
 */

import { compareTimestamps } from '../../../../core/clock/hybrid-clock.js';
import { bucketNamed, keySpaceOf } from '../../../../core/keys/partition-of-key.js';
import {
  KeyValueCode,
  type PageOutcome,
  type ScanOperation,
} from '../../../../core/operations/key-value-command.js';
import { floorsAt, higherFloors, NO_FLOORS, type Floors } from './floors.js';
import { wrongRead, type Keys } from './keys.js';
import { arrivalOf } from './ownership.js';
import type { Cluster } from './state.js';
import { latest, put, stateAt } from './timeline.js';

/** The keys of the key space, each from the partition that owns it or has last owned it. */
function newestKeys({ references }: Cluster, keySpace: string): Keys {
  const keys: Keys = new Map();
  const moveOf = new Map<string, number>();
  for (const reference of references) {
    for (const key of reference?.keys.keys() ?? []) {
      const fact = reference && keySpaceOf(key) === keySpace ? latest(reference.keys, key) : undefined;
      const move = reference === undefined ? 0 : arrivalOf(reference, key);
      if (fact === undefined || move < (moveOf.get(key) ?? 0)) continue;
      moveOf.set(key, move);
      put(keys, key, 0, fact);
    }
  }
  return keys;
}

/** The highest removal floors of all partitions. */
function newestFloors({ references }: Cluster): Floors {
  return references
    .map((reference) => (reference === undefined ? NO_FLOORS : floorsAt(reference.floors, Infinity)))
    .reduce(higherFloors, NO_FLOORS);
}

/**
 * Describes what is wrong with the page; undefined if it is right.
 *
 * @param floors by group: the commit index when the scan was requested. Undefined if the page may be older.
 */
export function wrongRangePage(
  cluster: Cluster,
  operation: ScanOperation,
  page: PageOutcome,
  floors: readonly (number | undefined)[] | undefined,
): string | undefined {
  const keys = newestKeys(cluster, bucketNamed(operation.prefix));
  const at = operation.at ?? page.at;
  const wrong = wrongRead(keys, 0, { ...operation, at }, page, undefined, newestFloors(cluster));
  if (wrong !== undefined || operation.at !== undefined || page.code !== KeyValueCode.got) return wrong;
  for (const key of keys.keys()) {
    if (key <= (operation.from?.key ?? '') || (page.hasMore && key > page.lastKey)) continue;
    for (const [group, floor = 0] of floors?.entries() ?? []) {
      const reference = cluster.references[group];
      const fact = reference && stateAt(reference.keys, key, floor);
      if (fact !== undefined && compareTimestamps(fact.lastModified, at) > 0)
        return `revision ${fact.revision} of ${key} was committed before it was asked for, with a later time`;
    }
  }
  return undefined;
}
