/**
 * The rules for blocks, the disk records that hold superseded versions of keys: blocks hold exactly the versions to which the
 * keys' history pages refer, and dead versions are removed from the disk.
 */

import { valueKey } from '../../../core/actors/background-writer/value-records.js';
import type { GroupValues } from '../../../core/actors/background-writer/values.js';
import { mapForEach } from '../../../core/collections/ordered-map.js';
import { radixForEach, radixGet } from '../../../core/collections/radix-array.js';
import { logIndex } from '../../../core/machine/units.js';
import type { Stored } from '../../../core/messages/disk.js';
import type { GroupState, NodeState } from '../../../core/node/state.js';
import { FIRST_BLOCK, type HistoryPage } from '../../../core/partition/mvcc/archived-revisions.js';
import { numbersOf, openPageOf } from '../../../core/partition/mvcc/block-pages.js';
import { countSlots, type Blocks } from '../../../core/partition/mvcc/version-blocks.js';
import type { PartitionState } from '../../../core/partition/partition.js';
import { versionsIn } from '../../../core/wire/records/history-records.js';
import { slotsInRecord } from '../../../core/wire/records/version-blocks.js';
import { PropertyBroken } from '../../world/state.js';

/**
 * Called at the end of a run.
 *
 * @param state a state whose key pages are all loaded.
 * @param thread the state of one of the node's threads. Only its groups are checked, because it has their values.
 */
export function checkBlocks(
  node: number,
  state: NodeState,
  thread: NodeState,
  written: ReadonlyMap<string, Stored>,
): void {
  radixForEach(thread.groups, ({ away }, id) => {
    const group = radixGet(state.groups, id);
    if (group === undefined || away !== undefined) return;
    const wrong = wrongBlocks(group, thread.values && radixGet(thread.values.groups, id), written);
    if (wrong !== undefined)
      throw new PropertyBroken('blocks have the live versions', `node ${node}, group ${id}: ${wrong}`);
  });
}

function wrongBlocks(
  { raft, partition }: GroupState,
  values: GroupValues | undefined,
  written: ReadonlyMap<string, Stored>,
): string | undefined {
  const { blocks } = partition;
  if (blocks === undefined) return undefined;
  const bytesOf = (block: number): Uint8Array | undefined => {
    const record = written.get(valueKey(raft.group, values?.generation ?? 0, logIndex(FIRST_BLOCK + block)));
    const held = values && radixGet(values.held, FIRST_BLOCK + block);
    return held?.bytes ?? (record?.type === 'Value' ? record.bytes : undefined);
  };
  const records = new Map<number, Uint8Array>();
  radixForEach(blocks.live, (_, block) => {
    const bytes = bytesOf(block);
    if (bytes !== undefined) records.set(FIRST_BLOCK + block, bytes);
  });
  let wrong = wrongPages(partition, blocks, records);
  const saved = raft.snapshot?.state.blocks;
  if (saved === undefined) return wrong;
  radixForEach(saved.live, (live, block) => {
    const bytes = bytesOf(block);
    const slots = (bytes && slotsInRecord(block, bytes)) ?? 0;
    const isDue = values?.cleaning !== undefined && radixGet(values.cleaning.due, block) !== undefined;
    if ((live & ~slots) !== 0) wrong ??= `block ${block} lacks a version of the snapshot`;
    else if (!isDue && countSlots(slots) >= 2 * countSlots(live))
      wrong ??= `block ${block} has ${countSlots(slots)} versions, of which the snapshot needs ${countSlots(live)}, and is not to be cleaned`;
  });
  return wrong;
}

function wrongPages(
  { keys, past }: PartitionState,
  blocks: Blocks,
  records: ReadonlyMap<number, Uint8Array>,
): string | undefined {
  const pages: (HistoryPage | undefined)[] = [];
  mapForEach(keys, (key, entry) => void pages.push(openPageOf(key, entry)));
  if (past !== undefined) mapForEach(past.pages, (_, page) => void pages.push(page));
  let referred = 0;
  for (const page of pages) {
    if (page === undefined || numbersOf(page).length === 0) continue;
    const versions = versionsIn(blocks, page, records);
    if (!versions.ok) return `a page of ${page.key}: ${versions.reason}`;
    const revisions = versions.value.map(({ revision }) => revision);
    if (revisions[0] !== page.newest || revisions.at(-1) !== page.oldest)
      return `the page of ${page.key} from ${page.newest} to ${page.oldest} leads to [${revisions.join(' ')}]`;
    referred += revisions.length;
  }
  let live = blocks.open.versions.length;
  radixForEach(blocks.live, (slots) => void (live += countSlots(slots)));
  return live === referred ? undefined : `${live} versions are live, but pages refer to ${referred}`;
}
