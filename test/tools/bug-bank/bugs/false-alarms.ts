/** Mistakes that our checks once had: with them, a correct run fails. They do not count for the bank's results. */

import { bugsOf, edit, type Bug } from './bug.js';

const falseAlarm = bugsOf('false alarm');

export const FALSE_ALARMS: readonly Bug[] = [
  falseAlarm(
    'check-forbids-applying-at-pre-vote',
    'a leader may not propose what has waited for an entry that it applies in the turn of a pre-vote',
    edit('sim/store/check/effect-rules.ts', 'onlyApplies(event, before, state))) return;', 'false)) return;'),
  ),
  falseAlarm(
    'check-expects-move-to-dead-node',
    'without the rebalancer, a move is expected to end although its target stays down',
    edit('sim/store/ranges/placed.ts', ' && !isAwaited', ''),
  ),
  falseAlarm(
    'check-forbids-wait-beside-backlog',
    'no event may wait while committed entries wait for memory',
    edit('sim/store/check/waiting-rules.ts', 'appliesBacklog &&', 'false &&'),
  ),
  falseAlarm(
    'check-expects-trimmed-events',
    'a subscriber is expected to get events that retention has removed',
    edit('sim/store/entities/retention.ts', '(count > 0 || ageMs > 0)', 'false'),
  ),
  falseAlarm(
    'check-expects-deleted-reply',
    'a backup is expected to have a deletion of a kept reply that was removed later',
    edit('sim/store/backups/rules.ts', '(isReplyKey(key) ? wrongReply : wrongKey)', 'wrongKey'),
  ),
  falseAlarm(
    'check-misses-full-heap-on-detour',
    'a leader may not refuse writes for a full heap whose report came on a detour',
    edit('sim/store/check/heap-rules.ts', 'nodeOfMember(sent.to) === node', 'false'),
  ),
  falseAlarm(
    'check-expects-release-of-unheard-lock',
    'a coordinator is expected to release a late lock, although the answer that grants it was lost',
    edit('sim/store/transactions/lock-owners.ts', 'unheard.has(nameOf({ group, transaction }))', 'false'),
  ),
  falseAlarm(
    'check-counts-unrecorded-founder',
    'a cluster counts as founded before the disks of a majority have recorded that',
    edit('sim/store/identities.ts', '(isRecorded || lost.has(folder))', 'true'),
  ),
  falseAlarm(
    'check-forgets-source-of-range',
    'with a tiny retry window, the checks of entities do not know the partition that has ceded a range',
    edit(
      'sim/store/entities/commits.ts',
      'createReference(group, true, cluster)',
      'createReference(group, true)',
    ),
  ),
];
