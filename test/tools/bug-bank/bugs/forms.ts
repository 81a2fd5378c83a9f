/** Mistakes in how the tools treat a user's checks, names and messages. Each is listed under the test that finds it. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');
const REFUSALS = 'sim/tester/processes/refusals.ts';

export const FORMS: Readonly<Record<string, readonly Bug[]>> = {
  'test/runtime-node/tester/programs/own-fault.test.ts': [
    bug(
      'own-fault-as-cause',
      'a wrapped fault of Wavetank is blamed on the user',
      edit('runtime-node/adapter/support/own-fault.ts', 'chain.add(cause)', 'void cause'),
    ),
  ],
  'test/runtime-node/tester/programs/http-evidence.test.ts': [
    bug(
      'made-up-body-excuses-refusal',
      'a check that rejects a made-up body excuses a run without a success',
      edit(REFUSALS, 'DECIDING_FIELDS.includes(field)', 'true'),
    ),
    bug(
      'state-excuses-refusal',
      'a check that rejects only late successes excuses a run without any',
      edit(REFUSALS, 'newWatcher(copy.watch, copy.env)', 'copy.used'),
    ),
    bug(
      'watcher-gets-made-up-success',
      "the user's own watcher gets made-up successes",
      edit(REFUSALS, '[copy.used,', '[used,'),
    ),
    bug(
      'stand-in-excuses-refusal',
      'a copy that lacks a function excuses a run without a success',
      edit(REFUSALS, ' && isExact()', ''),
    ),
  ],
  'test/sim/store/entities/shared-keys.test.ts': [
    bug(
      'shared-key-passes',
      'calls with different inputs may share a key',
      edit('sim/system/shared-keys.ts', ' && first.text === call.text', ''),
    ),
    bug(
      'accepted-key-ends-run',
      'an accepted key ends each run that has it',
      edit('sim/system/shared-keys.ts', 'accepted !== undefined', "accepted === ''"),
    ),
  ],
  'test/sim/store/entities/remarks.test.ts': [
    bug(
      'workflow-warning-passes',
      'a step that does nothing, or has an outdated input, changes no verdict',
      edit('sim/store/entities/rules.ts', 'laws.findings()', '[]'),
    ),
  ],
  'test/sim/store/entities/cancellations.test.ts': [
    bug(
      'found-clean-up-untested',
      'a workflow is not cancelled although its clean-up was found',
      edit('sim/store/entities/cancellations.ts', 'type.isChosen = true', 'type.isChosen = false'),
    ),
    bug(
      'unawaited-clean-up-missed',
      'a clean-up that lacks its `yield*` is never tested',
      edit('sim/store/entities/clean-up.ts', 'steps.length > before', 'before < 0'),
    ),
    bug(
      'clean-up-around-branches-missed',
      'a called generator with a clean-up around its branches is never cancelled',
      edit('sim/store/entities/clean-up.ts', 'takesStepOnReturn(group.owner)', 'false'),
    ),
  ],
  'test/runtime-node/tester/programs/vocabulary.test.ts': [
    bug(
      'check-not-called-again',
      'a check of programs keeps its first result',
      edit('sim/tester/processes/due-checks.ts', 'this.#changed(list);', ''),
    ),
    bug(
      'empty-list-counts-as-checked',
      'a check of programs that had no input counts as checked',
      edit('sim/tester/processes/due-checks.ts', '[...check.copies.keys()].some(isFilled) && ', ''),
    ),
    bug(
      'end-of-entities-unchecked',
      '`atEnd` of entities is never called',
      edit('sim/store/entities/rules.ts', ', ...atEnd]);', ']);'),
    ),
  ],
  'test/core/machine/actors.test.ts': [
    bug(
      'message-changed-in-place',
      'a receiver changes the state of the sender through a message',
      edit('core/machine/actor-machine.ts', 'copyOf(message)', 'message'),
    ),
    bug(
      'bare-state-unexplained',
      'a state that is no object gets the error of a library',
      edit(
        'core/machine/actor-machine.ts',
        "typeof state === 'object' && state !== null) return openDraft",
        'true) return openDraft',
      ),
    ),
  ],
  'test/runtime-node/service/check/mistakes.test.ts': [
    bug(
      'uncalled-check-passes',
      'a run is valid although a check is never called',
      edit(
        'sim/system/findings/conclude.ts',
        'sortFindings([...uncalled, ...findings], accept)',
        'sortFindings(findings, accept)',
      ),
    ),
    bug(
      'uncalled-check-explored',
      'an exploration holds although a check is never called',
      edit('sim/explore/system-model.ts', '...uncalled.map(', '...uncalled.slice(0, 0).map('),
    ),
    bug(
      'added-checks-never-called',
      'checks that a file adds to its finished system are dropped in silence',
      edit(
        'runtime-node/service/sweep/tested-system.ts',
        'uncalled: checksAddedTo(system)',
        'uncalled: checksAddedTo(system).slice(1)',
      ),
    ),
    bug(
      'accepted-hides-next',
      'an accepted failure hides another of the same moment',
      edit('sim/system/accept.ts', 'failureOf(item)) === undefined', 'failureOf(item)) === null'),
    ),
    bug(
      'liveness-covers-all',
      'an entry `liveness` hides every `eventually`',
      edit('sim/system/accept.ts', 'namesOf(failure).find(', '[...namesOf(failure), LIVENESS].find('),
    ),
    bug(
      'checks-not-inspected',
      'the checks of a replicated service get no warning about a misspelt field',
      edit('sim/replicated/hooks.ts', '{ accept, inspector, reach', '{ accept, reach'),
    ),
    bug(
      'checks-share-facts',
      'a check of programs changes what the others see',
      edit('sim/tester/processes/due-checks.ts', 'thawedCopy(item)', 'item'),
    ),
  ],
  'test/runtime-node/service/sweep/failure-names.test.ts': [
    bug(
      'failure-file-replaced',
      'a later failure replaces the files of another',
      edit('runtime-node/service/sweep/failure-names.ts', 'number >= MAX_NAMES', 'true'),
    ),
  ],
  'test/sim/scenario/migrations/released-scenarios.test.ts': [
    bug(
      'old-settings-kept',
      'the settings of a scenario of an earlier release are not converted',
      edit('sim/scenario/migrations/migrate.ts', 'rules?.migrate?.(common) ?? common', 'common'),
    ),
  ],
  'test/sim/scenario/migrations/faults.test.ts': [
    bug(
      'old-faults-kept',
      'the faults of release 0.3.0 are not converted',
      edit('sim/scenario/migrations/migrate.ts', 'withCurrentFaults(withoutFields(', '(withoutFields('),
    ),
  ],
  'test/sim/store/one-clock.test.ts': [
    bug(
      'checker-time-in-us',
      "a report has the checker's time in microseconds",
      edit('sim/story/detail.ts', 'tell({ time, label })', 'tell({ time: String, label })'),
    ),
  ],
  'test/sim/system/forms.test.ts': [
    bug(
      'store-told-by-entities',
      'a failure of the store is told by the steps of unrelated entities',
      edit('sim/story/watch.ts', 'isNarrated ? seen.narration : undefined', 'seen.narration'),
    ),
    bug(
      'tool-asks-for-form',
      'a report branches on the name of a form',
      edit(
        'sim/story/report.ts',
        'form.storyOf?.(run, failure)',
        "form.name === 'hosts' ? form.storyOf?.(run, failure) : undefined",
      ),
    ),
    bug(
      'entities-offer-keys',
      "the page offers keys for entities that have the store's name",
      edit('sim/store/entities/system.ts', 'toolHooks: {},', ''),
    ),
  ],
  'test/runtime-node/tester/programs/wording.test.ts': [
    bug(
      'host-name-makes-heartbeats',
      'the messages to a host with the name `ping` are folded as heartbeats',
      edit('sim/tester/processes/message-actions.ts', 'shapeOfHost(node)', 'peer'),
    ),
    bug(
      'message-of-user-cut',
      "a report shortens the user's message",
      edit('sim/system/message-lines.ts', 'if (isOfUser) return', 'if (false) return'),
    ),
  ],
};
