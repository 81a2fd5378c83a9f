/** Saves the scenarios of the comparison's warnings. A story needs several starts of the service, so it is told only on request. */

import { inspect } from 'node:util';
import { reportFailure, type FailureReport } from '../../../sim/story/report.js';
import { fingerprint } from '../../../sim/system/fingerprint.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { writeScenario, type OnWarning } from './failure-files.js';
import { cautionAboutGit } from './private-data.js';
import { againByFile, type Tried } from './reproduce.js';

export const MAX_WARNING_FILES = 100;

/** @param tell gets the story of each warning that a fresh start shows too. */
export function saveWarnings(
  system: AnySystem,
  tried: Tried,
  tell?: (report: FailureReport) => void,
): OnWarning {
  let count = 0;
  return (name, scenario) => {
    if ((count += 1) > MAX_WARNING_FILES) return undefined;
    // All shards and later sweeps give a warning the same file.
    const file = `wavetank-failure-warning-${(fingerprint(name) >>> 0).toString(36)}.json`;
    try {
      writeScenario(file, scenario);
    } catch {
      // A warning must not fail a sweep in a folder that cannot be written.
      return undefined;
    }
    const again = againByFile(file, { property: name }, tried);
    const report = tell && reportFailure(system, scenario);
    const entry = inspect(name, { breakLength: Infinity });
    if (report !== undefined)
      tell?.({
        ...report,
        commands: [
          { label: 'again', command: again },
          ...cautionAboutGit(file, system),
          { label: 'if known', command: `accept: { ${entry}: 'the reason' }` },
          { label: 'if a bug', command: `give httpClients  failOn: [${entry}]` },
        ],
      });
    return again;
  };
}
