/** Saves the scenarios of the comparison's warnings. A story needs several starts of the service, so it is told only on request. */

import { inspect } from 'node:util';
import type { Scenario } from '../../../../sim/scenario/scenario.js';
import { reportText } from '../../../../sim/story/report-text.js';
import { reportFailure } from '../../../../sim/story/report.js';
import { fingerprint } from '../../../../sim/system/fingerprint.js';
import type { AnySystem } from '../../../../sim/system/system.js';
import { writeScenario, type OnWarning } from '../../../service/sweep/failure-files.js';
import { againByFile, type Tried } from '../../../service/sweep/reproduce.js';
import { FAILURE_FOLDER } from '../../../adapter/support/ignored-folder.js';

export const MAX_WARNING_FILES = 100;

/** @param tell gets the story of each warning. */
export function saveWarnings(system: AnySystem, tried: Tried, tell?: (story: string) => void): OnWarning {
  let count = 0;
  return (name, scenario) => {
    if ((count += 1) > MAX_WARNING_FILES) return undefined;
    // All shards and later sweeps give a warning the same file.
    const file = `${FAILURE_FOLDER}/warning-${(fingerprint(name) >>> 0).toString(36)}.json`;
    try {
      writeScenario(file, scenario);
    } catch {
      // A warning must not fail a sweep in a folder that cannot be written.
      return undefined;
    }
    const again = againByFile(file, { property: name }, tried);
    tell?.(storyOf(system, scenario, name, again));
    return again;
  };
}

function storyOf(system: AnySystem, scenario: Scenario, name: string, again: string): string {
  const report = reportFailure(system, scenario);
  const entry = inspect(name, { breakLength: Infinity });
  if (report === undefined)
    return `no story   ${entry} does not show after a fresh start. Earlier trials have probably caused it`;
  const commands = [
    { label: 'again', command: again },
    { label: 'if known', command: `accept: { ${entry}: 'the reason' }` },
  ];
  return reportText({ ...report, commands }, 'warning', false);
}
