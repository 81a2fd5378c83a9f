/**
 * Two sides compete for a claim with scripts, and each takes its own only if the other has none. They write no common key, so both
 * succeed unless their reads are validated (write skew).
 */

import { PropertyBroken } from '../../world/state.js';
import { runScript, type SideClient } from './round.js';

const BUCKETS = 4;

export const claims: SideClient = {
  workers: 4,
  requests: 16,
  pauses: 1,
  isInBursts: true,
  *round({ below, name, number, reach }) {
    const keyOf = (bucket: number, key: string): string => `\`claim-${(number + bucket) % BUCKETS}/${key}\``;
    const side = below(2);
    const [own, other] = [keyOf(side, `${number}`), keyOf(1 - side, `${number}`)];
    // The note decides which partitions are written, and which of them also have a key that is only read.
    const note = keyOf(below(4) > 0 ? 1 - side : below(BUCKETS), name);
    yield* runScript(`let rival = get ${other} if rival == null then set ${own} "x" set ${note} "x" end`);
    const answer = yield* runScript(`let a = get ${own} let b = get ${other} return [a, b]`);
    // A script returns a missing key as an empty value.
    const taken = answer?.entries.filter(({ value }) => (value?.length ?? 0) > 0).length;
    if (taken === 2)
      throw new PropertyBroken('scripts are serializable', `both ${own} and ${other} were claimed`);
    if (taken === 1) reach('one of two rivals took a claim');
  },
};
