/** Mistakes in the story of a failure and in its page. Each is listed under the test that finds it. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');
const FILES = 'runtime-node/tools/page/project-files.ts';
const READER = 'runtime-node/tools/page/source-reader.ts';
const TRACE_SOURCE = 'runtime-node/service/modules/trace-source.ts';
const FOLDING = 'sim/story/folding.ts';

export const FAILURE_PAGE: Readonly<Record<string, readonly Bug[]>> = {
  'test/runtime-node/tools/page/source-reader.test.ts': [
    bug(
      'source-through-link',
      'the viewer follows a link out of the project',
      edit(FILES, '!isOwnSource(root, real) || ', ''),
    ),
    bug(
      'source-in-hidden-folder',
      'the viewer reads hidden files, and those above the project',
      edit(FILES, "name.startsWith('.') || ", ''),
    ),
    bug(
      'source-of-any-kind',
      'the viewer reads a file that is no code',
      edit(FILES, 'CODE.test(inside) && ', ''),
    ),
    bug(
      'trace-chooses-project',
      'a trace makes the viewer read another project',
      edit(READER, '!isNamedByUser && !system', 'false && !system'),
    ),
    bug(
      'changed-source-unsaid',
      'the page does not say that a program has changed',
      edit(READER, 'changedMs > writtenMs', 'false'),
    ),
  ],
  'test/runtime-node/service/modules/trace-source.test.ts': [
    bug(
      'trace-runs-any-file',
      'a trace makes a command load a file outside the project',
      edit(TRACE_SOURCE, 'found.find(mayTraceChoose)', 'found[0]'),
    ),
    bug(
      'trace-runs-through-link',
      'a trace makes a command follow a link out of the project',
      edit(TRACE_SOURCE, 'realpathSync.native(file)', 'resolve(file)'),
    ),
  ],
  'test/sim/story/story.test.ts': [
    bug(
      'scripted-losses-unsaid',
      'a story says that the faults end while scripted losses go on',
      edit('sim/story/fault-entries.ts', 'lost > 0', 'lost < 0'),
    ),
  ],
  'test/sim/page/source.test.ts': [
    bug(
      'source-at-dispatcher',
      'the source opens at a line that every step runs',
      edit('sim/page/source.ts', 'a.count - b.count', '0'),
    ),
    bug(
      'check-by-any-text',
      'a text with the name of a built-in check is shown as the check',
      edit(
        'sim/page/evidence.ts',
        'checkNameOf?.(run, property) : property',
        'checkNameOf?.(run, property) ?? property : property',
      ),
    ),
  ],
  'test/sim/page/failure.test.ts': [
    bug(
      'last-step-of-line',
      'a click on a row shows the last step of its line',
      edit('sim/page/clock.ts', 'chosen?.line === n && chosen.atUs === atUs', 'false'),
    ),
  ],
  'test/sim/page/differing-parts.test.ts': [
    bug(
      'abridged-field-hides-difference',
      'the table of nodes shows an abridged list whole',
      edit('sim/page/differing-parts.ts', " && !text.includes('…')", ''),
    ),
  ],
  'test/browser/page.test.ts': [
    bug(
      'exception-has-no-source',
      'the step in which a program throws does not show that line',
      edit('sim/tester/processes/story/selected.ts', '...thrown, ', ''),
    ),
  ],
  'test/sim/tester/processes/selected-request.test.ts': [
    bug(
      'first-request-of-step',
      'the page shows another request than that of the chosen row',
      edit('sim/tester/processes/story/selected.ts', 'chosen.length > 0 ? chosen : all', 'all'),
    ),
    bug(
      'late-change-cut-off',
      'a long value is cut off before its change',
      edit('sim/tester/processes/story/changed-rows.ts', 'oneLine(isLate ?', 'oneLine(false ?'),
    ),
  ],
  'test/sim/story/folding.test.ts': [
    bug(
      'cited-row-folded',
      'a loop hides the row with the value that the failure names',
      edit(FOLDING, ' || cited.has(place)', ''),
    ),
    bug(
      'idle-step-folded-across-states',
      'an idle step is folded into one of another state',
      edit(FOLDING, '(isIdle ? sinceChange.get(line.node) : undefined)', 'sinceChange.get(line.node)'),
    ),
    bug(
      'word-change-folded',
      'a stall hides a change between two other words',
      edit(FOLDING, 'return isWord', 'return false'),
    ),
  ],
};
