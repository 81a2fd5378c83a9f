/**
 * Packs the image of a running checkpoint. The group goes on packing its oldest leaves (`consensus/packing.ts`), but the image would
 * keep their objects alive until the checkpoint ends. Packing a leaf costs little more than encoding it, and its chunk then only
 * copies the bytes.
 */

import { looseAtOf, looseBytesOf, memoryOf } from '../../collections/paged-map.js';
import { isBranch, type TreeNode } from '../../collections/tree-node.js';
import { measure } from '../../partition/paging/paged-maps.js';
import { packLeaves } from '../../wire/records/leaf-packing.js';
import { STORED_MAPS } from '../../wire/records/stored-maps.js';
import type { Turn } from '../turn.js';
import { groupView } from '../views.js';
import type { SnapshotWriting } from './state.js';

/** A leaf is copied only if at least this part of its memory is loose. */
const LOOSE_PART = 1 / 4;

/** Packs the leaves that are older than all loose leaves of the group. The group no longer shares them. */
export function withImagePacked(turn: Turn, writing: SnapshotWriting): SnapshotWriting {
  const { packedBefore } = groupView(turn, writing.group).paging ?? {};
  if (packedBefore === undefined || packedBefore === writing.packedBefore) return writing;
  const isWanted = (node: TreeNode<unknown>): boolean =>
    looseAtOf(node) < packedBefore && (isBranch(node) || looseBytesOf(node) >= LOOSE_PART * memoryOf(node));
  const image = { partition: measure(writing.state, turn.now.monotonic) };
  let left = turn.limits.packingRoundBytes;
  for (const kind of STORED_MAPS) left -= packLeaves(image, kind, left, isWanted);
  return { ...writing, state: image.partition, ...(left > 0 && { packedBefore }) };
}
