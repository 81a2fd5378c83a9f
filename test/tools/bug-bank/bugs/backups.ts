/** Mistakes in the cut of a backup, in its capture, and in restores. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const bug = bugsOf('backups');

const CUT = 'core/backup/cut.ts';
const CAPTURE = 'core/backup/capture.ts';
const RESTORE = 'core/backup/restore.ts';
const BUILDER = 'core/backup/partition-builder.ts';

const OF_HASHED_KEYS: readonly Bug[] = [
  bug(
    'backup-passes-intents',
    'a backup does not wait for prepared transactions',
    edit(CUT, 'watermarkOf(partition)', 'partition.lastModified'),
  ),
  bug(
    'backup-not-recorded',
    'the cluster records only the parent of a backup',
    edit(
      'core/backup/taken.ts',
      'new Set([backup.timeMs, parent?.timeMs ?? backup.timeMs,',
      'new Set([parent?.timeMs ?? 0,',
    ),
  ),
  bug(
    'backup-on-abandoned-parent',
    'an incremental backup builds on a parent of which the cluster has no record',
    edit('core/backup/taken.ts', 'taken.timesMs.includes(backup.timeMs)', 'true'),
  ),
  bug(
    'backup-time-by-clock',
    "the time of a backup is the node's, although writes have later ones",
    edit(CUT, 'endOfMillisecond(latestMs(cut))', 'endOfMillisecond(cut.now.wall)'),
  ),
  bug(
    'backup-has-later-writes',
    'a backup takes versions that are later than its time',
    edit(CAPTURE, 'isLater(version.lastModified, images.at)', 'false'),
  ),
  bug(
    'backup-trusts-history',
    'a key that was overwritten or extended during the cut is read from its history',
    edit(CAPTURE, 'images.late.has(key)', 'false'),
  ),
  bug(
    'backup-misses-early-changes',
    'a key that changed before and after the time is read from the first image',
    edit(CAPTURE, 'images.early.get(key) ?? []', '[]'),
  ),
  bug(
    'backup-misses-extensions',
    'an incremental backup leaves out keys that were only extended or have expired',
    edit(CAPTURE, 'mayHaveChanged(previous, since)', 'false'),
  ),
  bug(
    'backup-skips-archive',
    'an incremental backup skips a page of revisions that began before its parent',
    edit('core/backup/archive-reader.ts', 'isWanted(open.until)', 'isWanted(open.since)'),
    edit('core/backup/archive-reader.ts', 'isWanted(pages.value.until)', 'isWanted(pages.value.since)'),
  ),
  bug(
    'restore-guesses-version',
    'a restore to a time passes over a gap in the history',
    edit(RESTORE, 'revisionBefore(version) === (head?.revision ?? NEVER_WRITTEN)', 'true'),
  ),
  bug(
    'restore-keeps-later-expiry',
    'a key that expired after the time is restored as expired',
    edit(RESTORE, 'withoutLaterExpiry(head, at)', 'head'),
  ),
  bug(
    'restore-keeps-later-extension',
    'a key that was extended after the time is restored with that time to live',
    edit(RESTORE, 'withExpiryAt(head, plan.timeMs)', 'head'),
  ),
  bug(
    'extension-forgets-expiry',
    'an extension does not remember the expiry that it replaces',
    edit('core/partition/keys.ts', 'command.keepsExpiry ?', 'false ?'),
  ),
  bug(
    'restore-repeats-tokens',
    'two restores of one backup give the same fencing tokens',
    edit('core/backup/first-start.ts', 'needsLeastToken: true', '...{}'),
  ),
  bug(
    'restore-takes-oldest-token',
    'a lock gets the fencing token of the full backup',
    edit(RESTORE, 'links.at(-1)', 'links.at(0)'),
  ),
  bug(
    'restore-repeats-sequence',
    'a sequence that advanced between two backups gets its earlier value',
    edit('core/backup/sequence-at.ts', 'after.record.currentValue >= before.record.currentValue', 'false'),
  ),
  bug(
    'restore-never-expires',
    'restored keys lose their time to live',
    edit(BUILDER, 'entry.expires.node !== 0', 'false'),
  ),
];

const OF_RANGES: readonly Bug[] = [
  bug(
    'backup-takes-copies',
    'a backup takes the keys that a hashed partition has ceded but not deleted yet',
    edit('core/backup/hashed-keys.ts', '(rangeOfKey(layout, key)?.partition ?? home) === home', 'true'),
  ),
  bug(
    'restore-forgets-ownership',
    'the partitions of a restored key space do not know their ranges',
    edit('core/backup/layout-builder.ts', 'owned.get(group) ?? []', '[]'),
  ),
];

export const BACKUPS: readonly Bug[] = [
  ...OF_HASHED_KEYS.map((mistake) => under('backups', mistake)),
  ...OF_RANGES.map((mistake) => under('range-backups', mistake)),
];
