/** Runs a scenario of the store, and records its trace. */

import type { KeyValueScenario } from '../../../../sim/store/settings.js';
import { run, type KeyValueRunOptions } from '../../../../sim/store/system.js';
import { createRecorder } from '../../../../sim/store/trace/node-notation.js';
import type { Report } from '../../../../sim/system/run.js';
import type { TraceLine } from '../../../../sim/trace/record.js';

export function recordRun(
  scenario: KeyValueScenario,
  options: Omit<KeyValueRunOptions, 'observer'> = {},
): { readonly report: Report; readonly lines: readonly TraceLine[] } {
  const lines: TraceLine[] = [];
  const report = run(scenario, { ...options, observer: (nowUs) => createRecorder(lines, nowUs) });
  return { report, lines };
}
