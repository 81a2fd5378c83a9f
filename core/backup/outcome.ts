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
  | 'SeveralClusters';

/** The message gives the cause and the remedy. */
export class BackupError extends Error {
  override readonly name = 'BackupError';
  readonly outcome: BackupOutcome;

  constructor(outcome: BackupOutcome, message: string, options?: ErrorOptions) {
    super(message, options);
    this.outcome = outcome;
  }
}
