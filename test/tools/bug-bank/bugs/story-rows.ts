/** Mistakes in the rows of a story, and in the end of a simulated cluster. Each is listed under the test that finds it. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');

export const STORY_ROWS: Readonly<Record<string, readonly Bug[]>> = {
  'test/sim/page/selection.test.ts': [
    bug(
      'row-selects-its-line',
      'a row marks every row of its line',
      edit('sim/page/row-position.ts', 'row.taken === taken', 'row.line === n'),
    ),
    bug(
      'row-outside-requests',
      'a row outside requests selects a request of its step',
      edit('sim/page/row-position.ts', "(row.request ?? '') === request", 'row.request === request'),
    ),
    bug(
      'keys-skip-calls',
      'a step forward skips the calls within a line',
      edit('sim/page/selection.ts', 'each.taken <= taken', 'true'),
    ),
    bug(
      'cited-step-left-out',
      'the last row cites a step that has no row',
      edit('sim/story/story.ts', '(n) => !told.has(n)', '() => false'),
    ),
    bug(
      'thrown-message-lost',
      'the message of the step that throws is called lost',
      edit('sim/story/step-words.ts', 'thrown?.node === to', 'thrown?.node === -to'),
    ),
  ],
  'test/sim/page/checks.test.ts': [
    bug(
      'late-request-unanswered',
      'a run ends before a request after the check',
      edit('sim/page/actions.ts', 'minimumMs <= scenario.minimumMs', 'true'),
    ),
    bug(
      'last-messages-lost',
      'messages under way at the end are called lost',
      edit('sim/page/cluster-picture.ts', 'isOver && mayArrive', '!isOver && mayArrive'),
    ),
    bug(
      'every-write-took-effect',
      'a write that no node has applied is said to have taken effect',
      edit('sim/store/manual.ts', 'RETRY_CODEC) !== undefined', 'RETRY_CODEC) !== null'),
    ),
    bug(
      'double-crash',
      'a second click crashes a node twice',
      edit('sim/page/open-session.ts', 'if (isDone(branches, action))', 'if (false)'),
    ),
    bug(
      'running-node-is-down',
      'a node that has restarted is listed as down',
      edit('sim/page/active-faults.ts', 'last.at > sinceUs', 'false'),
    ),
  ],
  'test/sim/page/failure.test.ts': [
    bug(
      'changed-field-cut-off',
      'a long state hides its changed field',
      edit('sim/page/shown-fields.ts', 'Number(b.isChanged) - Number(a.isChanged)', '0'),
    ),
  ],
  'test/sim/store/entities/story.test.ts': [
    bug(
      'own-key-abridged',
      'a report abridges a key that the user has chosen',
      edit('sim/system/fakes.ts', 'namesItsKey(effect) ? key', 'false ? key'),
    ),
  ],
};
