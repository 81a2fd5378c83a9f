/** Mistakes that break the model of workflows, or keep runs from going on. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const bug = bugsOf('entities');

/** The generated workflows of `test/tools/workflow-model` find each of these. */
export const RUN_MODEL: readonly Bug[] = [
  bug(
    'run-key-by-place',
    'after a restore, another call gets a used key',
    edit('core/workflows/steps.ts', 'hasRequests(run) ?', 'hasRequests(run) === null ?'),
  ),
  bug(
    'run-key-with-time',
    'after a restore, a call whose input has the time gets another key',
    edit('core/workflows/volatile.ts', "? time : 'time'", '? time : time'),
  ),
  bug(
    'run-child-key-by-time',
    'a child that starts again after a restore has other keys',
    edit('core/workflows/run.ts', '  start(handling, input, origin);', '  start(handling, input);'),
  ),
  bug(
    'run-next-key-by-time',
    'a run that continues again after a restore has other keys',
    edit('core/workflows/advance.ts', 'originOfNextRun(handling.key, run)', 'String(handling.context.now)'),
  ),
  bug(
    'run-named-key-ignored',
    'a workflow guesses the key of an effect that names it',
    edit('core/workflows/steps.ts', 'if (named !== undefined) return', 'if (named === null) return'),
  ),
  bug(
    'run-equal-calls-one-key',
    'a replay does not count the earlier calls',
    edit('core/workflows/replay.ts', 'recorded.request !== undefined', 'recorded.request === null'),
  ),
  bug(
    'run-loser-not-aborted',
    'the loser of a race is only stopped',
    edit('core/workflows/steps.ts', "stoppedBy === 'race' || ", ''),
  ),
  bug(
    'run-lost-child-not-aborted',
    'a child that has lost a race does not abort its calls',
    edit('core/workflows/run.ts', 'message.hasLost === true', 'false'),
  ),
  bug(
    'run-loser-overtaken',
    'a clean-up does not wait for the loser of a race',
    edit('core/workflows/lingering.ts', '=> mayGoOn(branch);', '=> branch !== null;'),
  ),
  bug(
    'run-input-never-late',
    '`readInputs` has no effect',
    edit('core/workflows/advance.ts', "code.readInputs === 'whenBegun'", 'code.readInputs === null'),
  ),
  bug(
    'run-finished-step-throws',
    'a finished step throws when it is used again',
    edit('core/workflows/flow.ts', 'rules > 2 &&', 'rules > 3 &&'),
  ),
  bug(
    'run-second-cancel-refused',
    'a second cancellation is refused',
    edit('core/workflows/control.ts', '  handling.host.warn(\n', '  refuse(handling,\n'),
  ),
  bug(
    'run-stack-compared',
    'a replay compares the frames of a stack',
    edit('core/workflows/step-identity.ts', 'withoutFrames(text);', 'text;'),
  ),
  bug(
    'run-child-not-spared',
    'an error that nothing handles cancels the children',
    edit(
      'core/workflows/steps.ts',
      'if (maySpare(handling, step))',
      'if (maySpare(handling, step) === null)',
    ),
  ),
  bug(
    'run-stopped-call-not-repeated',
    'a stopped call that ends while its run has failed gives its failure to the fixed code',
    edit('core/workflows/run.ts', 'withCause(handling, { value })', '{ value }'),
  ),
  bug(
    'run-failed-child-not-asked',
    'a resumed parent gets the old failure of its child',
    edit('core/workflows/failed-children.ts', 'if (last.length === 0)', 'if (last.length >= 0)'),
  ),
  bug(
    'run-not-undone-silently',
    'the cancellation of a failed run undoes nothing, and does not say so',
    edit('core/workflows/control.ts', "'object') return giveUp(", "'object') return endAtOnce("),
  ),
  bug(
    'run-of-client-cancelled',
    "a parent cancels a client's run",
    edit('core/workflows/run.ts', '=== 1 && isOwned', '=== 1'),
  ),
  bug(
    'run-cycle-not-listed',
    'runs that wait for each other are not listed as stuck',
    edit('core/workflows/run.ts', 'searchCycle(handling, [parent])', 'undefined'),
  ),
  bug(
    'run-wrong-code-not-listed',
    'a run whose code does not fit a signal is not listed as stuck',
    edit('core/workflows/run.ts', '  handling.host.markStuck(storedReason(message));\n', ''),
  ),
].map((mistake) => under('workflows', mistake));

/** These are rare in generated workflows, or need a node. Unit tests find them. */
export const RUN_HOSTING: readonly Bug[] = [
  bug(
    'run-resumed-error-stops-nothing',
    'an error that only the resumed code throws does not stop the other branches',
    edit('core/workflows/control.ts', 'run.hasUnseenEnds = true;', 'void 0;'),
  ),
  bug(
    'run-sent-key-by-time',
    'a run whose start is delivered again after a restore has other keys',
    edit('core/workflows/run.ts', 'origin ?? originOfMessage(host.sentAs)', 'origin'),
  ),
  bug(
    'run-removed-child-started-again',
    'a resumed parent starts a child again that has run and is removed',
    edit('core/workflows/run.ts', 'status === undefined && message.isAskedAgain', 'status === null'),
  ),
  bug(
    'run-signal-waits-for-its-child',
    'a clean-up does not signal the child for which it waits',
    edit('core/workflows/lingering.ts', 'if (children.size === 0)', 'if (children.size >= 0)'),
  ),
  bug(
    'run-held-clean-up-not-listed',
    'a clean-up that waits for a child is not listed as stuck',
    edit('core/workflows/advance.ts', '  watchCleanUp(handling, replay);\n', ''),
  ),
  bug(
    'run-repeated-step-renamed',
    'a step that begins again gets the key that new code names',
    edit('core/workflows/steps.ts', 'step.startedAt === undefined && namesItsKey', 'namesItsKey'),
  ),
  bug(
    'effect-loser-not-aborted',
    'the leader does not abort the attempt of a loser',
    edit('core/actors/entities/courier.ts', 'isStopped && isAwaitedLoser(item)', 'isStopped === null'),
  ),
  bug(
    'entity-timer-not-listed',
    'a timer that fails is not listed as stuck',
    edit('core/entities/handle.ts', '< MAX_TIMER_ERRORS', '< 0'),
  ),
  bug(
    'entity-erasure-unconditional',
    'an erasure deletes a message that has arrived beside it',
    edit('core/partition/dead/erase.ts', 'entry.revision < belowRevision', 'belowRevision >= 0'),
  ),
  bug(
    'entity-message-not-relayed',
    'a message between entities goes only from leader to leader',
    edit('core/actors/gateway/relays.ts', 'isToRelay !== true', 'isToRelay !== null'),
  ),
  bug(
    'run-interruption-blamed',
    'one interruption of a long run counts as an endless loop',
    edit('core/actors/entities/running.ts', 'interruptions < MAX_INTERRUPTIONS', 'interruptions < 0'),
  ),
].map((mistake) => under('entities', mistake));

export const RUN_REPORTS: readonly Bug[] = [
  bug(
    'effect-reports-unlimited',
    'a node gets all results of a wide run at once',
    edit('runtime-node/store/effects/report-lines.ts', '> REPORTS_OF_ENTITY', '> Infinity'),
  ),
  bug(
    'effect-reports-by-key',
    'of the calls that share a named key, only one gets its result',
    edit(
      'runtime-node/store/effects/runner.ts',
      '`${group}-${attempt.id}`',
      'idempotencyKeyOf(group, attempt)',
    ),
  ),
  bug(
    'effect-reports-as-clients',
    "results of effects use up the clients' limit",
    edit('runtime-node/store/node-service.ts', ' - host.effects.reporting()', ''),
  ),
].map((mistake) => under('runtime', mistake));
