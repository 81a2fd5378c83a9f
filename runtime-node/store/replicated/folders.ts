/** Writes the data folders of a new cluster of a replicated service. */

import { STORED_CODEC } from '../../../core/replicated/codec.js';
import { isPartKey, type Stored } from '../../../core/replicated/records.js';
import {
  firstTermRecord,
  ownRecord,
  sharedRecords,
  type Refounding,
  type ReplicaAt,
} from '../../../core/replicated/refounding.js';
import { fullClusterName, REPLICATED } from '../../service/machines/cluster-name.js';
import { writeFolders, type NewCluster, type RecordLayout } from '../backups/new-cluster.js';
import { cancelled } from '../backups/store.js';

export const REPLICATED_LAYOUT: RecordLayout<Stored> = { codec: STORED_CODEC, isState: isPartKey };

type Plan = Refounding & Pick<NewCluster, 'target' | 'cluster' | 'only'> & { readonly service: string };

/** @returns their paths. @throws BackupError. The target is then unchanged. */
export function writeReplicatedFolders(
  plan: Plan,
  state: ReplicaAt,
  signal?: AbortSignal,
): Promise<readonly string[]> {
  const cluster = fullClusterName({ ...plan, system: plan.service, kind: REPLICATED });
  return writeFolders({ ...plan, cluster, partitions: 1 }, REPLICATED_LAYOUT, async (folders) => {
    for (const change of sharedRecords(state, plan)) {
      if (signal?.aborted === true) throw cancelled(signal);
      await Promise.all(folders.map((folder) => folder.write([change])));
    }
    for (const folder of folders)
      await folder.write([firstTermRecord(Date.now(), state), ownRecord(plan, folder.node)]);
  });
}
