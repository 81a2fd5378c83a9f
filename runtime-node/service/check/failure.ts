/** The error with which a test fails. It has the report of `wavetank sim`, with commands adapted to a test. */

import { COMPARISON } from '../../../sim/sweep/comparison-summary.js';
import { failureText } from '../../../sim/story/report-text.js';
import type { FailureReport, ReportCommand } from '../../../sim/story/report.js';
import type { SweepFailure, SweepReport } from '../../../sim/sweep/report.js';
import { keyOf } from '../../../sim/system/accept.js';
import { ALL_PROFILES } from '../../../sim/system/choose-profile.js';
import { warningLines } from '../../../sim/system/outcome.js';
import { pinFaults } from '../../../sim/system/pin.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { inOwnTask } from '../../adapter/support/own-task.js';
import { printable } from '../../adapter/support/terminal.js';
import {
  explainFailure,
  reportRun,
  shrinkFor,
  shrinkingOf,
  withAcceptLine,
  isWorthShrinking,
} from '../sweep/explain.js';
import type { Finding } from '../sweep/failure-files.js';
import type { Due } from '../sweep/findings.js';
import { claimName } from '../sweep/failure-names.js';
import { againByFile, type Tried } from '../sweep/reproduce.js';
import { describeVerdict } from '../sweep/sweep-text.js';
import type { CheckOptions } from './options.js';
import { findSystemFile, type Source } from './system-source.js';

/** One call of `check`. */
export interface Test {
  readonly system: AnySystem;
  readonly options: CheckOptions & { readonly shrinkRuns?: number };
  /** Where to look for the system's file. Without it, a failure leaves no files. */
  readonly source?: Source;
  /** The test has chosen each step, so no seed repeats its run. */
  readonly isByHand?: true;
}

/**
 * Makes the error with which the test fails.
 *
 * @param saved the file that already has the scenario. If it is given, nothing is shrunk or written.
 */
export async function errorOf(test: Test, finding: Finding, saved?: string): Promise<Error> {
  const { system, options } = test;
  const { failure } = finding;
  const run = `${saved ?? (test.isByHand ? 'the test' : `seed ${failure.seed}`)} of "${system.name}"`;
  const warnings = ['', ...(finding.report.notes ?? []), ...warningLines(finding.report.warnings)].join('\n');
  if (failure.verdict !== 'invalid')
    return new Error(printable(`${run} has no verdict: ${failure.property}: ${failure.detail}${warnings}`));

  const report = await reportFor(test, finding, saved);
  const error = new Error(
    printable(
      `${run} breaks "${report.property}"${failure.profile === undefined ? '' : ' in the first run, without faults'}\n\n${failureText(report, options.verbose)}${warnings}\n`,
    ),
  );
  // The field is not enumerable, because test runners would print it.
  return Object.defineProperty(error, 'report', { value: report });
}

/** The error of a sweep with `keepGoing`. `report` is that of the first failure, and `reports` has all. */
export async function errorOfAll(test: Test, due: Iterable<Due>, sweep: SweepReport): Promise<Error> {
  const { verbose } = test.options;
  const findings: Finding[] = [];
  const reports: FailureReport[] = [];
  for (const { finding, shrinkSeconds } of due) {
    const options = { ...test.options, ...(shrinkSeconds !== undefined && { shrinkSeconds }) };
    findings.push(finding);
    reports.push(withAcceptLine(await reportFor({ ...test, options }, finding, undefined), finding.failure));
  }
  const names = findings.map(({ failure }) => `"${keyOf(failure)}"`).join(', ');
  const parts = [
    `"${sweep.system}" breaks ${names}`,
    ...reports.map((report) => failureText(report, verbose)),
    describeVerdict(
      sweep,
      (failure) => againOf(failure).command,
      findings.map(({ failure }) => failure),
    ),
  ];
  const error = new Error(printable(`${parts.join('\n\n')}\n`));
  return Object.defineProperties(error, { report: { value: reports[0] }, reports: { value: reports } });
}

async function reportFor(test: Test, finding: Finding, saved: string | undefined): Promise<FailureReport> {
  const { system, options, source } = test;
  if (source === undefined) return inOwnTask(() => withoutFiles(test, finding));
  const file = await findSystemFile(source, finding);
  const tried = {
    profile: ALL_PROFILES,
    variant: options.variant,
    ...(file !== undefined && { system: file }),
  };
  const report = await inOwnTask(() => {
    if (saved === undefined) return withFiles(test, finding, tried);
    const commands = [{ label: 'again', command: againByFile(saved, finding.failure, tried) }];
    return { ...reportRun(finding.failure, finding.scenario, system), commands };
  });
  return file === undefined ? { ...report, commands: askingForFile(report.commands) } : report;
}

function withFiles(test: Test, finding: Finding, tried: Tried): FailureReport {
  const { system, options } = test;
  const scenario = pinFaults(system, finding.scenario);
  try {
    const { report, name } = explainFailure(
      { ...finding, scenario },
      system,
      { ...options, ...tried },
      claimName(system, { ...finding, scenario }),
    );
    if (scenario.comparison !== undefined || test.isByHand) return report;
    const keep = { label: 'keep', command: `copy ${name}.json, and give its path to check as \`scenario\`` };
    return {
      ...report,
      commands: [againOf(finding.failure), ...report.commands.filter(({ label }) => label !== 'again'), keep],
    };
  } catch (error) {
    const { syscall, message } = error as NodeJS.ErrnoException;
    if (syscall === undefined) throw error;
    // A folder that cannot be written must not hide the failure.
    const report = withoutFiles(test, finding);
    return { ...report, commands: [...report.commands, { label: 'files', command: `none: ${message}` }] };
  }
}

function withoutFiles({ system, options }: Test, finding: Finding): FailureReport {
  const scenario = pinFaults(system, finding.scenario);
  const shrunk = isWorthShrinking(system, finding)
    ? shrinkFor(options, system, scenario, `seed ${scenario.seed}`)
    : undefined;
  return {
    ...reportRun(finding.failure, shrunk?.scenario ?? scenario, system, undefined, shrunk?.run),
    ...(shrunk && { shrinking: shrinkingOf(shrunk, system) }),
    commands: [againOf(finding.failure)],
  };
}

export function againOf(failure: SweepFailure): ReportCommand {
  const command = failure.profile === COMPARISON ? 'npm test' : `WAVETANK_SEED=${failure.seed} npm test`;
  return { label: 'again', command };
}

function askingForFile(commands: readonly ReportCommand[]): readonly ReportCommand[] {
  return [
    ...commands.map(({ label, command }) => ({
      label,
      command: command.startsWith('npx ') ? `${command} --system FILE` : command,
    })),
    {
      label: 'FILE',
      command: 'is a module without tests that exports this system as `system`, or only its entities',
    },
  ];
}
