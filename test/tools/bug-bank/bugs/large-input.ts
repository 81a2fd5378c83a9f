/** Mistakes in the shortcuts that keep large input fast. Each is listed under the test that finds it. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');

const SORT = 'sim/check/linearizability/register-sort.ts';
const FILES = 'sim/check/history-files';

export const LARGE_INPUT: Readonly<Record<string, readonly Bug[]>> = {
  'test/sim/check/linearizability/register-sort.test.ts': [
    bug(
      'sort-orders-equal-times',
      'an answer precedes an invocation of the same time',
      edit(
        SORT,
        'cluster.firstAnswer < latest.lastInvocation',
        'cluster.firstAnswer <= latest.lastInvocation',
      ),
    ),
    bug(
      'sort-ignores-ties',
      'clusters with the same start keep the order of the history',
      edit(SORT, ' || a.lastInvocation - b.lastInvocation', ''),
    ),
    bug(
      'sort-allows-early-read',
      'a read may end before its write begins',
      edit(SORT, 'answerOf(read) < write.invokedAt', 'answerOf(read) < -Infinity'),
    ),
    bug(
      'sort-takes-repeated-values',
      'a read is matched with the last write of its value',
      edit(SORT, "byValue.has(cluster.value) ? 'several' : cluster", 'cluster'),
    ),
    bug(
      'sort-forgets-initial-value',
      'a register always begins empty',
      edit('sim/check/linearizability/register-model.ts', 'this.initial.value', 'null'),
    ),
    bug(
      'sort-judges-other-steps',
      'a changed copy of the model is judged as a register',
      edit('sim/check/linearizability/register-model.ts', 'this.step !== step', 'false'),
    ),
    bug(
      'decided-order-is-trusted',
      'a wrong order of the model passes',
      edit(
        'sim/check/linearizability/check.ts',
        'if (order !== undefined) assertLegal',
        'if (order === null) assertLegal',
      ),
    ),
  ],
  'test/sim/check/linearizability/text-model.test.ts': [
    bug(
      'seen-append-is-needless',
      'an unanswered append is left out although a get has seen it',
      edit('sim/check/linearizability/text-model.ts', '!seen.has(input.text)', '!answers.has(input.text)'),
    ),
  ],
  'test/sim/check/history-files/read.test.ts': [
    bug(
      'line-of-each-operation',
      'reading takes quadratic time',
      edit(`${FILES}/events.ts`, 'open.delete(process);', 'open.delete(process); placeOf(text, event.at);'),
    ),
    bug(
      'deferred-list-ends-in-text',
      'a bracket in a string ends a list',
      edit(`${FILES}/deferred.ts`, 'isQuoted = !isQuoted', 'isQuoted = false'),
    ),
    bug(
      'entries-after-list-dropped',
      'the entries after a list are not read',
      edit(`${FILES}/json.ts`, "if (skipBlanks(cursor) === '') return;", 'if (cursor.at > 0) return;'),
    ),
  ],
};
