/** Mistakes in how the viewer opens traces, recordings and explorations. Each is listed under the test that finds it. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');

const CAUSES = 'sim/trace/causes.ts';

export const PAGE_FILES: Readonly<Record<string, readonly Bug[]>> = {
  'test/sim/page/open-file.test.ts': [
    bug(
      'cut-trace-opens',
      'a cut trace counts as whole',
      edit('sim/trace/replay.ts', '  requireAllLines(header, lines.length);', ''),
    ),
  ],
  'test/sim/trace/senders.test.ts': [
    bug(
      'arrival-lacks-sender',
      'equal messages have no number',
      edit('sim/world/sending.ts', 'departureOf(send);', 'departureOf({});'),
    ),
    bug(
      'sender-is-guessed',
      'a receipt takes the last equal send',
      edit(CAUSES, ' && before?.receipts.length !== 0', ''),
    ),
    bug(
      'unproved-message-is-lost',
      'a message that may have arrived counts as lost',
      edit(CAUSES, 'send.isUncertain = true', 'send.isUncertain ||= false'),
    ),
  ],
  'test/sim/page/other-runs.test.ts': [
    bug(
      'loosened-check-is-broken',
      'an old failure counts for the current code',
      edit('sim/page/doubt.ts', 'beginsAlike && failure === null', 'false'),
    ),
    bug(
      'unrecorded-node-is-off',
      'a node without a recording counts as down',
      edit('sim/page/not-known.ts', 'line === undefined || (', 'line !== undefined && ('),
    ),
    bug(
      'recording-is-not-checked',
      'a broken invariant of a recording is missed',
      edit('sim/page/replayed-run.ts', 'surround(checkMore)', 'undefined'),
    ),
    bug(
      'export-lacks-folded-rows',
      'a folded row has no source in an export',
      edit('sim/page/export/export-run.ts', "'all rows'", "'shown rows'"),
    ),
    bug(
      'export-names-folders',
      'an export has absolute paths',
      edit('sim/page/export/export-run.ts', 'withoutFolders(value)', 'value'),
    ),
  ],
};
