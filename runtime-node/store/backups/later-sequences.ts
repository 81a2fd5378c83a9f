/**
 * Reads the values that the sequences reached in backups after the time of a restore, so that the restored cluster does not hand
 * them out again.
 */

import type { Catalog } from '../../../core/backup/catalog.js';
import type { Manifest } from '../../../core/backup/manifest.js';
import { laterBackups, readLaterBackup, type Later } from '../../../core/backup/newest-sequences.js';
import { BackupError } from '../../../core/backup/outcome.js';
import { runTask, type Surroundings } from './run-task.js';

export interface ReadLater extends Later {
  /** For the operator: the later backups that could not be read. */
  readonly warnings: readonly string[];
}

/** Reads the sequences from the newest readable later backup of each cluster. An unreadable backup only gives a warning. */
export async function readLater(
  catalog: Catalog,
  of: Manifest,
  timeMs: number,
  surroundings: Surroundings,
): Promise<ReadLater> {
  const later: Later = { sequences: new Map(), longestLeaseMs: 0 };
  const warnings: string[] = [];
  for (const newestFirst of laterBackups(catalog, of, timeMs)) {
    for (const manifest of newestFirst.slice(0, MAX_TRIED)) {
      try {
        await runTask(readLaterBackup(manifest, timeMs, later), surroundings);
        break;
      } catch (error) {
        if (!(error instanceof BackupError) || error.outcome === 'Cancelled') throw error;
        warnings.push(
          `sequences may repeat values that the later backup ${manifest.id} knows: ${error.message}`,
        );
      }
    }
  }
  return { ...later, warnings };
}

const MAX_TRIED = 3;
