/** Mistakes about the locks, revisions and sequences of a restored cluster. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const bug = bugsOf('backups');

export const RESTORED_COUNTERS: readonly Bug[] = [
  bug(
    'restore-grants-locks-at-once',
    'a restored cluster grants locks that clients of the old one may still hold',
    edit('core/backup/lock-wait.ts', 'if (waitMs === 0) return state;', 'if (waitMs >= 0) return state;'),
  ),
  bug(
    'restore-repeats-revisions',
    'a restored key continues with the revisions that the old cluster gave after the backup',
    edit('core/backup/restore.ts', 'plan.leastRevision !== undefined &&', 'false &&'),
  ),
  bug(
    'restore-repeats-sequences',
    'a restored sequence continues with the values that the old cluster gave after the backup',
    edit('core/backup/restore.ts', 'skip === 0 ? known : skipValues(known, skip)', 'known'),
  ),
].map((mistake) => under('backups', mistake));
