/** Mistakes in the runs of workflows, the queues of effects and the rows of entities. Unit tests find each of them. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const bug = bugsOf('entities');

export const WORKFLOWS: readonly Bug[] = [
  bug(
    'run-failure-repeats-message',
    'an error of a workflow fails its message, and not its run',
    edit(
      'core/workflows/advance.ts',
      '    if (throws) throw error;\n    return fail',
      '    if (handling !== null) throw error;\n    return fail',
    ),
  ),
  bug(
    'run-failed-loses-results',
    'a failed run drops the results of its open calls',
    edit('core/workflows/run.ts', "if (status !== 'failed') return;", 'if (status !== null) return;'),
  ),
  bug(
    'run-late-signal-kept',
    'a signal for a run that is gone waits for the next one',
    edit(
      'core/workflows/run.ts',
      'code.keepMs !== undefined)\n    return refuse',
      'code.keepMs === null)\n    return refuse',
    ),
  ),
  bug(
    'run-cancel-by-return',
    'a cancellation returns from the generator, so an outer one goes on after an inner `finally`',
    edit(
      'core/workflows/branches.ts',
      "branch.code.throw(new Cancelled('the step is cancelled'))",
      'branch.code.return(undefined)',
    ),
  ),
  bug(
    'run-cancel-overtakes-call',
    '`finally` blocks begin while a call is under way',
    edit(
      'core/workflows/branches.ts',
      "cause !== 'race' && waitsFor.isBegun",
      "cause === 'error' && waitsFor.isBegun",
    ),
  ),
  bug(
    'run-uncancellable-cancelled',
    'a cancellation reaches into `uncancellable`',
    edit('core/workflows/branches.ts', "    if (waitsFor.kind === 'uncancellable') return;\n", ''),
  ),
  bug(
    'run-replay-in-code-order',
    'a replay ignores the order in which steps have ended',
    edit('core/workflows/replay.ts', '  ends.sort(', '  ends.toSorted('),
  ),
  bug(
    'run-replayed-every-step',
    'a long run is replayed for each message',
    edit('core/workflows/advance.ts', '  host.remember(isUsedUp ? undefined : replay);\n', ''),
  ),
  bug(
    'run-replayed-at-once',
    'a new leader replays a long run under one time limit',
    edit(
      'core/actors/entities/running.ts',
      'if (replayed >= journal.length) return',
      'if (replayed >= 0) return',
    ),
  ),
  bug(
    'run-key-without-serial',
    'two runs of an id that begin in one millisecond share their keys',
    edit('core/workflows/run-state.ts', '`${startedAt}.${serial}`', '`${startedAt}.${serial * 0}`'),
  ),
  bug(
    'run-key-of-leader',
    'the key of an effect depends on the leader',
    edit('core/workflows/steps.ts', 'if (!isEffect(wanted.to)) {', 'if (wanted.to !== null) {'),
  ),
  bug(
    'run-child-of-earlier-run',
    'the end of a child counts for a later run of its parent',
    edit('core/workflows/run.ts', 'message.run !== nameOfRun(run)', 'message.run === null'),
  ),
  bug(
    'effect-result-not-kept',
    'an effect runs again when the handler of its result fails',
    edit('core/entities/handle.ts', '  if (outbox) return {', '  if (outbox === null) return {'),
  ),
  bug(
    'effect-kept-result-attempted',
    'a new leader attempts an effect whose result is kept',
    edit(
      'core/actors/entities/dispatch.ts',
      'const isKept = item.result !== undefined;',
      "const isKept = item.result !== undefined && item.kind !== 'effect';",
    ),
  ),
  bug(
    'effect-queue-in-order',
    'an entity with many calls keeps others waiting',
    edit('core/actors/entities/dispatch.ts', 'mapGet(rounds, name));', 'mapGet(rounds, `${name} `));'),
  ),
  bug(
    'effect-queue-without-deadline',
    'a deadline does not end a call in the queue',
    edit('core/actors/entities/dispatch.ts', 'item.deadline === undefined', 'item.deadline !== null'),
  ),
  bug(
    'effect-queue-of-old-leader',
    'calls stay in the queues when the leadership ends',
    edit('core/actors/entities/courier.ts', '      leavePhase(own, group, progress);\n', ''),
  ),
  bug(
    'entity-results-fill-outbox',
    'results that wait for callers make an entity refuse clients',
    edit('core/entities/record.ts', 'return call === undefined;', 'return call !== null;'),
  ),
  bug(
    'entity-row-not-emptied',
    'an item stays in its row when it leaves the outbox',
    edit('core/wire/records/entity-rows.ts', '      write(slot, undefined);\n', ''),
  ),
  bug(
    'entity-rows-read-again',
    'each refused write makes the leader read all rows again',
    edit('core/actors/entities/loading.ts', 'committed?.revision === revision', 'committed?.revision === -2'),
  ),
  bug(
    'entity-rows-not-deleted',
    'a destroyed entity deletes only its last rows',
    edit(
      'core/actors/entities/results.ts',
      'if (hasRows && record.state === null',
      'if (hasRows === null && record.state === null',
    ),
  ),
  bug(
    'entity-rows-not-erased',
    'an erasure leaves the rows',
    edit('core/partition/entity-rows.ts', 'rows.length === 0 ? undefined : rows', 'undefined'),
  ),
  bug(
    'entity-reply-not-read',
    'an idempotency key lasts only as long as the retry table',
    edit('core/actors/entities/kept-replies.ts', "keepsReply === 'unchecked' &&", 'keepsReply === null &&'),
  ),
  bug(
    'entity-reply-on-disk-missed',
    'a kept reply in a page on the disk counts as absent',
    edit(
      'core/partition/paging/key-presence.ts',
      '(mayHave = first < prefix || first.startsWith(prefix))',
      '(mayHave = first === prefix)',
    ),
  ),
  bug(
    'entity-reply-never-removed',
    'a new leader does not remove expired replies',
    edit(
      'core/actors/key-values/key-values.ts',
      'if (term !== undefined) planFirstPass',
      'if (group === null) planFirstPass',
    ),
  ),
  bug(
    'entity-admitted-work-refused',
    'a full node refuses the writes of work that it has admitted',
    edit('core/actors/consensus/execute.ts', 'replyTo.isAdmitted === true', 'replyTo.isAdmitted === null'),
  ),
  bug(
    'entity-new-work-admitted',
    'a full node takes the new work of clients',
    edit(
      'core/actors/entities/admission.ts',
      "timer === undefined) return 'new';",
      "timer === null) return 'new';",
    ),
  ),
  bug(
    'entity-reserve-not-counted',
    'an endless run goes on writing on a full node',
    edit(
      'core/actors/entities/concluding.ts',
      'if (claim !== undefined) useReserve',
      'if (claim === null) useReserve',
    ),
  ),
  bug(
    'effect-result-lost-when-full',
    'a result that finds no room is refused, so its effect runs again',
    edit(
      'core/actors/entities/running.ts',
      'if (call === undefined)\n    return { record, refused',
      'if (call !== null)\n    return { record, refused',
    ),
  ),
  bug(
    'run-ended-earlier-kept',
    'a later `keepMs` does not remove a run that has ended before',
    edit(
      'core/actors/entities/ended-runs.ts',
      'if (prefix === undefined) return;',
      'if (prefix !== null) return;',
    ),
  ),
  bug(
    'entity-reply-raises-floor',
    'the removal of a reply raises the first revision of new keys',
    edit('core/partition/dead/reclaim.ts', '    if (isReplyKey(key)) continue;\n', ''),
  ),
].map((mistake) => under('entities', mistake));
