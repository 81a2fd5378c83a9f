/** Mistakes in creating, moving and purging replicas. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const bug = bugsOf('placement');

const HOSTING = 'core/actors/hosting/hosting.ts';
const REPLICAS = 'core/node/replicas.ts';

export const PLACEMENT: readonly Bug[] = [
  bug(
    'purged-by-the-map-alone',
    'a node purges a replica before its group has removed it',
    edit(HOSTING, "send(turn, { to: 'routing', type: 'RouteNeeded', group });", 'purge(turn, own, group);'),
  ),
  bug(
    'purged-term-forgotten',
    'a replica that is created again has forgotten its term and its vote',
    edit(
      REPLICAS,
      'term: purge?.term ?? term(0), vote: purge?.vote ?? NO_NODE',
      'term: term(0), vote: NO_NODE',
    ),
  ),
  bug(
    'purged-log-campaigns',
    'a replica that is created again asks for votes before it has caught up with its purged log',
    edit(
      'core/raft/election.ts',
      '!mayCampaign(turn.raft) || turn.context.purged !== undefined',
      '!mayCampaign(turn.raft)',
    ),
  ),
  bug(
    'new-replica-founds',
    'a new replica takes the wanted voters as its first configuration',
    edit(
      HOSTING,
      'founders: isFounding ? founders : [],',
      'founders: isFounding ? founders : record.replicas,',
    ),
  ),
  bug(
    'founders-forgotten',
    'after a restart a new partition takes the founders of the cluster for its own',
    edit(
      'core/node/restore.ts',
      'known?.replica?.founders ?? (id <= options.partitions ? options.voters : EMPTY_LIST)',
      'options.voters',
    ),
  ),
  bug(
    'purged-state-stays',
    'the snapshots and values of a purged replica stay on the disk',
    edit('core/actors/background-writer/journal.ts', '    ...purgeState(group),\n', ''),
  ),
  bug(
    'removed-replica-kept',
    'a node keeps a replica that its group has removed',
    edit(HOSTING, 'if (!isBehind(removal, groupView(turn, group).raft.log)) purge(turn, own, group);', ''),
  ),
].map((mistake) => under('placement', mistake));
