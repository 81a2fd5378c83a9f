/** The warnings of `status` about this node's full disk, and about the full heaps and disks of other nodes, which stop writes here too. */

import { DISK_REMEDY } from '../actors/disk-space.js';
import type { NodeState } from './state.js';
import { nodeOfMember } from '../placement/member-id.js';

/** @param nowMs the machine's monotonic time. */
export function fullNodeWarnings(
  { isDiskLow, membership }: Pick<NodeState, 'isDiskLow' | 'membership'>,
  self: number,
  nowMs: number,
): readonly string[] {
  const others = (membership.fullNodes ?? [])
    .filter(({ node, until }) => nowMs < until && nodeOfMember(node) !== self)
    .map(
      ({ node, isDisk }) =>
        `the ${isDisk === true ? 'disk' : 'heap'} of node ${nodeOfMember(node)} is full, so the partitions on it refuse new data`,
    );
  if (isDiskLow !== true) return others;
  return [
    `the disk is almost full (minFreeDiskBytes), so the partitions on this node refuse new data. ${DISK_REMEDY}`,
    ...others,
  ];
}
