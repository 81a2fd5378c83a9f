/** Why a backup, a check or a restore failed, by the names that Kahuna's clients know. */

export type BackupOutcome =
  | 'NotConfigured'
  | 'ParentMissing'
  | 'NeedsFull'
  | 'CorruptChain'
  | 'CorruptArtifact'
  | 'TargetConflict'
  | 'TargetOutsideCoverage'
  | 'Cancelled'
  | 'IoError'
  | 'ExactCheckpointUnavailable'
  | 'UnsupportedFormat'
  | 'InsecureRoot'
  | 'PartitionCaptureFailed'
  | 'CutUnverified'
  /** Our own. Only `wavetank restore` gives it. */
  | 'SeveralClusters'
  /** Our own. The operator must say how long the restored cluster grants no lock. */
  | 'NeedsLockWait'
  /** Our own. The operator must say how many values each sequence skips. */
  | 'NeedsSkip';

/** The message gives the cause and the remedy. */
export class BackupError extends Error {
  override readonly name = 'BackupError';
  readonly outcome: BackupOutcome;

  constructor(outcome: BackupOutcome, message: string, options?: ErrorOptions) {
    super(message, options);
    this.outcome = outcome;
  }
}
