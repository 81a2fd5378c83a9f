/** The locks of one operation, by partition. A lock that crosses the border of a range is taken in parts, one after the other. */

import type { GroupId } from '../machine/units.js';
import type { LockNeed } from '../operations/transaction-command.js';
import { lowestOf } from '../keys/key-span.js';
import type { PartitionMap } from '../placement/partition-map.js';
import { firstPart, routeLock } from '../placement/routing.js';

export interface NamedNeed {
  readonly need: LockNeed;
  /** In the session's table of locks. The name of a part begins with that of the whole lock, and `PART_MARK`. */
  readonly name: string;
}

export const PART_MARK = '\0';

export interface LockParts {
  readonly group: GroupId;
  readonly here: readonly NamedNeed[];
  readonly rest: readonly NamedNeed[];
}

/** @param wanted persistent locks, at least one. */
export function firstLocks(map: PartitionMap, wanted: readonly NamedNeed[]): LockParts {
  const group = routeLock(map, (wanted[0] as NamedNeed).need);
  const here: NamedNeed[] = [];
  const rest: NamedNeed[] = [];
  for (const named of wanted) {
    const { need, name } = named;
    if (routeLock(map, need) !== group) {
      rest.push(named);
      continue;
    }
    // Only scripts take prefix locks on registered key spaces.
    const bounded =
      need.type === 'PrefixLock' ? ({ ...need, type: 'RangeLock', mode: 'exclusive' } as const) : need;
    const first = bounded.type === 'KeyLock' ? undefined : firstPart(map, bounded);
    here.push(
      first === undefined ? named : { need: first.part, name: name + PART_MARK + lowestOf(first.part) },
    );
    if (first?.rest !== undefined) rest.push({ need: first.rest, name });
  }
  return { group, here, rest };
}
