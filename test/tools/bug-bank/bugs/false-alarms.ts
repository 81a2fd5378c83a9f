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
    'check-expects-asker-of-old-read',
    'a stale read that has timed out before its node took part may not wait for the disk',
    edit('sim/store/check/effect-rules.ts', 'before !== undefined || !isAnswered(state, wait)', 'true'),
  ),
  falseAlarm(
    'check-blames-old-message',
    'entries that were due at a leader are blamed on a message of an older term in the same turn',
    edit('sim/store/check/raft/raft-history.ts', '(hasProposed || (', '(('),
  ),
  falseAlarm(
    'check-asks-leaving-replica',
    'a node whose replica is being moved away is expected to notice that it is cut off from that group',
    edit('sim/store/check/reach-rules.ts', ' || !isServing(after.hosting, view)', ''),
  ),
  falseAlarm(
    'check-forbids-heard-progress',
    'the identity record may not join another write in the turn of a pre-vote',
    edit('sim/store/check/effect-rules.ts', 'isHeard(change) ||', ''),
  ),
  falseAlarm(
    'check-keeps-expired-key',
    'a retry may not take effect again after its idempotency key has expired',
    edit('sim/store/entities/answer-rules.ts', 'hasKey === true &&', 'false &&'),
  ),
  falseAlarm(
    'check-forgets-unregistering',
    'the scan of a key space that is no longer registered may not show a bucket with a longer name',
    edit('sim/store/check/outcome-rules.ts', '!had.includes(false, had.indexOf(true))', 'had.includes(true)'),
  ),
  falseAlarm(
    'check-expects-early-registration',
    'a scan that came before its key space was registered may not show a bucket with a longer name',
    edit('sim/store/check/outcome-rules.ts', 'isBeforeRegistration === true', 'false'),
  ),
  falseAlarm(
    'check-expects-other-bucket',
    'the scan of a range is expected to show a bucket whose name begins with that of its key space',
    edit('sim/store/check/reference/keys.ts', ' && isInSpace(key)', ''),
  ),
  falseAlarm(
    'check-expects-other-bucket-in-page',
    'a page of several ranges is expected to show a bucket whose name begins with that of its key space',
    edit(
      'sim/store/check/reference/range-scans.ts',
      'keySpaceOf(key) === keySpace',
      'key.startsWith(keySpace)',
    ),
  ),
  falseAlarm(
    'check-misses-early-read',
    'the checks do not see a stale read that a node accepted while it checked its identity',
    edit(
      'sim/store/check/node-rules.ts',
      'radixForEach(step.state.requests, ({ token, requestId, operation }) =>',
      'radixForEach(step.state.requests, ({ token, requestId, operation }) => token < 0 &&',
    ),
  ),
  falseAlarm(
    'check-ignores-purged-log',
    'a node is expected to campaign although its log is behind one that it has purged',
    edit(
      'sim/store/check/raft/liveness-rules.ts',
      'if (purged !== undefined && (lastTerm',
      'if (false && (lastTerm',
    ),
  ),
  falseAlarm(
    'check-expects-log-of-purged-candidate',
    'a candidate is expected to have its log on the disk, although it was purged while its vote request waited',
    edit('sim/store/check/effect-rules.ts', "{ ...raft, role: 'follower' }", 'raft'),
  ),
  falseAlarm(
    'check-counts-lost-chunk',
    'for nodes that run as programs, a background Put counts as durable with the log',
    edit('sim/store/processes/node-monitor.ts', 'probe.write, probe.background', 'probe.write'),
  ),
  falseAlarm(
    'check-expects-move-to-dead-node',
    'without the rebalancer, a move is expected to end although its target stays down',
    edit('sim/store/ranges/placed.ts', ' && !isAwaited', ''),
  ),
  falseAlarm(
    'check-counts-outdated-heartbeat',
    'a repeated heartbeat of an older term is expected to renew the promise of a voter',
    edit('sim/store/check/node-rules.ts', 'if (!isOutdated) leases', 'leases'),
  ),
  falseAlarm(
    'check-expects-release-by-removed-node',
    'a node that has left the cluster is expected to release the locks of its transactions',
    edit('sim/store/transactions/lock-owners.ts', ' || isRemoved(state, stamp.node)', ''),
  ),
  falseAlarm(
    'check-expects-expired-value',
    'a hold is expected to protect a value that retention removed before the hold began',
    edit(
      'sim/store/check/histories.ts',
      "  if (mayHaveExpired && reclaims === 'histories') return false;\n",
      '',
    ),
  ),
  falseAlarm(
    'check-forgets-moved-retry',
    'a retry with a basis from before a move is expected to be refused, although its record has moved too',
    edit('sim/store/check/reference/reference.ts', 'isOwn ? basis : Infinity', 'basis'),
  ),
  falseAlarm(
    'check-forbids-chunk-at-pre-vote',
    'a worker may not continue a checkpoint in the turn in which it receives a pre-vote request',
    edit('sim/store/check/effect-rules.ts', ' || backgroundOf(state) > backgroundOf(before)', ''),
  ),
  falseAlarm(
    'check-forbids-expiry-at-pre-vote',
    'a leader may not write an expiry in the turn in which it receives a pre-vote request',
    edit('sim/store/check/effect-rules.ts', 'hasOnlyExpiries(change.value)', 'false'),
  ),
  falseAlarm(
    'check-forbids-tick-at-pre-vote',
    'a leader may not write a due tick in the turn in which it receives a pre-vote request',
    edit(
      'sim/store/check/effect-rules.ts',
      'radixGet(before.groups, event.message.group)?.timing?.lead?.tickAt ?? Infinity',
      'Infinity',
    ),
  ),
  falseAlarm(
    'check-forbids-stalled-copy-at-pre-vote',
    'a node may not give up a stalled copy in the turn in which it receives a pre-vote request',
    edit('sim/store/check/effect-rules.ts', '!state.receiving.includes(one)', 'false'),
  ),
  falseAlarm(
    'check-forbids-version-at-pre-vote',
    'a node may not learn of a finalized upgrade from a pre-vote request',
    edit('sim/store/check/effect-rules.ts', "change.value.type === 'ClusterVersion'", 'false'),
  ),
  falseAlarm(
    'check-forbids-wait-beside-backlog',
    'no event may wait while committed entries wait for memory',
    edit('sim/store/check/waiting-rules.ts', 'appliesBacklog &&', 'false &&'),
  ),
  falseAlarm(
    'check-forgets-pause-of-worker',
    'a leader that has left a stalled thread is expected to step down before its next heartbeat',
    edit('sim/store/check/node-rules.ts', 'run.earlierPauses.get(id)', 'undefined'),
  ),
  falseAlarm(
    'check-misses-request-in-transit',
    'a request that a worker took before its node joined the cluster counts as never made',
    edit(
      'sim/store/check/node-rules.ts',
      'of requestsInTransit(step.state)',
      'of requestsInTransit(step.state).slice(0, 0)',
    ),
  ),
  falseAlarm(
    'check-expects-trimmed-events',
    'a subscriber is expected to get events that retention has removed',
    edit('sim/store/entities/retention.ts', '(count > 0 || ageMs > 0)', 'false'),
  ),
  falseAlarm(
    'check-expects-aged-events',
    'a subscriber is expected to get events that are within the count, but beyond the age',
    edit('sim/store/entities/retention.ts', 'ageMs > 0 ?', 'false ?'),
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
    'check-dates-unapplied-write',
    'a read is expected to end a key by its date, although it was proposed before the write of that key was applied',
    edit('sim/store/check/end-rules.ts', 'overdueMs > 0 && !isConcurrent', 'overdueMs > 0'),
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
