/**
 * A restore goes back in time, but a sequence must not. Later backups give the highest value that each has reached since, and the
 * longest lease of a lock.
 */

import type { SequenceEntry } from '../partition/sequence-entry.js';
import { clusterOf, manifestsIn, type Catalog } from './catalog.js';
import type { Manifest } from './manifest.js';
import { readRecord, startReading } from './parts.js';
import type { Task } from './task.js';

const MAX_CLUSTERS = 8;

/**
 * The backups after a time, by cluster, newest first. Each has all sequences of its cluster. Other clusters count too, because they may
 * have been restored from the same backup.
 */
export function laterBackups(
  catalog: Catalog,
  of: Manifest,
  timeMs: number,
): readonly (readonly Manifest[])[] {
  const byCluster = new Map<string, Manifest[]>([[clusterOf(of), []]]);
  for (const manifest of manifestsIn(catalog).toReversed()) {
    if (manifest.timeMs <= timeMs || manifest.partitions !== of.partitions) continue;
    const cluster = clusterOf(manifest);
    if (byCluster.get(cluster)?.push(manifest) === undefined) byCluster.set(cluster, [manifest]);
  }
  return [...byCluster.values()].slice(0, MAX_CLUSTERS);
}

export type LaterSequences = Map<string, SequenceEntry>;

/** What the backups after the time of a restore know. */
export interface Later {
  readonly sequences: LaterSequences;
  /** 0 for none. */
  longestLeaseMs: number;
}

/** Adds the longest lease of a backup, and its sequences that existed at the time. @throws BackupError */
export function* readLaterBackup(manifest: Manifest, timeMs: number, later: Later): Task<void> {
  const { sequences: into } = later;
  const reader = startReading(manifest);
  for (yield* readRecord(reader); reader.record !== undefined; yield* readRecord(reader)) {
    if (reader.record.type === 'Partition')
      later.longestLeaseMs = Math.max(later.longestLeaseMs, reader.record.longestLeaseMs ?? 0);
    if (reader.record.type !== 'Sequence') continue;
    const { entry } = reader.record;
    if (entry.record.createdAt.wall > timeMs) continue;
    const known = into.get(identityOf(entry));
    if (known === undefined || known.record.currentValue < entry.record.currentValue)
      into.set(identityOf(entry), entry);
  }
}

/** This entry, or the same sequence's entry from a later backup if that has reached a higher value. */
export function furthest(entry: SequenceEntry, later: LaterSequences | undefined): SequenceEntry {
  const other = later?.get(identityOf(entry));
  return other !== undefined && other.record.currentValue > entry.record.currentValue ? other : entry;
}

/**
 * Identifies a sequence by its name and creation time. So a sequence that was deleted and created again, or belongs to an
 * unrelated cluster, counts as a different sequence.
 */
function identityOf({ record: { name, createdAt } }: SequenceEntry): string {
  return `${createdAt.wall}.${createdAt.counter}.${createdAt.node}/${name}`;
}
