/** The backups of a node, for Prometheus. */

import type { BackupOutcome } from '../../../core/backup/outcome.js';
import { renderMetrics, type Sample } from '../../adapter/support/exposition.js';

export interface BackupCounts {
  /** The start time of the newest backup of this cluster that this node has made or seen; 0 for none. */
  lastSuccessMs: number;
  lastDurationMs: number;
  lastBytes: number;
  isRunning: boolean;
  readonly made: Record<'Full' | 'Incremental', number>;
  readonly failures: Partial<Record<BackupOutcome, number>>;
}

export function newCounts(): BackupCounts {
  return {
    lastSuccessMs: 0,
    lastDurationMs: 0,
    lastBytes: 0,
    isRunning: false,
    made: { Full: 0, Incremental: 0 },
    // Each counter starts at 0, because Prometheus sees no increase in a counter that first appears with the value 1.
    failures: {
      IoError: 0,
      InsecureRoot: 0,
      PartitionCaptureFailed: 0,
      CutUnverified: 0,
      ParentMissing: 0,
      NeedsFull: 0,
      CorruptChain: 0,
      Cancelled: 0,
    },
  };
}

export function backupMetrics(counts: BackupCounts): string {
  const gauges = [
    [
      'last_success_timestamp_seconds',
      'Start of the newest backup that this node has made or seen in the store.',
      counts.lastSuccessMs / 1_000,
    ],
    ['last_duration_seconds', 'How long the last backup of this node took.', counts.lastDurationMs / 1_000],
    ['last_size_bytes', 'The size of the last backup of this node.', counts.lastBytes],
    ['running', '1 while this node takes a backup.', Number(counts.isRunning)],
  ] as const;
  return renderMetrics([
    ...gauges.map(
      ([name, help, value]) =>
        ({ name: `wavetank_backup_${name}`, type: 'gauge', help, samples: [{ value }] }) as const,
    ),
    {
      name: 'wavetank_backups_total',
      type: 'counter',
      help: 'Backups that this node completed.',
      samples: samplesBy('type', counts.made),
    },
    {
      name: 'wavetank_backup_failures_total',
      type: 'counter',
      help: 'Backups that failed on this node.',
      samples: samplesBy('outcome', counts.failures),
    },
  ]);
}

function samplesBy(label: string, counts: Readonly<Record<string, number>>): readonly Sample[] {
  return Object.entries(counts).map(([name, value]) => ({ labels: { [label]: name }, value }));
}
