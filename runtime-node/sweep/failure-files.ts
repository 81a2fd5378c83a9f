/** Files that outlive a failing run: its scenario, and a trace of it. */

import { writeFileSync } from 'node:fs';
import type { Scenario } from '../../sim/scenario/scenario.js';
import { buildTimeline, parseTrace } from '../../sim/store/defaults.js';
import { tellFailure } from '../../sim/story/failure.js';
import { SAME_TWICE, type SweepFailure } from '../../sim/sweep/report.js';
import { subjectOf } from '../../sim/system/plain-subject.js';
import { recordSystem } from '../../sim/system/record.js';
import type { Report } from '../../sim/system/run.js';
import { formatTrace, type TraceAbout, type TraceLine } from '../../sim/trace/record.js';
import { RUNTIME_SYSTEM, sourceFor } from '../modules/trace-source.js';
import { reasonOf } from '../support/reason.js';
import { packageVersion } from '../support/version.js';
import { quoted } from '../support/quoted.js';
import { againByFile, shrinkOf, type Tried } from './reproduce.js';
import type { AnySystem } from '../../sim/system/system.js';

export interface WrittenTrace {
  /** Says where it is, or why there is none. */
  readonly line: string;
  /** What led to the failure, in words; nothing when all holds. */
  readonly tell: () => readonly string[];
}

/**
 * Writes what every node does in a run.
 *
 * @param systemFile what exports the system; undefined for ours.
 */
export function writeTrace(
  file: string,
  scenario: Scenario,
  system: AnySystem,
  systemFile: string | undefined,
): WrittenTrace {
  const text = recordTrace(scenario, system, sourceFor(file, systemFile));
  if (typeof text !== 'string')
    return { line: `trace      none, for it cannot be written: ${text.reason}`, tell: () => [] };
  writeFileSync(file, text);
  return { line: `trace      ${file}`, tell: () => tellTrace(text, system, quoted(file)) };
}

/** The story of a failing run whose trace is not written; nothing where the run cannot be recorded. */
export function tellRun(scenario: Scenario, system: AnySystem): readonly string[] {
  const text = recordTrace(scenario, system, {});
  return typeof text === 'string' ? tellTrace(text, system) : [];
}

function recordTrace(
  scenario: Scenario,
  system: AnySystem,
  source: ReturnType<typeof sourceFor>,
): string | { readonly reason: string } {
  let recorded: ReturnType<typeof recordSystem>;
  try {
    recorded = recordSystem(system, scenario);
  } catch (error) {
    return { reason: reasonOf(error) };
  }
  const failure = recorded.report.failure ?? null;
  const about = `seed ${scenario.seed}: ${failure?.property ?? 'all holds'}`;
  return traceText({ about, scenario, failure, ...source }, recorded.lines);
}

function tellTrace(text: string, system: AnySystem, file?: string): readonly string[] {
  const trace = parseTrace(text);
  return trace.header.failure === null
    ? []
    : tellFailure(buildTimeline(trace, subjectOf(system, trace.header.scenario)), file, system);
}

/** A trace as this version of the program writes it. */
export function traceText(about: Omit<TraceAbout<Scenario>, 'version'>, lines: readonly TraceLine[]): string {
  return formatTrace({ version: packageVersion(), ...about }, lines);
}

export function writeScenario(file: string, scenario: Scenario): void {
  writeFileSync(file, `${JSON.stringify(scenario, null, 2)}\n`);
}

/** A failing run, and what it was a run of. */
export interface Finding {
  readonly failure: SweepFailure;
  readonly report: Report;
  readonly scenario: Scenario;
}

/**
 * Writes the scenario of a failure and, where something is broken, a trace of it. Gives the lines that say so.
 *
 * @param name of the files, but for its ending.
 * @param written the trace of it, where there is one already.
 */
export function writeFailure(
  { failure, scenario }: Finding,
  system: AnySystem,
  tried: Tried,
  name = nameOf(scenario),
  written?: WrittenTrace,
): string {
  writeScenario(`${name}.json`, scenario);
  const lines = [`scenario   ${name}.json (run it again: ${againByFile(`${name}.json`, failure, tried)})`];
  if (failure.verdict === 'invalid') {
    const { line, tell } = written ?? writeTrace(`${name}.jsonl`, scenario, system, tried.system);
    lines.push(line, '', ...tell());
    if (failure.property !== SAME_TWICE) lines.push(`shrink     ${shrinkOf(`${name}.json`, tried)}`);
  }
  return lines.join('\n');
}

export function nameOf({ seed, system }: Scenario): string {
  return `wavetank-failure-${system === RUNTIME_SYSTEM ? 'runtime-' : ''}${seed}`;
}
