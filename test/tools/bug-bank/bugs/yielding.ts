/** Mistakes in yielding transactions, and in the detection of lost locks. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const bug = bugsOf('transactions');

const LEADER = 'core/actors/key-values/yielding-locks.ts';
const CHECKS = 'core/transactions/lock-checks.ts';

export const YIELDING: readonly Bug[] = [
  bug(
    'yielding-blocks-writes',
    'a plain write is refused by a yielding lock',
    edit(
      LEADER,
      'return keysToWrite(operation)',
      "return ('key' in operation ? [] : keysToWrite(operation))",
    ),
  ),
  bug(
    'yielding-blocks-locks',
    'a normal transaction waits for a yielding lock',
    edit(LEADER, 'return operation.needs.map(intervalOf);', 'return [];'),
  ),
  bug(
    'yielding-blocks-commits',
    'an optimistic commit is refused by a yielding lock',
    edit(
      LEADER,
      'return keysToWrite(operation)',
      "return ('writes' in operation ? [] : keysToWrite(operation))",
    ),
  ),
  bug(
    'yielding-in-line',
    'a yielding transaction gets a place in the queue, before normal ones',
    edit(LEADER, '{ ...operation, once: true }', 'operation'),
  ),
  bug(
    'normal-lock-taken-over',
    'writers take over locks that do not yield',
    edit(LEADER, 'if (lock.yields === true) found.add(lock);', 'found.add(lock);'),
  ),
  bug(
    'yielding-not-pinned',
    'a yielding transaction commits without checking that it still has its keys',
    edit(CHECKS, 'if (isYielding(turn)) {', 'if (false) {'),
  ),
  bug(
    'lock-term-unchecked',
    'a commit does not name the term in which it got its locks',
    edit(CHECKS, '{ lockTerm: at.lockTerm, ...part }', 'part'),
  ),
].map((mistake) => under('yielding', mistake));
