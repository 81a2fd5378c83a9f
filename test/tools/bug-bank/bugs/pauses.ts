/** Mistakes of a node that stood still. */

import { bugsOf, edit, type Bug } from './bug.js';

const ELECTION = 'core/raft/election.ts';
const PAUSE = 'core/raft/pause.ts';

const bug = bugsOf('elections');

export const PAUSES: readonly Bug[] = [
  bug(
    'paused-leader-steps-down',
    'a leader counts its own pause against its followers',
    edit(ELECTION, 'lostAt(dueAt, context.pause)', 'dueAt'),
  ),
  bug(
    'paused-follower-campaigns',
    'a follower counts its own pause against its leader',
    edit(ELECTION, ' || waitsAfterPause(turn)', ''),
  ),
  bug(
    'slow-node-waits-for-ever',
    'each late timer extends a timeout again',
    edit(PAUSE, 'pause !== undefined && dueAt >= pause.from', 'pause !== undefined'),
  ),
];
