/** The gRPC status for an error of a call. */

import { BackupError, type BackupOutcome } from '../../../core/backup/outcome.js';
import { Metadata, status } from '../../adapter/libraries/grpc.js';
import type { Log } from '../../adapter/support/log.js';
import { BadRequest } from '../../adapter/support/problem.js';
import { AccessRefused } from '../../adapter/support/refusal.js';
import { AnswerTooLarge } from '../endpoints/data.js';
import { statusOfRefusal, type RefusedStatus } from './grpc-guard.js';

const BACKUP_CODES: Readonly<Record<BackupOutcome, status>> = {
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
  SeveralClusters: status.FAILED_PRECONDITION,
  CorruptArtifact: status.FAILED_PRECONDITION,
  TargetOutsideCoverage: status.FAILED_PRECONDITION,
  ExactCheckpointUnavailable: status.FAILED_PRECONDITION,
  NeedsLockWait: status.FAILED_PRECONDITION,
  NeedsSkip: status.FAILED_PRECONDITION,
  UnsupportedFormat: status.FAILED_PRECONDITION,
};

/** An unexpected error is logged, and the caller is told no details. */
export function statusOfError(
  path: string,
  error: unknown,
  log: Log,
): RefusedStatus & { readonly metadata?: Metadata } {
  if (error instanceof AccessRefused) return statusOfRefusal(error);
  if (error instanceof BadRequest) return { code: status.INVALID_ARGUMENT, details: error.message };
  if (error instanceof AnswerTooLarge) return { code: status.RESOURCE_EXHAUSTED, details: error.message };
  if (error instanceof BackupError) {
    const metadata = new Metadata();
    metadata.set('kahuna-backup-outcome', error.outcome);
    return { code: BACKUP_CODES[error.outcome], details: error.message, metadata };
  }
  const stack = error instanceof Error ? error.stack : String(error);
  log.error({ call: path, stack }, `a call failed unexpectedly: ${String(error)}`);
  return { code: status.UNKNOWN, details: 'an unexpected error; the log of this node says more' };
}
