/** Prints the cautions of a form whose runs can hold private data, such as the rows, tokens and log lines of a service. */

import { spawnSync } from 'node:child_process';
import { basename, dirname } from 'node:path';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import type { ReportCommand } from '../../../sim/story/report.js';
import { formOf } from '../../../sim/system/form-of.js';
import { runSystem } from '../../../sim/system/run.js';
import type { AnySystem } from '../../../sim/system/system.js';

/** The exit code of `git check-ignore`. Outside a repository it is 128. */
const NOT_IGNORED = 1;

/** A line for the report of a failure, if git would commit its file. */
export function cautionAboutGit(file: string, system: AnySystem): readonly ReportCommand[] {
  const command = formOf(system).cautionAbout?.('in git');
  if (command === undefined) return [];
  const { status } = spawnSync('git', ['check-ignore', '--quiet', '--', basename(file)], {
    cwd: dirname(file),
    stdio: 'ignore',
    timeout: 10_000,
  });
  return status === NOT_IGNORED ? [{ label: 'caution', command }] : [];
}

/** A trace has no warnings, such as that a program has read `.env`. So the scenario runs again. */
export function warningsOfExport(scenario: Scenario, system: AnySystem): readonly string[] {
  const caution = formOf(system).cautionAbout?.('exported');
  if (caution === undefined || scenario.system !== system.name) return [];
  return [...(runSystem(system, scenario).warnings ?? []), caution];
}
