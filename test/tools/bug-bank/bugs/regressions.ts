/** Mistakes that our code once had. Each reverts a fix. `../guards.ts` names the scenarios that catch them. */

import { bugsOf, edit, type Bug } from './bug.js';

export const REGRESSIONS: readonly Bug[] = [
  bugsOf('replication')(
    'compacted-window-not-restarted',
    'replication does not start again when appends are lost and their entries are compacted',
    edit(
      'core/raft/heartbeat.ts',
      'if (previousTerm === undefined) return false;',
      'if (previousTerm === undefined) return true;',
    ),
  ),
  bugsOf('liveness')(
    'backlog-outgrows-window',
    'a leader proposes writes that will be too old when they are applied, and their retries keep its log behind',
    edit('core/actors/consensus/proposals.ts', 'if (outgrowsWindow(turn, opened, basis))', 'if (false)'),
  ),
  bugsOf('node')(
    'refused-write-runs-late',
    'a late copy of a write that was refused for want of room takes effect',
    edit('core/actors/consensus/execute.ts', 'refusalOfCopy(turn, own, execution) ?? forRoom', 'forRoom'),
  ),
  bugsOf('liveness')(
    'retries-proposed-again',
    'every retry of a write that waits for its entry is proposed again',
    edit(
      'core/actors/consensus/proposals.ts',
      'return inFlight !== undefined && joinWaiters(opened, inFlight, operation, replyTo);',
      'return false;',
    ),
  ),
  bugsOf('reads')(
    'read-index-not-asked-again',
    'a follower never repeats a lost request for the read index',
    edit('core/raft/follower-reads.ts', '  ask(turn, batch);\n}\n\nfunction ask<', '}\n\nfunction ask<'),
  ),
  bugsOf('reads')(
    'stale-read-repeated-at-once',
    'a stale read that the node has put off is repeated in the same turn',
    edit(
      'core/actors/gateway/gateway.ts',
      'keep(turn, own, request, { sentTo: NO_NODE, redirects: 0, wasSent, isRepeated });',
      'attemptAnew(turn, own, { ...request, sentTo: NO_NODE, wasSent, isRepeated }, 0);',
    ),
  ),
  bugsOf('quiescence')(
    'sweep-without-waking',
    'a leader proposes expiries in a quiescent group before it checks that it still leads',
    edit('core/actors/sweep.ts', '    if (raft.rest.asleep) {', '    if (false) {'),
  ),
  bugsOf('quiescence')(
    'quiescent-after-snapshot',
    'a follower stays quiescent when it installs a snapshot',
    edit('core/raft/snapshot.ts', '  raft.rest = AWAKE;\n', ''),
  ),
  bugsOf('durability')(
    'overwritten-entries-left-on-disk',
    'old entries stay on the disk when one turn overwrites them and compacts the new ones',
    edit(
      'core/raft/durability.ts',
      'turn.logReplaced || (turn.changedFrom > 0 && turn.changedFrom <= log.baseIndex)',
      'turn.logReplaced',
    ),
  ),
  bugsOf('membership')(
    'settled-for-old-roster',
    'a group that is settled for an older roster counts as settled for the current one',
    edit(
      'core/actors/membership/maintenance.ts',
      '  if (!hasSameMembers(asked, roster)) return inMs(options.heartbeatIntervalMs);\n',
      '',
    ),
  ),
  bugsOf('transactions')(
    'transaction-id-without-run',
    'transactions of two runs of a node have the same id when their timestamps are equal',
    edit('core/operations/transaction-command.ts', '${counter}.${incarnation}`', '${counter}.`'),
    edit('core/actors/coordinator/starting.ts', 'now.wall, tag);', 'now.wall, 0 * tag);'),
  ),
  bugsOf('paging')(
    'pages-of-earlier-run-kept',
    'an installed snapshot leaves the pages that an earlier run wrote before its first checkpoint',
    edit(
      'core/actors/background-writer/background-writer.ts',
      '  if ((state.paged ?? state.blocks) !== undefined) changeValues(own, group, () => undefined);\n',
      '',
    ),
  ),
  bugsOf('ranges')(
    'scan-time-refused',
    "a scan across ranges is refused when one partition's time is far ahead of another leader's clock",
    edit(
      'core/actors/key-values/key-values.ts',
      "  if (operation.type === 'Scan' && operation.isOwnTime === true) return undefined;\n",
      '',
    ),
  ),
  bugsOf('ranges')(
    'scan-not-restarted',
    'a scan across ranges fails when a key is overwritten without history after the scan chose its time',
    edit(
      'core/actors/gateway/divided-requests.ts',
      'answer.code === KeyValueCode.errored && operation.isOwnTime === true',
      'false',
    ),
  ),
  bugsOf('ranges')(
    'map-announced-again',
    'a new partition map is announced again whenever the meta partition settles in the same turn',
    edit(
      'core/actors/consensus/settle.ts',
      '(opened.announcedMap ?? mapVersion(before.partition))',
      'mapVersion(before.partition)',
    ),
  ),
  bugsOf('placement')(
    'heartbeat-of-absent-group',
    'a node handles the heartbeat of a group that it has purged or not yet created',
    edit(
      'core/actors/consensus/heartbeats.ts',
      '    if (radixGet(own.groups, group) === undefined) continue;\n    unbundle(',
      '    unbundle(',
    ),
  ),
  bugsOf('placement')(
    'needed-replica-not-drained',
    'a node is removed without a drain although the other replicas of its partition are no majority',
    edit(
      'core/actors/membership/draining.ts',
      '(voters.length > 0 && 2 * voters.filter((node) => members.includes(node)).length >= voters.length)',
      'false',
    ),
  ),
  bugsOf('membership')(
    'draining-not-repeated',
    'a node that has handed over and runs on stops announcing it, so its groups move back and forth for ever',
    edit(
      'core/actors/membership/maintenance.ts',
      'so repeat it.\n  maintainAt(',
      'so repeat it.\n  if (own.state.isDiskStalled === true) maintainAt(',
    ),
  ),
];
