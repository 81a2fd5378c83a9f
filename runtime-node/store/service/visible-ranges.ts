/** The part of the range map that a user may see. A range is split at a stored key, so its bounds are as private as that key. */

import { keySpaceOf } from '../../../core/keys/partition-of-key.js';
import { endOfPrefix } from '../../../core/replicated/key-ranges.js';
import type { KeySpaceRanges, RangeDescriptor } from '../protocol/range-answers.js';
import type { Action, Grants } from '../../service/security/permissions.js';

const ON_KEYS: readonly Action[] = ['keys:read', 'keys:write', 'keys:watch'];
/** These permissions are for placing and splitting ranges, so they show all of them. */
const ON_RANGES: readonly Action[] = ['members:read', 'settings:write'];

/** Cuts the ranges to the user's prefixes. Clients can still route each key that the user may use. */
export function visibleRanges(spaces: readonly KeySpaceRanges[], grants: Grants): readonly KeySpaceRanges[] {
  if (ON_RANGES.some((action) => grants.has(action))) return spaces;
  const all = [...new Set(ON_KEYS.flatMap((action) => grants.get(action) ?? []))].sort();
  return spaces.flatMap((space) => {
    if (all.some((prefix) => `${space.keySpace}/`.startsWith(prefix))) return space;
    const inside = all.filter((prefix) => keySpaceOf(prefix) === space.keySpace);
    const widest = inside.filter((one) => !inside.some((other) => other !== one && one.startsWith(other)));
    const descriptors = widest.flatMap((prefix) => space.descriptors.flatMap((range) => cut(range, prefix)));
    return descriptors.length === 0 ? [] : { ...space, descriptors };
  });
}

function cut(range: RangeDescriptor, prefix: string): readonly RangeDescriptor[] {
  const { startKey: start, endKey: end } = range;
  const startsInside = start?.startsWith(prefix) === true;
  if ((start !== null && start > prefix && !startsInside) || (end !== null && end <= prefix)) return [];
  const endKey = end?.startsWith(prefix) === true ? end : endOfPrefix(prefix);
  return [{ ...range, startKey: startsInside ? start : prefix, endKey }];
}
