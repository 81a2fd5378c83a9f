/** Turns the entries of a partition's leaves from objects into bytes (`packed-leaves.ts`). No entry changes by that. */

import {
  looseAtOf,
  looseBytesOf,
  measuredLeaf,
  NEVER_USED,
  replaceLeaves,
  usedAtOf,
} from '../../collections/paged-map.js';
import { packedLeaf, type LoadedLeaf, type TreeNode } from '../../collections/tree-node.js';
import type { Contents } from '../../partition/contents.js';
import { pack } from './packed-leaves.js';
import { STORED_MAPS, type StoredMap } from './stored-maps.js';

/** Packs wanted leaves of a measured map in `holder.partition`, until their loose entries add up to `bytes`. Returns that sum. */
export function packLeaves<V>(
  holder: { partition: Contents },
  kind: StoredMap<V>,
  bytes: number,
  isWanted: (node: TreeNode<V>) => boolean,
): number {
  let packed = 0;
  const packLeaf = (leaf: LoadedLeaf<V>): readonly LoadedLeaf<V>[] | undefined => {
    if (packed >= bytes) return undefined;
    packed += looseBytesOf(leaf);
    return [measuredLeaf(packedLeaf<V>(pack(kind, leaf)), kind.weigh, usedAtOf(leaf), leaf.page)];
  };
  const map = replaceLeaves(
    kind.of(holder.partition),
    NEVER_USED,
    packLeaf,
    (node) => looseBytesOf(node) > 0 && isWanted(node),
  );
  holder.partition = kind.with(holder.partition, map);
  return packed;
}

/** When the oldest leaf with loose entries was last used. The contents must be measured. */
export function earliestLoose(contents: Contents): number {
  return STORED_MAPS.reduce((at, { of }) => Math.min(at, looseAtOf(of(contents).root)), NEVER_USED);
}
