/** What a sweep does for a pull request: `--since`, `--sarif`, and the annotations of GitHub Actions. */

import { existsSync, mkdirSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { Command } from 'commander';
import type { SweepReport } from '../../../sim/sweep/report.js';
import { ALL_PROFILES } from '../../../sim/system/choose-profile.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { localFilesOf } from '../../service/modules/local-imports.js';
import { annotationsOf, sarifOf, workflowCommands } from '../../service/sweep/annotations.js';
import { differenceFrom, repositoryRoot, type Difference } from '../../service/sweep/git.js';
import type { Findings } from '../../service/sweep/findings.js';
import { sweepHooksOf } from '../../service/sweep/hooks.js';
import { refuseArguments, refuseCaught } from '../shared/refuse.js';
import type { SimFlags } from './sim-flags.js';
import { writeOutput } from '../../adapter/support/output-file.js';

/** Refuses a bad revision or file before the sweep, which takes minutes. Returns the changes for `--since`. */
export async function preparePullRequest(
  system: AnySystem,
  { since, sarif, report, profile, system: file = '' }: SimFlags,
  command: Command,
): Promise<Difference | undefined> {
  if (since !== undefined && (sweepHooksOf(system).runPhase === undefined || profile !== ALL_PROFILES))
    refuseArguments(
      command,
      '--since chooses the routes of the comparison. Give httpClients `recorded` or `compare`, and leave out --profile',
    );
  try {
    const ofSystem = since === undefined ? [] : await filesOf(system, file);
    const difference =
      since === undefined ? undefined : differenceFrom(since, [sarif ?? [], report ?? []].flat(), ofSystem);
    if (sarif !== undefined) {
      mkdirSync(dirname(sarif), { recursive: true });
      writeOutput(sarif, '');
    }
    return difference;
  } catch (error) {
    return refuseCaught(command, error);
  }
}

async function filesOf(system: AnySystem, file: string): Promise<readonly string[]> {
  // Other sweeps do not load the tester.
  const { inputsOf } = await import('../../tester/comparison/sweep/changes/inputs.js');
  const imported = existsSync(file) ? localFilesOf(resolve(file)) : [];
  return [...imported.map(({ path }) => path), ...inputsOf(system)];
}

export function annotate(report: SweepReport, findings: Findings, { system, sarif }: SimFlags): void {
  const isInActions = process.env['GITHUB_ACTIONS'] === 'true';
  if (system === undefined || (sarif === undefined && !isInActions)) return;
  const all = annotationsOf(report, findings, system, repositoryRoot() ?? '.');
  // The runner reads both streams, and `--json` needs the other one.
  if (isInActions) for (const line of workflowCommands(all)) process.stderr.write(`${line}\n`);
  if (sarif !== undefined) writeOutput(sarif, `${JSON.stringify(sarifOf(report, all), null, 2)}\n`);
}
