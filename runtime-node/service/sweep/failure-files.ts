/** Files that outlive a failing run: its scenario, and a trace of it. */

import type { Scenario } from '../../../sim/scenario/scenario.js';
import { watchRun, type WatchedRun } from '../../../sim/story/watch.js';
import type { SweepFailure } from '../../../sim/sweep/report.js';
import type { Report } from '../../../sim/system/run.js';
import { formatTrace, type TraceAbout, type TraceLine } from '../../../sim/trace/record.js';
import { mayTraceChoose, RUNTIME_SYSTEM, sourceFor } from '../modules/trace-source.js';
import { quoted } from '../../adapter/support/quoted.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { packageVersion } from '../../adapter/support/version.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { writeOutput } from '../../adapter/support/output-file.js';
import { FAILURE_FOLDER } from '../../adapter/support/ignored-folder.js';

export interface WrittenTrace {
  readonly file: string;
  /** The command that opens it. */
  readonly view: string;
  /** Either the run, or why the file was not written. */
  readonly run?: WatchedRun;
  readonly problem?: string;
}

/**
 * Writes the trace of a run. `options.system` is the file that exports the system; undefined for the key-value store.
 *
 * @param recorded the recorded run, if the caller has it. Otherwise the scenario is run again.
 */
export function writeTrace(
  file: string,
  scenario: Scenario,
  system: AnySystem,
  options: { readonly system?: string | undefined; readonly marksVariant?: boolean },
  recorded?: WatchedRun,
): WrittenTrace {
  const view = viewCommandOf(file, options.system);
  let run: WatchedRun;
  try {
    run = recorded ?? watchRun(system, scenario, { isRecorded: true, marksVariant: options.marksVariant });
  } catch (error) {
    return { file, view, problem: `none, for it cannot be written: ${reasonOf(error)}` };
  }
  const {
    header: { failure, scenario: pinned },
    lines,
  } = run.timeline.trace;
  const about = `seed ${scenario.seed}: ${failure?.property ?? 'all holds'}`;
  writeOutput(
    file,
    traceText({ about, scenario: pinned, failure, ...sourceFor(file, options.system) }, lines),
  );
  return { file, view, run };
}

function viewCommandOf(file: string, system: string | undefined): string {
  const isFound = system === undefined || system === RUNTIME_SYSTEM || mayTraceChoose(system);
  return `npx wavetank view ${quoted(file)}${isFound ? '' : ` --system ${quoted(system)}`}`;
}

/** A trace as this version of the program writes it. */
export function traceText(about: Omit<TraceAbout<Scenario>, 'version'>, lines: readonly TraceLine[]): string {
  return formatTrace({ version: packageVersion(), ...about }, lines);
}

export function writeScenario(file: string, scenario: Scenario): void {
  writeOutput(file, scenarioText(scenario));
}

export function scenarioText(scenario: Scenario): string {
  return `${JSON.stringify(scenario, null, 2)}\n`;
}

/** A failing run, with its scenario. */
export interface Finding {
  readonly failure: SweepFailure;
  readonly report: Report;
  readonly scenario: Scenario;
}

/** Gets a warning of the comparison, and the scenario in which it fails. Returns the command that runs it, if it was saved. */
export type OnWarning = (name: string, scenario: Scenario) => string | undefined;

export function nameOf({ seed, system }: Scenario): string {
  return `${FAILURE_FOLDER}/${system === RUNTIME_SYSTEM ? 'runtime-' : ''}${seed}`;
}
