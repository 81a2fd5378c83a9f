/** Mistakes in the checks and reports of a user's machine. No sweep of the store reaches them, so each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');

export const MACHINE_CHECKS: Readonly<Record<string, readonly Bug[]>> = {
  'test/sim/system/log-promises.test.ts': [
    bug(
      'vote-may-change',
      'a changed vote is not reported',
      edit('sim/system/log-promises.ts', 'term > before.term ||', 'term >= before.term ||'),
    ),
    bug(
      'old-vote-counts',
      'a vote of an older term counts for a leader',
      edit('sim/system/log-promises.ts', 'other.term === term && ', ''),
    ),
    bug(
      'unsynced-promise-counts',
      'a write that is not synced counts as on the disk',
      edit('sim/system/log-promises.ts', '? 1 : undefined', '? 9 : undefined'),
    ),
    bug(
      'unheard-sync-ignored',
      'a sync counts only when the node has heard of it',
      edit('sim/system/log-promises.ts', 'Math.max(durableWrite, syncedWrite)', 'durableWrite'),
    ),
  ],
  'test/core/machine/state-values/table.test.ts': [
    bug(
      'date-of-earlier-state-given-out',
      'a handler changes the dates and bytes of the earlier state',
      edit('core/data/draft-view.ts', 'if (!isLeaf(value) || value', 'if (true || value'),
    ),
    bug(
      'changed-member-ignored',
      'a change inside the key of a Map is lost',
      edit('core/data/drafts.ts', 'checkMembers(view);', ''),
    ),
    bug(
      'reply-lacks-changed-date',
      'a reply has a date as it was before the step',
      edit('core/data/draft-proxy.ts', 'storeLoansBelow(this.#view);', ''),
    ),
    bug(
      'reply-changes-afterwards',
      'a change of bytes goes into a reply that was given before it',
      edit('core/data/drafts.ts', '? now : copyOf(now)', '? now : now'),
    ),
    bug(
      'request-changed-in-place',
      'a handler changes the request of its turn',
      edit('core/machine/actor-machine.ts', 'copyOf(event.request)', 'event.request'),
    ),
  ],
  'test/core/machine/protocol-actors.test.ts': [
    bug(
      'unknown-field-deleted',
      'older code deletes a durable field that it does not list',
      edit('core/machine/actor-records.ts', 'if (unknown.length === 0) return;', 'return;'),
    ),
    bug(
      'missing-actor-taken-for-field',
      'the record of a missing actor `a.b` is deleted as a field of `a`',
      edit('core/machine/actor-records.ts', '(field) => key === `${name}.${field}`', '() => true'),
    ),
  ],
  'test/core/entities/handle.test.ts': [
    bug(
      'migrated-state-shares-initial',
      'a handler changes the parts of `initial` that migrate has taken',
      edit('core/entities/handle.ts', 'return copyOf(migrated);', 'return migrated;'),
    ),
    bug(
      'decoded-view-changed',
      'a handler changes the bytes of an earlier record',
      edit('core/entities/encoding.ts', '? value : copyOf(value)', '? value : value'),
    ),
  ],
  'test/sim/system/mistakes.test.ts': [
    bug(
      'undefined-kind-passes',
      'a kind of check that is undefined changes no verdict',
      edit('sim/system/definition-mistakes.ts', 'definition[field] === undefined', 'false'),
    ),
    bug(
      'goal-hides-namesake',
      'two goals of one name change no verdict',
      edit('sim/system/definition-mistakes.ts', "isGoal(check) ? 'goals", "false ? 'goals"),
    ),
  ],
  'test/sim/system/constants.test.ts': [
    bug(
      'field-written-by-identity',
      'a copy of a constant in a durable field is written again',
      edit('core/machine/actor-records.ts', 'isSameSuccessor(was, is)', 'Object.is(was, is)'),
    ),
    bug(
      'actor-written-by-identity',
      'a durable actor is written although its contents are the same',
      edit('core/machine/actor-records.ts', ' && !isSameSuccessor(before, after)', ''),
    ),
    bug(
      'constant-is-impure',
      'a comparison with a constant counts as an impurity',
      edit('sim/system/guard.ts', 'givesOutcome(from) === (from === given)', 'givesOutcome(from)'),
    ),
  ],
  'test/sim/replicated/debugger.test.ts': [
    bug(
      'only-size-changes',
      'the debugger misses a change that keeps the size of a collection',
      edit('sim/replicated/subject.ts', "isSize: typeof value !== 'number'", 'isSize: false'),
    ),
    bug(
      'only-shown-part-changes',
      '`why` misses a change in the part of a value that is not shown',
      edit(
        'sim/trace/debugger/looks.ts',
        'String(hashPart(subject, valueAt(state, steps, unfold)))',
        'show(valueAt(state, steps, unfold), unfold)',
      ),
    ),
    bug(
      'misspelled-path-unchanged',
      '`why` takes a misspelled path for a value that never changes',
      edit(
        'sim/trace/debugger/looks.ts',
        'node, path, tellMissingPath(timeline, { node, path }))',
        'node, path)',
      ),
    ),
    bug(
      'misspelled-path-never-stops',
      'a breakpoint on a misspelled path gets no warning',
      edit('sim/trace/condition/condition.ts', 'reader.paths.push({ node, path: text });', 'void node;'),
    ),
  ],
  'test/runtime-node/tester/programs/determinism.test.ts': [
    bug(
      'part-hashed-as-state',
      'the debugger takes a field of a program for its whole state',
      edit('sim/trace/state-hash.ts', '([part])', '(part)'),
    ),
  ],
  'test/sim/system/progress.test.ts': [
    bug(
      'busy-is-progress',
      'any final answer counts as progress',
      edit('sim/system/progress.ts', '.some((each) => isProgress(workload, each))', '.length'),
    ),
    bug(
      'progress-despite-disturber',
      'progress is demanded while a faulty node runs',
      edit('sim/system/progress.ts', 'areQuiet && ', ''),
    ),
  ],
  'test/runtime-node/service/sweep/module-variables.test.ts': [
    bug(
      'variable-not-reset',
      'steps are repeated without a reset of the variables',
      edit('sim/system/module-variables.ts', 'for (const object of written) object.restore();', ''),
    ),
    bug(
      'configuration-reset',
      'a variable that no step writes is reset too',
      edit('sim/system/module-variables.ts', '=> !others.has(object)', '=> object'),
    ),
    bug(
      'reassignment-ignored',
      'a reassigned variable is not looked at',
      edit('sim/system/module-variables.ts', 'reassigned.length > 0', 'false'),
    ),
    bug(
      'assigned-variable-passes',
      'a variable that cannot be reset changes no verdict',
      edit('sim/system/findings/of-machines.ts', "state changes': 'untested'", "state changes': 'advice'"),
    ),
  ],
  'test/sim/workload/arbitrary-requests.test.ts': [
    bug(
      'draws-without-salt-equal',
      'the draws of one request are equal unless each has a salt',
      edit('sim/system/run-hooks.ts', 'salt = freshSalt++', 'salt = freshSalt'),
    ),
  ],
  'test/sim/page/failure.test.ts': [
    bug(
      'player-has-own-clock',
      "the player shows the simulator's time beside the story's",
      edit('sim/page/clock.ts', 'timeAt(record, account, at)', 'timeAt(record, undefined, at)'),
    ),
    bug(
      'message-on-its-way-lost',
      'the diagram draws a message as lost before it could arrive',
      edit('sim/page/diagram.ts', '!mayArrive(record, message)', 'true'),
    ),
  ],
  'test/sim/page/hand.test.ts': [
    bug(
      'every-change-marked',
      'earlier changes are marked as the last',
      edit('sim/page/last-changes.ts', 'left.delete(path)', 'left.has(path)'),
    ),
  ],
  'test/runtime-node/tools/exercises/stage.test.ts': [
    bug(
      'hint-of-the-stage',
      "a stage's hint replaces that of the property",
      edit('runtime-node/tools/exercises/define.ts', '...shared.hints,', ''),
    ),
  ],
};
