/**
 * Packing: keeps the number of objects in the key cache low, because a full garbage collection visits each of them.
 *
 * Only the entries that were written last are objects. The others are bytes (`collections/packed.ts`). The index of archived
 * revisions is seldom read, so it is packed at once, and a leaf of it to which no write can add leaves the memory.
 */

import { looseAtOf, looseBytesOf } from '../../collections/paged-map.js';
import { isBranch, leafFor, smallestKey, type TreeNode } from '../../collections/tree-node.js';
import { buggify } from '../../machine/bend.js';
import type { Contents } from '../../partition/contents.js';
import { afterPagesOf } from '../../partition/mvcc/archived-revisions.js';
import { PAST } from '../../partition/paging/paged-maps.js';
import { earliestLoose, packLeaves } from '../../wire/records/leaf-packing.js';
import { STORED_HISTORY, STORED_MAPS } from '../../wire/records/stored-maps.js';
import type { Turn } from '../turn.js';
import { measuredGroups, measureGroup, pageOut, pinnedFrom } from './eviction.js';
import { changePaging, openGroup, type Consensus, type OpenGroup } from './state.js';

export function packIfDue(turn: Turn, own: Consensus): void {
  const added = own.bytesSincePacking;
  if (added === 0) return;
  const limit = buggify(turn.bend, 'all leaves packed')
    ? 0
    : Math.min(turn.limits.looseBytes, turn.memory.maxKeyBytesInMemory / 4);
  const isSmall = own.keyBytes < limit / 8;
  if (!isSmall && added < Math.min(turn.limits.packingRoundBytes, limit / 8)) return;
  own.bytesSincePacking = 0;
  if (isSmall) return;

  let budget = added + turn.limits.packingBacklogBytes;
  const groups = measuredGroups(turn, own).map((group) => {
    if (budget <= 0 || looseBytesOf(PAST.of(group.partition).root) === 0) return group;
    const opened = openGroup(turn, own, group.raft.group);
    budget -= packHistory(turn, own, opened, budget);
    return opened;
  });
  let excess = Math.min(
    budget,
    groups.reduce((sum, { partition }) => sum + looseBytesIn(partition), 0) - limit,
  );
  if (excess <= 0) return;
  const oldestFirst = groups
    .map(({ raft, partition }) => ({ id: raft.group, at: earliestLoose(partition) }))
    .sort((a, b) => a.at - b.at);
  for (const { id } of oldestFirst) {
    if (excess <= 0) return;
    const opened = openGroup(turn, own, id);
    while (excess > 0 && looseBytesIn(opened.partition) > 0) {
      const at = earliestLoose(opened.partition);
      for (const kind of STORED_MAPS)
        excess -= packLeaves(opened, kind, excess, (node) => looseAtOf(node) === at);
    }
    measureGroup(turn, own, opened);
    if (turn.published.writer.writing.some(({ group }) => group === id))
      changePaging(opened, { packedBefore: Math.min(earliestLoose(opened.partition), turn.now.monotonic) });
  }
}

/** Evicts the changed leaves of history that are finished, and packs the other changed ones. Returns the memory that they took. */
function packHistory(turn: Turn, own: Consensus, opened: OpenGroup, bytes: number): number {
  const { root } = PAST.of(opened.partition);
  const isFinished = (leaf: TreeNode<unknown>): boolean =>
    leafFor(root, afterPagesOf(smallestKey(leaf))) !== leaf;
  const evicted = pageOut(turn, own, opened, {
    usedBy: pinnedFrom(opened) - 1,
    bytes,
    stays: false,
    isWanted: (node, { number }) =>
      number === PAST.number && looseBytesOf(node) > 0 && (isBranch(node) || isFinished(node)),
  });
  // A finished leaf that could not be evicted stays loose, so the next round finds it again.
  const packed = packLeaves(
    opened,
    STORED_HISTORY,
    bytes - evicted,
    (node) => isBranch(node) || !isFinished(node),
  );
  measureGroup(turn, own, opened);
  return evicted + packed;
}

function looseBytesIn(contents: Contents): number {
  return STORED_MAPS.reduce((bytes, { of }) => bytes + looseBytesOf(of(contents).root), 0);
}
