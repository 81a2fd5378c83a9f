/**
 * The rules for separated values, which are large values stored apart from their keys: a node reads only values that are on its
 * disk, and removes those that nothing refers to.
 *
 * The rules use the durable contents of the disk, and never the node's own record of what is there.
 */

import { generationKey, valueKey } from '../../../core/actors/background-writer/value-records.js';
import type { ReadWait, ValueStore } from '../../../core/actors/background-writer/values.js';
import { fifoToArray } from '../../../core/collections/fifo.js';
import { mapForEach } from '../../../core/collections/ordered-map.js';
import { radixForEach, radixGet } from '../../../core/collections/radix-array.js';
import { forEachLeaf, isPage } from '../../../core/collections/tree-node.js';
import { COLD_PREFIX, type Persist } from '../../../core/machine/machine.js';
import { logIndex, type GroupId, type LogIndex } from '../../../core/machine/units.js';
import type { Stored } from '../../../core/messages/disk.js';
import type { NodeEffect } from '../../../core/node/host.js';
import type { NodeState } from '../../../core/node/state.js';
import type { GroupTransfer } from '../../../core/node/threads/parcel.js';
import { FIRST_BLOCK, forEachOfPage, mayReferTo } from '../../../core/partition/mvcc/archived-revisions.js';
import { forEachReference } from '../../../core/partition/mvcc/key-history.js';
import type { PartitionState } from '../../../core/partition/partition.js';
import { PropertyBroken } from '../../world/state.js';
import { inherited, type ThreadTurn } from './thread-turn.js';

export interface ValueRules {
  /** Records that these writes of the node have become durable. */
  synced(node: number, writes: readonly Persist<Stored>[]): void;
  /** Called when a node starts. The values to which its state refers must be on the disk. */
  started(node: number, state: NodeState): void;
  stepped(node: number, state: NodeState, effects: readonly NodeEffect[], thread?: ThreadTurn): void;
}

export function createValueRules(limits: { readonly maxValueReads: number }): ValueRules {
  const records = new Map<number, Set<string>>();
  const recordsOf = (node: number): Set<string> => {
    let known = records.get(node);
    if (known === undefined) records.set(node, (known = new Set()));
    return known;
  };
  return {
    synced(node, writes) {
      const known = recordsOf(node);
      for (const { changes } of writes) {
        for (const change of changes) {
          if (change.type === 'Put') {
            if (change.key.startsWith(COLD_PREFIX)) known.add(change.key);
          } else if (change.type === 'Drop') known.delete(change.key);
          else for (const key of known) if (key >= change.from && key < change.before) known.delete(key);
        }
      }
    },
    started(node, state) {
      const known = recordsOf(node);
      radixForEach(state.groups, ({ partition }, group) => {
        forEachReferred(partition, (index) => {
          const values = state.values === undefined ? undefined : radixGet(state.values.groups, group);
          const generation = values?.generation ?? 0;
          if (known.has(valueKey(group as GroupId, generation, index))) return;
          // A node that has stored its commit index has applied entries beyond its snapshot, and may hold their values in memory.
          if (values !== undefined && radixGet(values.held, index) !== undefined) return;
          throw new PropertyBroken(
            'values are where they should be',
            `node ${node}, group ${group}: it starts with a state at ${partition.applied} that refers to the value of ` +
              `entry ${index}, but its disk has none`,
          );
        });
      });
    },
    stepped(node, state, effects, thread) {
      const known = recordsOf(node);
      for (const effect of effects) {
        if (effect.type !== 'Read' || known.has(effect.key)) continue;
        // A read for the repair of damaged data may ask for a missing record, to find out whether it exists.
        if (state.values?.probes?.some(({ read }) => read === effect.read) === true) continue;
        throw new PropertyBroken(
          'values are where they should be',
          `node ${node} reads ${effect.key}, which is not on its disk`,
        );
      }
      const { values } = state;
      if (values === undefined) return;
      if (values.waitingReads > limits.maxValueReads && values.waitingReads > inheritedReads(thread)) {
        throw new PropertyBroken(
          'reads are bounded',
          `node ${node}: ${values.waitingReads} reads wait for values, but no more than ${limits.maxValueReads} may`,
        );
      }
    },
  };
}

function inheritedReads(thread: ThreadTurn | undefined): number {
  if (thread === undefined) return 0;
  return inherited(
    thread,
    ({ values }) => values?.waitingReads ?? 0,
    (transfer) => valueReadsOf(transfer).length,
  );
}

export function valueReadsOf({ values }: GroupTransfer): readonly ReadWait[] {
  return (values?.waits ?? []).flatMap(({ wait }) => (wait.type === 'Read' ? [wait] : []));
}

/** Visits the separated values to which a state refers. All its key pages must be loaded. */
function forEachReferred(
  { keys, past, blocks, locks, sequences }: PartitionState,
  visit: (index: LogIndex) => void,
): void {
  for (const { root } of [keys, locks, sequences, ...(past === undefined ? [] : [past.pages])]) {
    forEachLeaf<unknown>(root, '', (leaf) => {
      if (!isPage(leaf) && leaf.page !== undefined) visit(leaf.page.index);
      return true;
    });
  }
  mapForEach(keys, (_, entry) => forEachReference(entry, ({ index }) => visit(index)));
  if (blocks !== undefined) radixForEach(blocks.live, (_, block) => visit(logIndex(FIRST_BLOCK + block)));
  if (past !== undefined)
    mapForEach(past.pages, (_, page) => forEachOfPage(page, ({ index }) => visit(index)));
}

/** The reads that begin to wait for values in a step. */
export function newReads(before: ValueStore | undefined, after: ValueStore | undefined): readonly ReadWait[] {
  const reads: ReadWait[] = [];
  if (after === undefined || after.nextWait === before?.nextWait) return reads;
  radixForEach(after.waits, (wait, number) => {
    if (wait.type === 'Read' && number >= (before?.nextWait ?? 0)) reads.push(wait);
  });
  return reads;
}

/** Checks at the end of a run that every value on the disk may still be needed. */
export function checkNothingLeft(
  node: number,
  state: NodeState,
  durable: ReadonlyMap<string, unknown>,
): void {
  radixForEach(state.groups, ({ partition, raft }, id) => {
    const group = id as GroupId;
    const values = state.values === undefined ? undefined : radixGet(state.values.groups, id);
    if (values === undefined) return;
    const needed = new Set<string>();
    const need = (index: LogIndex): void => void needed.add(valueKey(group, values.generation, index));
    forEachReferred(partition, need);
    for (const { index } of fifoToArray(values.superseded)) need(index);
    const from = generationKey(group, 0);
    const ofThisOne = generationKey(group, values.generation);
    for (const key of durable.keys()) {
      if (key < from || key >= generationKey(group, values.generation + 1) || needed.has(key)) continue;
      // The values of entries that the node has not applied again since its start may already be on the disk.
      const index = logIndex(Number.parseInt(key.slice(ofThisOne.length), 16));
      if (key.startsWith(ofThisOne) && !mayReferTo(partition, index)) continue;
      throw new PropertyBroken(
        'nothing is left of old values',
        `node ${node}, group ${group}: ${key} is on its disk, but nothing refers to it (applied ${partition.applied}, ` +
          `snapshot ${raft.snapshot?.index ?? 0})`,
      );
    }
  });
}
