/** Records the report of a service's saved scenario, which the page shows. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { reportFailure, type FailureReport } from '../../../sim/story/report.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { inOwnTask } from '../../adapter/support/own-task.js';
import type { ListedBug } from './catalog.js';

/** Runs a bug's saved scenario, and returns the failure's report; undefined if the scenario does not fail. */
export function recordFailure(
  system: AnySystem,
  { systemFile, scenarioFile }: ListedBug,
): Promise<FailureReport | undefined> {
  const scenario = JSON.parse(readFileSync(scenarioFile, 'utf8')) as Scenario;
  return inOwnTask(() => {
    // A story names source files from the working directory, and a recording must not depend on that.
    const before = process.cwd();
    process.chdir(join(systemFile, '../..'));
    try {
      return reportFailure(system, scenario, { marksVariant: true });
    } finally {
      process.chdir(before);
    }
  });
}
