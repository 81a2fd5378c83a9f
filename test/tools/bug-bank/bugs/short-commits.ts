/** Mistakes in commits whose last prepare carries the decision. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const bug = bugsOf('transactions');

const COMMIT = 'core/transactions/commit-requests.ts';

export const SHORT_COMMITS: readonly Bug[] = [
  bug(
    'short-commit-too-early',
    'a short commit may have a time before the others were prepared',
    edit(COMMIT, 'notBefore: commitAt', 'notBefore: undefined'),
  ),
  bug(
    'short-commit-closed',
    'the record of a short commit is closed before the others have settled',
    edit(
      'core/partition/transactions/two-phase-commit.ts',
      'operation.participants === undefined ? withClosed : withOpen',
      'withClosed',
    ),
  ),
  bug(
    'short-commit-not-validated',
    'a commit is short although it has reads to validate',
    edit(COMMIT, 'toValidate(part).length === 0', 'true'),
  ),
  bug(
    'short-commit-not-settled',
    'the record of a short commit is finished although nobody was asked to settle',
    edit(COMMIT, "!(isLast && decision?.type === 'Commit')", "!(isShort && decision?.type === 'Commit')"),
  ),
  bug(
    'reading-script-blind',
    'a script that reads keys runs as a blind transaction',
    edit('core/script/planner.ts', 'return code.every(', 'return [].every('),
    edit('core/transactions/operate.ts', 'viewOf(turn, key, operation) ?? unread', 'unread'),
  ),
].map((mistake) => under('short-commits', mistake));
