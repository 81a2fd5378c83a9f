/**
 * Collects every page of keys that a node writes to its disk. A node may keep only some keys in memory, and with these pages the
 * checks can see all keys of its state.
 */

import { forEachLoaded } from '../../../core/collections/paged-map.js';
import { radixForEach, radixSet } from '../../../core/collections/radix-array.js';
import { sha256 } from '../../../core/collections/sha256.js';
import type { Page } from '../../../core/collections/tree-node.js';
import { writeNumber } from '../../../core/machine/units.js';
import type { Stored } from '../../../core/messages/disk.js';
import type { NodeEffect } from '../../../core/node/host.js';
import type { NodeState } from '../../../core/node/state.js';
import type { PartitionState } from '../../../core/partition/partition.js';
import { withPageLoaded } from '../../../core/wire/records/leaf-pages.js';
import type { Disk } from '../../world/disk.js';
import { PropertyBroken } from '../../world/state.js';

export interface KeyPages {
  /** Records the pages that a step writes. */
  note(effects: readonly NodeEffect[]): void;
  /** The state with all its pages loaded. */
  whole(partition: PartitionState): PartitionState;
  wholeNodes<Node extends { readonly state: NodeState | undefined }>(nodes: readonly Node[]): readonly Node[];
}

/** The write that would put all these records on a disk, for a disk that no node has written. */
export function everythingOn({ durable }: Disk<Stored>): NodeEffect {
  const changes = [...durable].map(([key, value]) => ({ type: 'Put', key, value }) as const);
  return { type: 'Persist', write: writeNumber(1), changes };
}

export function createKeyPages(): KeyPages {
  const byDigest = new Map<string, Uint8Array>();
  /** The written values that are not in `byDigest` yet. Most runs never look up a page, so hashing is put off until one does. */
  const unread: Uint8Array[] = [];

  const bytesOf = ({ digest, first }: Page): Uint8Array => {
    for (const bytes of unread.splice(0)) byDigest.set(sha256(bytes), bytes);
    const bytes = byDigest.get(digest);
    if (bytes !== undefined) return bytes;
    throw new PropertyBroken(
      'values are where they should be',
      `a state refers to a page with the key ${first}, which no node has written`,
    );
  };

  const whole = (partition: PartitionState): PartitionState => {
    return partition.paged === undefined ? partition : withAllPages(partition);
  };

  const withAllPages = (partition: PartitionState): PartitionState => {
    let loaded = partition;
    const load = (page: Page): boolean => {
      loaded = withPageLoaded(loaded, { page, bytes: bytesOf(page) }, 0).contents;
      return true;
    };
    for (const map of [partition.keys, partition.locks, partition.sequences])
      forEachLoaded<unknown>(map, '', () => true, load);
    if (partition.past !== undefined) forEachLoaded(partition.past.pages, '', () => true, load);
    return loaded;
  };

  return {
    note(effects) {
      for (const effect of effects) {
        if (effect.type !== 'Persist') continue;
        for (const change of effect.changes)
          if (change.type === 'Put' && change.value.type === 'Value') unread.push(change.value.bytes);
      }
    },
    whole,
    wholeNodes: (nodes) =>
      nodes.map((node) => {
        const { state } = node;
        if (state === undefined) return node;
        let { groups } = state;
        radixForEach(state.groups, (group, id) => {
          groups = radixSet(groups, id, { ...group, partition: whole(group.partition) });
        });
        return { ...node, state: { ...state, groups } };
      }),
  };
}
