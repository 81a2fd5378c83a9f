/** Restores the backup of a replicated service into the data folders of a new cluster. */

import { randomBytes } from 'node:crypto';

import type { Manifest, ServiceInBackup } from '../../../core/backup/manifest.js';
import { BackupError } from '../../../core/backup/outcome.js';
import { readReplica } from '../../../core/backup/replica-parts.js';
import { clusterIdOf } from '../../../core/replicated/refounding.js';
import { checkTarget, type WrittenCluster } from '../backups/new-cluster.js';
import { restoredName, type RestoreRequest } from '../backups/restore.js';
import { runTask, type Surroundings } from '../backups/run-task.js';
import { writeReplicatedFolders } from './folders.js';

export interface RestoredService extends WrittenCluster, Pick<Manifest, 'cluster' | 'timeMs' | 'keys'> {
  readonly service: ServiceInBackup;
}

/** @throws BackupError. The target folder is then unchanged. */
export async function restoreService(
  manifest: Manifest & { readonly service: ServiceInBackup },
  request: Pick<RestoreRequest, 'target' | 'voters' | 'only' | 'cluster'>,
  surroundings: Surroundings,
): Promise<RestoredService> {
  const { service, timeMs, keys, checksum } = manifest;
  const { target, voters, only } = request;
  const seed = JSON.stringify([only?.token ?? randomBytes(16).toString('hex'), checksum, voters]);
  const { cluster = restoredName(manifest.cluster, seed) } = request;
  // The ids keep the two clusters apart, but a node with an empty folder knows only the name.
  if (cluster === manifest.cluster)
    throw new BackupError(
      'TargetConflict',
      `the old cluster is called "${cluster}" too. Give another name: it keeps old nodes out if they come back`,
    );
  await checkTarget(target);
  const replica = await runTask(readReplica(manifest), surroundings);
  const plan = { target, cluster, voters, seed, only: only?.node, service: service.name };
  const folders = await writeReplicatedFolders(plan, { replica, index: service.index }, surroundings.signal);
  return { cluster, clusterId: `${clusterIdOf(plan)}`, folders, service, timeMs, keys };
}
