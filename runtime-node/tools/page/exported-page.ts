/** The page with a run inside. The run is a block of data, which a browser does not execute. */

import { basename } from 'node:path';
import { openSession, type StoreViews } from '../../../sim/page/open-session.js';
import type { GivenFile } from '../../../sim/page/protocol.js';
import type { SourceReader } from '../../../sim/page/source.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { readPage } from '../../service/http/page-file.js';
import { decodeText } from '../../adapter/support/decode-text.js';
import { filledInRun } from '../../adapter/support/hiding.js';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { formOf } from '../../../sim/system/form-of.js';
import { runSystem } from '../../../sim/system/run.js';

const ROOT = '<div id="app"></div>';

/**
 * The data of the page, as JSON.
 *
 * @param reader without it, the page has no source.
 * @throws Error with the cause and the remedy.
 */
export function exportedRun(
  given: readonly GivenFile[],
  system: AnySystem | undefined,
  store: () => StoreViews,
  warn?: (text: string) => void,
  reader?: SourceReader,
): string {
  const files = given.map(({ name, bytes }) => ({ name: basename(name), bytes }));
  const session = openSession(
    { type: 'Open', source: { type: 'Files', files } },
    (bytes) => filledInRun(decodeText(bytes)),
    store,
    system,
    [],
    reader,
  );
  const json = session.exported?.();
  if (json === undefined) throw new Error('this file holds no run to export');
  const scenario = session.scenario();
  if (scenario !== undefined && system !== undefined)
    for (const text of warningsOfExport(scenario, system)) warn?.(text);
  return json;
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
