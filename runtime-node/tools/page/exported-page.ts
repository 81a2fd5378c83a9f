/** The page with a run inside. The run is a block of data, which a browser does not execute. */

import { basename } from 'node:path';
import { ExportTooLarge } from '../../../sim/page/export/export-run.js';
import { MAX_EXPORTED_EVENTS } from '../../../sim/page/export/format.js';
import { openSession, type StoreViews } from '../../../sim/page/open-session.js';
import type { GivenFile } from '../../../sim/page/protocol.js';
import type { SourceReader } from '../../../sim/page/source.js';
import { isRecording } from '../../../sim/recording/format.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { readPage } from '../../service/http/page-file.js';
import { decodeText } from '../../adapter/support/decode-text.js';
import { filledInRun } from '../../adapter/support/hiding.js';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { formOf } from '../../../sim/system/form-of.js';
import { runSystem } from '../../../sim/system/run.js';

const ROOT = '<div id="app"></div>';

export interface ExportOptions {
  readonly warn?: (text: string) => void;
  /** Without it, the page has no source. */
  readonly reader?: SourceReader | undefined;
  /** For a recording: the end of the exported part. */
  readonly untilUs?: number | undefined;
}

/** A recording is read in whole blocks, so the steps may be more than were asked for. */
const [FIRST_EVENTS, FEWEST_EVENTS] = [0.8 * MAX_EXPORTED_EVENTS, 100];

/**
 * The data of the page, as JSON. Of a recording it has the last part that fits.
 *
 * @throws Error with the cause and the remedy.
 */
export function exportedRun(
  given: readonly GivenFile[],
  system: AnySystem | undefined,
  store: () => StoreViews,
  { warn, reader, untilUs }: ExportOptions = {},
): string {
  const files = given.map(({ name, bytes }) => ({ name: basename(name), bytes }));
  const isRecorded = files.some(({ bytes }) => isRecording(bytes));
  for (let maxEvents = FIRST_EVENTS; ; maxEvents /= 4) {
    const session = openSession(
      { type: 'Open', source: { type: 'Files', files, window: { untilUs, maxEvents } } },
      (bytes) => filledInRun(decodeText(bytes)),
      store,
      system,
      [],
      reader,
    );
    // The notes so far say which parts of a recording are left out.
    const ofFiles = isRecorded
      ? session.picture({ position: { n: 0 }, group: 1, node: 1, path: [] }).notes
      : [];
    try {
      const json = session.exported?.();
      if (json === undefined) throw new Error('this file holds no run to export');
      const scenario = session.scenario();
      if (isRecorded) for (const text of ofFiles) warn?.(text);
      else if (scenario !== undefined && system !== undefined)
        for (const text of warningsOfExport(scenario, system)) warn?.(text);
      return json;
    } catch (error) {
      if (!(isRecorded && error instanceof ExportTooLarge && maxEvents > FEWEST_EVENTS)) throw error;
    }
  }
}

export function pageWith(json: string): string {
  // Escape "<", which could end the script element. In JSON it occurs only inside strings, where the escape is valid.
  const block = `<script type="application/json" id="run">${json.replaceAll('<', '\\u003c')}</script>`;
  return readPage('export').replace(ROOT, () => ROOT + block);
}

/** A trace has no warnings, such as that a program has read a `.env` whose values are not hidden. So the scenario runs again. */
function warningsOfExport(scenario: Scenario, system: AnySystem): readonly string[] {
  const caution = formOf(system).cautionOfExport?.();
  if (caution === undefined || scenario.system !== system.name) return [];
  return [...(runSystem(system, scenario).warnings ?? []), caution];
}
