/** The calls about backups, shared by REST and gRPC. Each rejects with `BackupError`. */

import { backupIdOf, type BackupKind } from '../../../../core/backup/manifest.js';
import { BackupError } from '../../../../core/backup/outcome.js';
import { MAX_SKIP } from '../../../../core/partition/sequence-skip.js';
import type { BackupJobs } from '../../backups/service.js';
import { NO_BACKUPS } from '../no-backups.js';
import { BadRequest } from '../../../adapter/support/problem.js';
import { INT64, LIFETIME, type IntegerRange, type RequestReader } from '../request-reader.js';

const SKIP: IntegerRange = { least: 0, most: MAX_SKIP, name: `an integer from 0 to ${MAX_SKIP}` };

export interface BackupBackend {
  readonly backups?: BackupJobs | undefined;
}

export function backupsOf({ backups }: BackupBackend): BackupJobs {
  if (backups === undefined) throw new BackupError(NO_BACKUPS.outcome, NO_BACKUPS.detail);
  return backups;
}

/** Every backup is of the whole cluster, so the kinds `Full` and `Coordinated` are the same. */
export function takeBackup(
  service: BackupJobs,
  kind: BackupKind,
  reader?: RequestReader,
): ReturnType<BackupJobs['take']> {
  return service.take({ kind, parent: backupIdOf(reader?.text('parentBackupId') ?? '') });
}

export function leafIn(reader: RequestReader): string {
  const id = backupIdOf(reader.text('leafBackupId'));
  if (id === undefined) throw new BadRequest('leafBackupId is missing: GET /v1/backups lists the backups');
  return id;
}

export function restoreBackup(service: BackupJobs, reader: RequestReader): ReturnType<BackupJobs['restore']> {
  const timeMs = reader.integer('targetTimeMs', INT64, 0);
  const lockWaitMs = reader.optionalInteger('lockWaitMs', { ...LIFETIME, least: 0 }) ?? undefined;
  const skip = reader.optionalInteger('skip', SKIP) ?? undefined;
  return service.restore(leafIn(reader), reader.text('targetDir'), timeMs, { lockWaitMs, skip });
}
