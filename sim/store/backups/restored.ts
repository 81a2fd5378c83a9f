/** Starts a node on the output of a restore, and reads the contents of its partitions. */

import { valueKey } from '../../../core/actors/background-writer/value-records.js';
import { partitionOf } from '../../../core/backup/cut.js';
import { foundingIdentity } from '../../../core/backup/founding.js';
import { restoreChain, type RestorePlan } from '../../../core/backup/restore.js';
import { mapForEach } from '../../../core/collections/ordered-map.js';
import { monotonicMs, wallMs, type GroupId, type NodeId } from '../../../core/machine/units.js';
import { createNode } from '../../../core/node/node.js';
import type { KeyEntry, KeyVersion, ValueReference } from '../../../core/operations/entries.js';
import type { Value } from '../../../core/operations/key-value-command.js';
import { forEachPageOf } from '../../../core/partition/mvcc/archived-revisions.js';
import type { RetentionPolicy } from '../../../core/partition/mvcc/policies.js';
import type { PartitionState } from '../../../core/partition/partition.js';
import { isReference, isValueOf } from '../../../core/partition/value-reference.js';
import { mapIn, partitionsOf, type PartitionMap } from '../../../core/placement/partition-map.js';
import { META_GROUP } from '../../../core/placement/roster.js';
import { DEFAULT_NODE_OPTIONS } from '../../../core/settings/options.js';
import { decodeVersions } from '../../../core/wire/records/archived-revisions.js';
import { applyWrite, bootRecords } from '../../world/disk.js';
import { PropertyBroken } from '../../world/state.js';
import { createKeyPages, everythingOn } from '../check/key-pages.js';
import { finishTask, memoryHost, type MemoryHost } from './memory-host.js';

export interface RestoredPartition {
  readonly state: PartitionState;
  readonly keys: ReadonlyMap<string, RestoredKey>;
}

export interface RestoredKey {
  readonly entry: KeyEntry;
  /** All versions of the key with their values, newest first. */
  readonly versions: readonly (KeyVersion & { readonly value: Value })[];
}

export interface RestoredCluster {
  readonly map: PartitionMap;
  /** The retention policies that the node has at its start. */
  readonly policies: readonly RetentionPolicy[];
  /** The data partitions of the map. */
  readonly partitions: ReadonlyMap<GroupId, RestoredPartition>;
}

/** @throws BackupError */
export function restoreAndStart(files: MemoryHost['files'], plan: RestorePlan): RestoredCluster {
  const { voters, chain } = plan;
  const { partitions } = chain[0];
  const node = voters.at(-1) as NodeId;
  const host = memoryHost(files);
  finishTask(host, restoreChain(plan));
  applyWrite(host.disk, [foundingIdentity('seed', voters, node)]);
  const machine = createNode({ ...DEFAULT_NODE_OPTIONS, checksIdentity: true, node, voters, partitions });
  const now = { monotonic: monotonicMs(0), wall: wallMs(plan.timeMs) };
  const { state } = machine.start({
    now,
    entropy: 1,
    incarnation: 'restored',
    stored: bootRecords(host.disk),
  });
  const pages = createKeyPages();
  pages.note([everythingOn(host.disk)]);

  const read = (group: GroupId): RestoredPartition => {
    const whole = pages.whole(partitionOf(state, group));
    const bytesOf = (reference: ValueReference): Uint8Array => {
      const record = host.disk.durable.get(valueKey(group, 0, reference.index));
      if (record?.type === 'Value' && isValueOf(reference, record.bytes)) return record.bytes;
      throw new PropertyBroken('restores are whole', `group ${group} lacks the record ${reference.index}`);
    };
    const keys = new Map<string, RestoredKey>();
    mapForEach(whole.keys, (key, entry) => {
      const archived: KeyVersion[] = [];
      forEachPageOf(whole.past, key, (page) => {
        const decoded = decodeVersions(bytesOf(page.versions));
        if (decoded.ok) archived.unshift(...decoded.value);
      });
      const versions = [entry, ...entry.history, ...archived].map((version) => ({
        ...version,
        value: isReference(version.value) ? bytesOf(version.value) : version.value,
      }));
      keys.set(key, { entry, versions });
    });
    return { state: whole, keys };
  };
  const map = mapIn(partitions, partitionOf(state, META_GROUP));
  return {
    map,
    policies: state.membership.retention?.policies ?? [],
    partitions: new Map(partitionsOf(map).map((group) => [group, read(group)])),
  };
}
