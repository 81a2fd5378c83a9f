/** Mistakes with replicas whose states or blocks differ. The states of a simulated cluster never do, so the sweep has only false alarms. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('recovery');

const COMPARISON = 'core/actors/consensus/comparison.ts';

export const DIFFERENCES: readonly Bug[] = [
  bug(
    'agreeing-replica-outvoted',
    'a replica that has the digest of the majority stops serving',
    edit(COMPARISON, 'majority.digest !== digest ||', 'true ||'),
  ),
  bug(
    'outvoted-leader-stays',
    'a leader that is outvoted leads until its next alarm',
    edit(COMPARISON, "if (role !== 'follower')", 'if (false)'),
  ),
  bug(
    'outvoted-replica-applies',
    'a replica that is outvoted goes on applying its log',
    edit('core/actors/consensus/applying.ts', 'if (isOutvoted(opened)) return;', ''),
  ),
];

export const DIFFERENCES_BY_TEST: Readonly<Record<string, readonly Bug[]>> = {
  'test/core/node/comparison.test.ts': [
    bug(
      'difference-ignored',
      'a replica that differs goes on serving',
      edit(COMPARISON, 'majority.digest !== digest ||', ''),
    ),
    bug(
      'tie-outvotes',
      'one other digest outvotes a replica',
      edit(COMPARISON, 'hasQuorum(raft.config, (voter) => witnesses.includes(voter))', 'true'),
    ),
    bug(
      'copy-votes',
      'a copy of a wrong state votes against the right one',
      edit(COMPARISON, 'marks.filter(({ isCopy }) => !isCopy)', 'marks'),
    ),
    bug(
      'copy-votes-after-restart',
      'a restart forgets that a state is a copy',
      edit('core/actors/background-writer/journal.ts', '...(isCopy && { isCopy }),', ''),
    ),
    bug(
      'copy-never-votes',
      'a copy does not count although all voters have had its digest',
      edit(COMPARISON, 'isCopy && votersOf(config).every(agrees)', 'false'),
    ),
    bug(
      'outvoted-behind-snapshot',
      'a replica stops although no member of the majority has a copy that fits its log',
      edit(COMPARISON, ' || hasLaterSnapshot(turn, opened, index)', ''),
    ),
  ],
  'test/core/node/repair.test.ts': [
    bug(
      'own-blocks-forgotten',
      'a node takes single blocks again when hotRevisions is changed back',
      edit('core/actors/background-writer/repair-source.ts', 'view.partition.hasOwnBlocks !== true', 'true'),
    ),
    bug(
      'own-block-accepted',
      'a node takes a block that a peer has sealed with another hotRevisions',
      edit(
        'core/actors/background-writer/repair.ts',
        "sealOf(index - FIRST_BLOCK, bytes) === 'shared'",
        'true',
      ),
    ),
  ],
};
