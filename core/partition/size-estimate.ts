/** The size of a partition's keys and values, estimated from a few leaves, so that it costs the same for any number of keys. */

import { isBranch, isPage, type TreeNode } from '../collections/tree-node.js';
import type { Contents } from './contents.js';
import type { KeyEntry } from './key-entry.js';
import { sizeOf } from './value-reference.js';

const SAMPLED_LEAVES = 8;

/** What a version takes on the disk beside its value. */
const VERSION_BYTES = 24;

export function estimateBytes({ keys: { root, size } }: Pick<Contents, 'keys'>): number {
  if (root === undefined || size === 0) return 0;
  let bytes = 0;
  let count = 0;
  for (let sample = 0; sample < SAMPLED_LEAVES; sample += 1) {
    const leaf = sizeOfLeaf(root, (sample + 0.5) / SAMPLED_LEAVES);
    bytes += leaf.bytes;
    count += leaf.count;
  }
  return Math.round((bytes / count) * size);
}

/** @param place 0 for the first leaf, nearly 1 for the last one. */
function sizeOfLeaf(
  node: TreeNode<KeyEntry>,
  place: number,
): { readonly bytes: number; readonly count: number } {
  if (isBranch(node)) {
    const scaled = place * node.children.length;
    return sizeOfLeaf(node.children[Math.floor(scaled)] as TreeNode<KeyEntry>, scaled % 1);
  }
  if (isPage(node)) return { bytes: node.bytes + node.referredBytes, count: node.count };
  let bytes = 0;
  for (const key of node.keys) bytes += key.length;
  for (const entry of node.values) {
    for (const { value } of [entry, ...entry.history]) bytes += VERSION_BYTES + sizeOf(value);
  }
  return { bytes, count: node.keys.length };
}
