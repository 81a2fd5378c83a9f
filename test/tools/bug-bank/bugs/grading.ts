/** Mistakes in the commands that judge without a sweep: `grade`, `check` and `explore`. Each is listed under the test that finds it. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');

const TABLE = 'runtime-node/tools/exercises/marks-table.ts';
const SUBMISSIONS = 'runtime-node/tools/exercises/submissions.ts';

export const GRADING: Readonly<Record<string, readonly Bug[]>> = {
  'test/runtime-node/tools/exercises/stage.test.ts': [
    bug(
      'fixed-seeds-skipped',
      'the fixed seeds do not run with a later first seed',
      edit('runtime-node/tools/exercises/seeds.ts', 'seed < from || ', ''),
    ),
    bug(
      'unnamed-law-is-graded',
      'a stage may have lasting faults without naming them',
      edit(
        'runtime-node/tools/exercises/define.ts',
        '?.lastingFaults === undefined',
        '?.lastingFaults === false',
      ),
    ),
    bug(
      'undecided-run-is-graded',
      'a run that the checker cannot decide gives the points',
      edit(
        'runtime-node/tools/exercises/stage.ts',
        '...untested.map(kindOf)',
        '...untested.slice(0, 0).map(kindOf)',
      ),
    ),
  ],
  'test/runtime-node/tools/exercises/shipped.long.test.ts': [
    bug(
      'cut-run-is-judged',
      'a run that was ended at its repeats fails the judge',
      edit('sim/sweep/purity-sample.ts', '|| mayBeCut)', '|| (mayBeCut && false))'),
    ),
    bug(
      'final-requests-lose-answers',
      'a correct solution fails liveness, because answers to the final requests are lost',
      edit('runtime-node/examples/exercises/given/scenarios.ts', ", finalRequests: 'reads'", ''),
    ),
  ],
  'test/runtime-node/tools/exercises/installed.long.test.ts': [
    bug(
      'own-exercise-loaded',
      "a solution imports the student's copy of the exercise",
      edit(
        'runtime-node/tools/exercises/import-hooks.ts',
        'withoutEnding(url)) ??',
        "withoutEnding(url) + '?') ??",
      ),
    ),
    bug(
      'missing-package-costs-points',
      'a solution whose package is missing gets 0 points',
      edit('runtime-node/tools/exercises/load-solution.ts', '/MODULE_NOT_FOUND$|', '/'),
    ),
    bug(
      'installed-exercise-is-a-library',
      'the variables of a solution are not found if the exercise lies in a package',
      edit('runtime-node/service/sweep/variables/reachable.ts', 'ownCode.has(url) ||', "ownCode.has('') ||"),
    ),
  ],
  'test/sim/check/history-files/gaps.test.ts': [
    bug(
      'undecided-history-accepted',
      'a history is valid although the search has decided none of its keys',
      edit('sim/check/history-files/judge.ts', "isUndecided ? 'nothing' : accept", 'accept'),
    ),
    bug(
      'cas-gets-no-hint',
      'a history that begins with a cas gets no hint on the initial value',
      edit('sim/check/history-files/judge.ts', " || typeOf(output) === 'swapped'", ''),
    ),
    bug(
      'named-clients-dropped',
      'a process with a name is no client',
      edit(
        'sim/check/history-files/events.ts',
        "process !== NEMESIS && type !== 'info'",
        "Number(process) >= 0 && type !== 'info'",
      ),
    ),
    bug(
      'dropped-input-passes',
      'a history passes although a part of it was not read',
      edit('sim/check/history-files/dropped.ts', 'first === undefined', 'first === undefined || first >= 0'),
    ),
    bug(
      'unknown-member-passes',
      'an operation passes although one of its fields was not read',
      edit(
        'sim/check/history-files/own-json.ts',
        'of unknownInOperation(entry))',
        'of unknownInOperation(entry).slice(0, 0))',
      ),
    ),
    bug(
      'renamed-value-passes',
      'a read passes although its result has another name',
      edit(
        'sim/check/history-files/unknown-fields.ts',
        "(lacks('value') || resembles('value'))",
        "resembles('value')",
      ),
    ),
    bug(
      'untimed-answer-passes',
      'an output is dropped because it has no time',
      edit('sim/check/history-files/own-json.ts', "has('output') &&", "has('') &&"),
    ),
    bug(
      'misspelt-event-passes',
      'a line of a log is ignored because its type is misspelt',
      edit(
        'sim/check/history-files/log-lines.ts',
        'if (isMisspelt(line))',
        'if (isMisspelt(line.slice(0, 0)))',
      ),
    ),
    bug(
      'empty-history-passes',
      'a history passes although it tests nothing',
      edit(
        'sim/check/history-files/judge.ts',
        '...gapsInOperations(recording, types)',
        '...gapsInOperations(recording, types).slice(1)',
      ),
    ),
    bug(
      'missing-times-pass',
      'transactions without times pass as strictly serializable',
      edit(
        'sim/check/history-files/judge.ts',
        'recording.lacksTimes === true',
        'recording.lacksTimes === null',
      ),
    ),
  ],
  'test/sim/explore/left-out.test.ts': [
    bug(
      'skipped-check-holds',
      'an exploration holds although it has left out a check',
      edit('sim/explore/system-checks.ts', 'isCheck: true', 'isCheck: false'),
    ),
    bug(
      'misspelt-field-holds',
      'an exploration holds although a check reads a missing field',
      edit('sim/explore/system-model.ts', 'inspector?.outcome({}) ?? {}', '{}'),
    ),
    bug(
      'accept-not-explored',
      'an exploration reports a failure that the system accepts',
      edit('sim/explore/system-model.ts', 'return name !== undefined;', 'return false;'),
    ),
  ],
  'test/sim/schedule/rules.test.ts': [
    bug(
      'outdated-schedule-passes',
      'a schedule passes although its messages no longer exist',
      edit('sim/system/run.ts', 'findings.length === 0 ? plain', 'findings.length >= 0 ? plain'),
    ),
  ],
  'test/runtime-node/tools/exercises/marks-table.test.ts': [
    bug('name-is-formula', "a student's name can be a formula", edit(TABLE, '/^\\p{L}/u.test(text) && ', '')),
    bug(
      'name-is-date',
      "a student's name can be a date",
      edit(TABLE, '!LIKE_A_VALUE.test(text)', "!LIKE_A_VALUE.test('')"),
    ),
  ],
  'test/runtime-node/tools/exercises/submissions.test.ts': [
    bug(
      'class-as-one-student',
      'the top folder of an archive is graded as one student',
      edit(SUBMISSIONS, 'files).length > 1', 'files).length > 100'),
    ),
    bug(
      'json-left-behind',
      "a student's JSON file does not get into the project",
      edit(SUBMISSIONS, '|json)$/i', ')$/i'),
    ),
    bug(
      'links-followed',
      'a link in a submission is followed',
      edit(SUBMISSIONS, '= lstatSync(path)', '= statSync(path)'),
    ),
  ],
};
