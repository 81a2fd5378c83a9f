/** Keeps the ephemeral keys and locks of a thread within `ephemeralBytes`. Beyond it a leader refuses what a full heap would refuse. */

import { radixForEach } from '../collections/radix-array.js';
import { NOTHING } from '../machine/refusals.js';
import type { Operation, Work } from '../operations/command.js';
import { refusalOf, valueBytesIn } from '../operations/operation.js';
import type { Answer } from '../partition/contents.js';
import { WRITE_BYTES } from '../partition/paging/paged-maps.js';
import { addsData } from './disk-space.js';
import { ephemeralBytes } from './table-bytes.js';
import type { Turn } from './turn.js';

/** Why an operation cannot be taken now; undefined when it can. The writes of this turn are not counted yet. */
export function refusedByShare({ options, published }: Turn, operation: Operation): Answer | undefined {
  const { ephemeralBytes: share = Infinity } = options;
  const { keyBytes, groups } = published.consensus;
  // `keyBytes` includes them, and saves the visit of all groups.
  if (keyBytes < share || !addsData(operation)) return undefined;
  let bytes = 0;
  radixForEach(
    groups,
    ({ keyValues, locks }) => (bytes += ephemeralBytes(keyValues) + ephemeralBytes(locks)),
  );
  if (bytes < share) return undefined;
  const reason =
    `the ephemeral keys and locks on this node have used up their ${share} bytes of memory: ${NOTHING.written}. ` +
    'Delete some, give them a time to live, or give the node more memory';
  return { outcome: refusalOf(operation, 'errored'), reason };
}

/** An estimate of what a write adds, until the ephemeral state is measured again (`dead-ephemeral.ts`). */
export function addedBy(operation: Work): number {
  return operation.type === 'Set' ? WRITE_BYTES + operation.key.length + valueBytesIn(operation) : 0;
}
