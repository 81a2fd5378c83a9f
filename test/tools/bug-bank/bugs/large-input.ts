/** Mistakes in the shortcuts that keep large input fast. Each is listed under the test that finds it. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');

const SORT = 'sim/check/linearizability/register-sort.ts';
const LARGE = 'sim/system/large-records.ts';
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
  'test/core/data/list-changes.test.ts': [
    bug(
      'changes-of-another-list',
      'a list gets the changes since another predecessor',
      edit('core/data/list-changes.ts', 'known?.before === before', 'known !== undefined'),
    ),
    bug(
      'list-copy-taken-twice',
      'a second successor of a list is compared with the first one',
      edit('core/data/list-changes.ts', 'compared.delete(before);', ''),
    ),
  ],
  'test/core/data/field-changes.test.ts': [
    bug(
      'changes-of-another-object',
      'an object gets the changes since another predecessor',
      edit('core/data/field-changes.ts', 'known?.before === before', 'known !== undefined'),
    ),
    bug(
      'object-listed-again',
      'a large object is listed again in its next step',
      edit('core/data/field-changes.ts', 'compared.get(before) ?? list(before)', 'list(before)'),
    ),
    bug(
      'moved-field-is-the-same',
      'an object whose fields have another order is not written',
      edit('core/data/field-changes.ts', 'hasSameNames &&= isInPlace;', ''),
    ),
  ],
  'test/sim/system/large-records.test.ts': [
    bug(
      'large-record-checked-whole',
      'each write looks into all entries of a large record',
      edit(LARGE, 'this.#isData(value, before, 0)', 'this.#isData(value, undefined, 0)'),
    ),
    bug(
      'large-record-never-copied',
      'a start gets the very objects that were stored',
      edit(LARGE, 'this.#latest.size === 0', 'this.#latest.size >= 0'),
    ),
    bug(
      'large-record-takes-a-map',
      'a large record may have a Map without a codec',
      edit(LARGE, 'if (!this.takesCollections) return false;', ''),
    ),
  ],
  'test/runtime-node/adapter/support/table.test.ts': [
    bug(
      'long-table-overflows',
      'a command that prints 200,000 rows overflows the stack',
      edit('runtime-node/adapter/support/table.ts', '[head, ...rows].map(', 'Array.of(head, ...rows).map('),
    ),
  ],
  'test/core/machine/list-records.test.ts': [
    bug(
      'places-taken-twice',
      'a second write from one state gets the places of the first one',
      edit('core/machine/list-records.ts', 'workingCopies.delete(oldPlaces);', ''),
    ),
    bug(
      'each-entry-is-placed',
      'a step looks at each entry of a durable list',
      edit('core/machine/list-records.ts', 'if (old === at) {', 'if (old < 0) {'),
    ),
    bug(
      'moved-entry-stays',
      'an entry that makes room keeps its old record too',
      edit('core/machine/list-records.ts', 'if (places[i] !== 0) vacated', 'if (i < 0) vacated'),
    ),
  ],
  'test/sim/system/freeze.test.ts': [
    bug(
      'replaced-item-not-frozen',
      'an item that replaces another in a long list can be changed in place',
      edit('sim/system/freeze.ts', 'of changed ?? []', 'of [] as number[]'),
    ),
    bug(
      'unfrozen-state-is-trusted',
      'the parts of a state that was never frozen are skipped',
      edit('sim/system/freeze.ts', ' && Object.isFrozen(before)', ''),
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
