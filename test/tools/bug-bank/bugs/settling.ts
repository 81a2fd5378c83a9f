/** Mistakes that let a client see when a commit is settled. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const bug = bugsOf('transactions');

const KEY_VALUES = 'core/actors/key-values/key-values.ts';
const LEASES = 'core/actors/prepared-leases.ts';

export const SETTLING: readonly Bug[] = [
  bug(
    'listing-passes-intents',
    'the first page of a listing waits only for the intents on its own keys',
    edit(KEY_VALUES, ' ?? intentOfLaterPage(contents, operation, arrivedAt)', ''),
  ),
  bug(
    'follower-listing-passes-intents',
    'a follower answers the first page of a listing although a later page has an intent',
    edit(
      'core/actors/consensus/execute.ts',
      ' ?? intentOfLaterPage(partition, operation, partition.applied)',
      '',
    ),
  ),
  bug(
    'lease-from-settling',
    'the time to live that a transaction gives counts from its settling',
    edit(LEASES, 'givesLeases(work.writes)', 'false'),
  ),
  bug(
    'lease-start-forgotten',
    'a leader reports a time to live from the prepare, but counts it from the settling',
    edit(LEASES, 'start ?? turn.now.monotonic', 'turn.now.monotonic'),
  ),
].map((mistake) => under('one-round', mistake));

/** Sweeps seldom or never reach these. */
export const SETTLING_BY_TEST: Readonly<Record<string, readonly Bug[]>> = {
  'test/core/node/late-settling.test.ts': [
    bug(
      'listing-waits-for-later-intents',
      'transactions that are prepared after a listing arrived keep it waiting',
      edit(KEY_VALUES, '{ ...execution, arrivedAt }', 'execution'),
    ),
    bug(
      'expiry-delayed-by-settled-intent',
      'a key that has expired under an intent stays until the next sweep',
      edit(LEASES, ': withoutDelay(leases, key)', ': leases'),
    ),
    bug(
      'prepared-lease-without-ticks',
      'no tick records the time while a transaction with a time to live is prepared',
      edit(
        'core/actors/consensus/ticks.ts',
        'hasPreparedLeases(opened) || opened.partition.clock',
        'opened.partition.clock',
      ),
    ),
    bug(
      'prepared-lease-not-in-snapshot',
      'a snapshot does not say when the times to live of a prepared transaction began',
      edit('core/wire/records/transaction-records.ts', 'leasesFrom: optional(timestamp(7)),', ''),
    ),
    bug(
      'paged-lease-from-later-mark',
      'a paged lease of a transaction counts from the start of a later lease',
      edit('core/leases/paged-leases.ts', 'if (next.atMs <= mark.atMs) return paged;', 'return paged;'),
    ),
  ],
};
