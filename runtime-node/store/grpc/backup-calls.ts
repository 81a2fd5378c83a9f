/** The service `Backups` (gRPC specification, section 6). A refusal is an error with its outcome in a trailer. */

import { Metadata, status, type handleUnaryCall } from '@grpc/grpc-js';

import { BackupError, type BackupOutcome } from '../../../core/backup/outcome.js';
import { backupsOf, leafIn, restoreBackup, takeBackup, type WithBackups } from '../service/calls/backup.js';
import type { RequestReader } from '../service/request-reader.js';
import {
  problemWithLeaf,
  problemWithParent,
  problemWithRestore,
  type ProblemWith,
} from '../service/requests/backup.js';
import type { BackupInfo } from '../backups/info.js';
import type { BackupService } from '../backups/service.js';
import type { Connections } from '../../http/connections.js';
import { named } from './cluster-calls.js';
import { readMessage, type Message } from './message-reader.js';

interface Call {
  /** Looked at before anything else is said. */
  readonly problem?: ProblemWith;
  readonly answer: (service: BackupService, request: RequestReader) => Promise<Message>;
}

const CALLS: Readonly<Record<string, Call>> = {
  '/Backups/TakeFullBackup': { answer: (service) => takeBackup(service, 'Full').then(infoMessage) },
  '/Backups/TakeCoordinatedBackup': {
    answer: (service) => takeBackup(service, 'Coordinated').then(infoMessage),
  },
  '/Backups/TakeIncrementalBackup': {
    problem: problemWithParent,
    answer: (service, request) => takeBackup(service, 'Incremental', request).then(infoMessage),
  },
  '/Backups/ListBackups': { answer: (service) => service.list().then(listMessage) },
  '/Backups/GetBackupChain': {
    problem: problemWithLeaf,
    answer: (service, request) => service.chain(leafIn(request)).then(listMessage),
  },
  '/Backups/ValidateChain': {
    problem: problemWithLeaf,
    answer: (service, request) => service.verify(leafIn(request)).then(listMessage),
  },
  '/Backups/Restore': {
    problem: problemWithRestore,
    async answer(service, request) {
      const restored = await restoreBackup(service, request);
      return named({ ...restored, chain: restored.chain.map(infoMessage) });
    },
  },
  '/Backups/RunBackupGarbageCollection': {
    async answer(service, request) {
      const report = await service.collectGarbage(request.flag('dryRun'));
      const retentionDeletions = report.retentionDeletions.map(named);
      return named({
        ...report,
        retentionDeletions,
        orphanReclamations: report.orphanReclamations.map(named),
      });
    },
  },
};

const CODES: Readonly<Record<BackupOutcome, status>> = {
  NotConfigured: status.UNAVAILABLE,
  InsecureRoot: status.UNAVAILABLE,
  PartitionCaptureFailed: status.UNAVAILABLE,
  CutUnverified: status.UNAVAILABLE,
  ParentMissing: status.NOT_FOUND,
  TargetConflict: status.ALREADY_EXISTS,
  Cancelled: status.CANCELLED,
  IoError: status.INTERNAL,
  NeedsFull: status.FAILED_PRECONDITION,
  CorruptChain: status.FAILED_PRECONDITION,
  CorruptArtifact: status.FAILED_PRECONDITION,
  TargetOutsideCoverage: status.FAILED_PRECONDITION,
  ExactCheckpointUnavailable: status.FAILED_PRECONDITION,
  UnsupportedFormat: status.FAILED_PRECONDITION,
};

/**
 * Undefined for a method that there is not.
 *
 * @param complain logs a mistake of this program, and gives what the caller is told.
 */
export function backupHandler(
  backend: WithBackups,
  path: string,
  connections: Connections,
  complain: (error: unknown) => string,
): handleUnaryCall<Message, Message> | undefined {
  const known = CALLS[path];
  if (known === undefined) return undefined;
  const answer = async (request: RequestReader): Promise<Message> =>
    known.answer(backupsOf(backend), request);
  return (call, respond) => {
    // An id that is left out is an empty text here, and that is none.
    const request = readMessage({ ParentBackupId: '', LeafBackupId: '', ...call.request });
    const problem = known.problem?.(request);
    if (problem !== undefined) return respond({ code: status.INVALID_ARGUMENT, details: problem });
    const refuse = (error: unknown): void => {
      if (!(error instanceof BackupError)) return respond({ code: status.UNKNOWN, details: complain(error) });
      const metadata = new Metadata();
      metadata.set('kahuna-backup-outcome', error.outcome);
      respond({ code: CODES[error.outcome], details: error.message, metadata });
    };
    const ended = connections.began(call.getPeer());
    answer(request)
      .then((message) => respond(null, message), refuse)
      .finally(ended);
  };
}

function infoMessage(info: BackupInfo): Message {
  return named({
    ...info,
    hasSnapshotTime: info.clusterSnapshotPhysical !== null,
    snapshotNode: info.clusterSnapshotNode,
    snapshotPhysical: info.clusterSnapshotPhysical,
    snapshotCounter: info.clusterSnapshotCounter,
    hasCoverage: info.maxRecoverablePhysicalMs !== null,
  });
}

function listMessage(infos: readonly BackupInfo[]): Message {
  return { Backups: infos.map(infoMessage) };
}
