/** Mistakes in how a node judges its own wall clock and those of others. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const TIME = 'core/clock/cluster-time.ts';

const bug = bugsOf('clock');

export const CLOCKS: readonly Bug[] = [
  bug(
    'own-clock-believed',
    'a node dates by its own wall clock, whatever the others show',
    edit(TIME, '  return wrongSince === undefined ? wall :', '  return wrongSince !== 0.5 ? wall :'),
  ),
  bug(
    'one-clock-short-of-majority',
    'one clock less than a majority is enough to move the time of a node',
    edit(TIME, 'Math.floor(voters.length / 2) + 1;', 'Math.max(1, Math.floor(voters.length / 2));'),
  ),
  under(
    'clocks',
    bug(
      'latest-clock-first',
      'a node that hears the first others takes the latest time that they show',
      edit(TIME, "source === 'own' ? least", "source === 'own' ? most"),
    ),
  ),
  under(
    'clocks',
    bug(
      'votes-without-clocks',
      'a new leader has not heard the clocks of those who voted for it',
      edit(
        'core/node/close.ts',
        'isVote ? clockReading(turn) : undefined',
        'isVote && group < 0 ? clockReading(turn) : undefined',
      ),
    ),
  ),
  under(
    'commit-steps',
    bug(
      'names-go-back-with-the-clock',
      'a node that corrects its time gives the name of a transaction twice',
      edit('core/actors/coordinator/starting.ts', '  own.lastName = stamp;\n', ''),
    ),
  ),
];
