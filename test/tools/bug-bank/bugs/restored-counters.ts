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
    'restore-waits-for-held-leases-only',
    'a restored cluster waits only for the leases that were held during the backup',
    edit('core/backup/lock-wait.ts', 'Math.max(longestMs, heldMs)', 'heldMs'),
  ),
  bug(
    'waiter-woken-for-ever',
    'during the wait of a restored cluster, the end of an inherited lease wakes a waiter again and again in one turn',
    edit('core/actors/locks/lines.ts', 'if (endsAt <= turn.now.monotonic) return table;', ''),
  ),
  bug(
    'restore-repeats-revisions',
    'a restored key continues with the revisions that the old cluster gave after the backup',
    edit('core/backup/partition-builder.ts', 'awaitingFloors(state, start)', 'state'),
  ),
  bug(
    'restore-repeats-sequences',
    'a restored sequence continues with the values that the old cluster gave after the backup',
    edit('core/backup/restore.ts', 'skipValues(known, plan.skip ?? 0)', 'known'),
  ),
  bug(
    'restore-forgets-released-leases',
    'a partition does not record its longest lease, so a restore does not wait for it',
    edit('core/actors/consensus/parameters.ts', '...(isLonger && { longestLeaseMs }),', ''),
  ),
  bug(
    'restore-grants-ephemeral-locks',
    'a restored cluster grants ephemeral locks during its wait',
    edit('core/actors/ephemeral.ts', 'isAcquisition && wait !== undefined', "isAcquisition && wait === ''"),
  ),
  bug(
    'restored-terms-outrun-the-time',
    'each leader of a restored cluster adds 2^32 to the ephemeral tokens, so a second restore begins below them',
    edit('core/actors/ephemeral-tokens.ts', 'term * TOKENS_PER_RESERVATION', 'term * TOKENS_PER_TERM'),
  ),
  bug(
    'second-restore-repeats-sequences',
    'a sequence does not skip for its age, so two restores of one backup give the same values',
    edit('core/backup/restore-plan.ts', 'choices.skip === undefined', 'false'),
  ),
  bug(
    'narrow-sequence-restored-blindly',
    'a sequence with few values gets the default skip, which exhausts it',
    edit('core/partition/sequence-skip.ts', 'if (room === 0 || ', 'if (room >= 0 || '),
  ),
  bug(
    'restore-token-used-twice',
    'a second restore with one token gives a folder that passes for a member of the first',
    edit('core/backup/restore-plan.ts', 'noted?.nodes?.includes(node) === true', 'node < 0'),
  ),
  bug(
    'script-guesses-before-start',
    'a script guesses on a restored replica that has no first revision yet, and tells a revision that is too low',
    edit(
      'core/actors/scripts/guessing.ts',
      'if (partition.parameters?.awaitsStart === true) return undefined;',
      '',
    ),
  ),
  bug(
    'log-replayed-with-own-window',
    'a node applies its log with its own retryWindow, and not with that of the log',
    edit(
      'core/partition/parameters.ts',
      'parameters?.retryWindow ?? setting',
      'parameters ? setting : setting',
    ),
  ),
  bug(
    'grown-window-trusted',
    'after retryWindow has grown, a late copy of a command whose record is gone is applied again',
    edit('core/partition/retry-table.ts', 'return isExact ? table :', 'return isExact || true ? table :'),
  ),
].map((mistake) => under('backups', mistake));
