/** Mistakes in the waiting for locks. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('services');

const LINES = 'core/actors/locks/lines.ts';
const HAND_OVER = 'core/actors/locks/hand-over.ts';

export const WAITERS: readonly Bug[] = [
  bug(
    'waiter-overtakes',
    'a waiter takes a free lock although another one came before it',
    edit(LINES, '(firstInLine(table, operation) ?? place) === place', 'true'),
  ),
  bug(
    'release-calls-no-transaction',
    'a transaction goes on waiting after the release of its lock',
    edit('core/actors/key-values/transaction-locks.ts', 'table = withoutRequests(table, place, now);', ''),
  ),
  bug(
    'wait-overstated',
    'a grant counts the wait of its request twice',
    edit(LINES, '(operation.waitedMs ?? 0) + leastWaitOf(turn, request)', '2 * leastWaitOf(turn, request)'),
  ),
  bug(
    'giving-up-takes-the-lock',
    'a waiter that gives up gets a free lock',
    edit('core/partition/locks.ts', 'operation.givesUp === true', 'false'),
  ),
];

export const WAITERS_BY_TEST: Readonly<Record<string, readonly Bug[]>> = {
  'test/runtime-node/store/client/forgotten-calls.test.ts': [
    bug(
      'waiter-fails-when-forgotten',
      'a waiter for an ephemeral lock fails at a change of leader',
      edit('runtime-node/store/client/locks.ts', 'isIdempotent: waitMs > 0', 'isIdempotent: false'),
    ),
  ],
  'test/runtime-node/store/client/lock-waiters.test.ts': [
    bug(
      'closed-waiter-stays',
      'a waiter whose connection has closed gets the lock',
      edit('runtime-node/store/service/calls/lock-waits.ts', 'if (isAnswered || ', 'if (true || '),
    ),
  ],
  'test/core/node/hot-key.test.ts': [
    bug(
      'session-gives-up-its-turn',
      'all scripts behind one that takes locks contend for them too',
      edit(
        'core/actors/scripts/sessionless.ts',
        'keeps ? run.claimed : withoutClaims(turn, own, run) }',
        'withoutClaims(turn, own, run) }',
      ),
    ),
    bug(
      'follower-scripts-starve',
      'the scripts of a follower lose nearly every conflict until their time is over',
      edit('core/actors/scripts/sessionless.ts', 'const LATE_SHARE = 0.1;', 'const LATE_SHARE = 1;'),
    ),
  ],
  'test/core/node/lock-waiters.test.ts': [
    bug(
      'late-waiter-loses-its-place',
      'a waiter that pauses goes to the end of the line',
      edit('core/actors/lock-table.ts', "(one.presence ?? 'away') === 'away'", 'true'),
    ),
    bug(
      'poller-starves',
      'a client that polls never gets a lock for which others wait',
      edit(LINES, 'isRepeated: known !== undefined', 'isRepeated: false'),
    ),
    bug(
      'single-attempt-holds-the-line',
      'waiters wait for a client that has asked only once',
      edit(LINES, 'isRepeated: known !== undefined', 'isRepeated: true'),
    ),
    bug(
      'hand-over-after-release',
      'the first waiter is proposed only when the release is applied',
      edit(HAND_OVER, 'if (isFreeing) handOver(', 'if (false) handOver('),
    ),
    bug(
      'lease-end-calls-nobody',
      'a waiter gets an expired lock only with the next sweep',
      edit(LINES, 'endsAt > turn.now.monotonic + LINE_MS', 'true'),
    ),
    bug(
      'blocker-stays-stale',
      'a deadlock is found late if a lock has passed to another transaction',
      edit(
        'core/actors/coordinator/deadlocks.ts',
        'next !== way[0] && hasKeptRequest(own, session)',
        'false',
      ),
    ),
    bug(
      'waiters-unbounded',
      'a leader keeps any number of requests',
      edit('core/actors/waiters.ts', 'isFull || ', ''),
    ),
  ],
};
