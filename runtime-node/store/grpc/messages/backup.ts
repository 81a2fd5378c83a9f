/** The gRPC messages of the service `Backups`. */

import type { BackupInfo } from '../../backups/info.js';
import type { RestoreAnswer } from '../../backups/service.js';
import { named } from './cluster.js';
import type { Message } from './reader.js';
import type { GarbageReport } from '../../backups/garbage.js';

export function infoMessage(info: BackupInfo): Message {
  return named({
    ...info,
    hasSnapshotTime: info.clusterSnapshotPhysical !== null,
    snapshotNode: info.clusterSnapshotNode,
    snapshotPhysical: info.clusterSnapshotPhysical,
    snapshotCounter: info.clusterSnapshotCounter,
    hasCoverage: info.maxRecoverablePhysicalMs !== null,
  });
}

export function listMessage(infos: readonly BackupInfo[]): Message {
  return { Backups: infos.map(infoMessage) };
}

export function restoreMessage(restored: RestoreAnswer): Message {
  return named({ ...restored, chain: restored.chain.map(infoMessage) });
}

export function garbageMessage(report: GarbageReport): Message {
  const retentionDeletions = report.retentionDeletions.map(named);
  return named({ ...report, retentionDeletions, orphanReclamations: report.orphanReclamations.map(named) });
}
