/** Processes a failure: shrinks it, writes its files, and makes its report. */

import { performance } from 'node:perf_hooks';
import { inspect } from 'node:util';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { ownShrinker, type ShrunkRun } from '../../../sim/shrink/hooks.js';
import { shrinkRun, shrinkWatched } from '../../../sim/shrink/run.js';
import type { ShrinkOptions, Shrunk } from '../../../sim/shrink/shrink.js';
import { bareReport, reportOf, type FailureReport, type ReportCommand } from '../../../sim/story/report.js';
import { many } from '../../../sim/story/rows.js';
import { watchRun, type WatchedRun } from '../../../sim/story/watch.js';
import { SAME_TWICE, type SweepFailure } from '../../../sim/sweep/report.js';
import { keyOf } from '../../../sim/system/accept.js';
import { isAboutCosts } from '../../../sim/system/cost-limits.js';
import { formOf } from '../../../sim/system/form-of.js';
import type { Shrinking } from '../../../sim/system/forms.js';
import { pinFaults } from '../../../sim/system/pin.js';
import { endingAtRepeats, mayRepeat, withWholeLimit } from '../../../sim/system/repetition.js';
import { runListened } from '../../../sim/system/run.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { createEarlyStory } from './early-story.js';
import { writeScenario, writeTrace, type Finding, type WrittenTrace } from './failure-files.js';
import { sweepHooksOf } from './hooks.js';
import { createShrinkProgress } from './shrink-progress.js';
import { againByFile, shrinkOf, type Tried } from './reproduce.js';
import { STEPS_END } from './step-limit.js';

export interface ExplainOptions extends Tried {
  /** The time limit for shrinking; 0 turns shrinking off. By default only the shrinker's own budget applies. */
  readonly shrinkSeconds?: number | undefined;
  /** The maximum number of candidates that are run. */
  readonly shrinkRuns?: number;
  /** For the gallery of known bugs: marks the first step in which the buggy variant differs from the correct code. */
  readonly marksVariant?: boolean;
  /** Gets the report of the smallest run so far, if shrinking takes long. The final report replaces its files. */
  readonly onEarlyReport?: ((report: FailureReport) => void) | undefined;
  /** Shows no progress. */
  readonly quiet?: boolean;
}

export interface Explained {
  readonly report: FailureReport;
  /** The base name of the files of the reported run, without an extension. */
  readonly name: string;
  /** The reported run, unless it could not be recorded. */
  readonly run?: WatchedRun | undefined;
}

/**
 * Writes the scenario and the trace of a broken property, and those of the shrunk run.
 *
 * @param name the base name of the files, without an extension.
 */
export function explainFailure(
  finding: Finding,
  system: AnySystem,
  options: ExplainOptions,
  name: string,
): Explained {
  const { failure, scenario: drawn } = finding;
  const { shrinkSeconds = Infinity } = options;
  if (finding.report.events > MAX_RECORDED_EVENTS) return explainLongRun(finding, options, name);
  const write = (
    run: Scenario,
    to: string,
    recorded?: WatchedRun,
  ): WrittenTrace & { readonly scenario: Scenario } => {
    const trace = writeTrace(
      `${to}.jsonl`,
      run,
      system,
      options,
      recorded ?? recordStall(system, run, finding, options),
    );
    const scenario = withWholeLimit(trace.run?.timeline.trace.header.scenario ?? pinFaults(system, run));
    writeScenario(`${to}.json`, scenario);
    return { ...trace, scenario };
  };
  const whole = write(drawn, name);
  const { scenario } = whole;
  const canShrink = isShrinkable(system, finding);
  const shrinks = canShrink && shrinkSeconds > 0;
  const again = (file: string): ReportCommand => ({
    label: 'again',
    command: againByFile(`${file}.json`, failure, options),
  });
  const small = `${name}-small`;
  const tellEarly = (best: Scenario): boolean => {
    const run = watchRun(system, best, { isRecorded: true, marksVariant: options.marksVariant });
    if (run.timeline.trace.header.failure === null) return false;
    const early = write(best, small, run);
    const report = reportRun(failure, early.scenario, system, early);
    options.onEarlyReport?.({ ...report, commands: [again(small), ...report.commands] });
    return true;
  };
  const onBest = options.onEarlyReport && whole.run && createEarlyStory(tellEarly);
  const shrunk = shrinks ? shrinkFor(options, system, whole.run ?? scenario, name, onBest) : undefined;
  const told = shrunk === undefined ? name : small;
  const trace = shrunk === undefined ? whole : write(shrunk.scenario, told, shrunk.run);
  const report = reportRun(failure, trace.scenario, system, trace);
  const commands = [
    again(told),
    ...report.commands,
    ...(scenario.comparison === undefined
      ? []
      : [
          {
            label: 'as a test',
            command: `await check(system, { scenario: ${inspect(`${told}.json`)} }); // commit a copy`,
          },
        ]),
    ...(canShrink && shrunk?.unfinished !== false
      ? [{ label: 'shrink', command: shrinkOf(`${told}.json`, options) }]
      : []),
  ];
  const shrinking = shrunk && { shrinking: shrinkingOf(shrunk, system) };
  return { name: told, report: { ...report, ...shrinking, commands }, run: trace.run };
}

/** Records a stall only until it repeats. Undefined for any other failure, and if that run shows another one. */
function recordStall(
  system: AnySystem,
  scenario: Scenario,
  { report }: Finding,
  { marksVariant }: ExplainOptions,
): WatchedRun | undefined {
  const short = endingAtRepeats(system, scenario);
  if (short === scenario || !mayRepeat(report.failure)) return undefined;
  try {
    const run = watchRun(system, short, { isRecorded: true, marksVariant });
    return run.timeline.trace.header.failure?.property === report.failure?.property ? run : undefined;
  } catch {
    // `writeTrace` meets the same error, and reports it.
    return undefined;
  }
}

/** The record of a longer run of the store does not fit into the memory that Node takes by default. */
export const MAX_RECORDED_EVENTS = 500_000;

function explainLongRun({ failure, scenario, report }: Finding, options: Tried, name: string): Explained {
  const file = `${name}.json`;
  writeScenario(file, scenario);
  const commands = [
    { label: 'again', command: againByFile(file, failure, options) },
    { label: 'shrink', command: shrinkOf(file, options) },
  ];
  const reason = `the run has ${many(report.events, 'event')}, and at most ${MAX_RECORDED_EVENTS} are recorded`;
  return { name, report: { ...bareReport(failure, reason), commands } };
}

export function isShrinkable(system: AnySystem, finding: Finding): boolean {
  const { property } = finding.failure;
  return property !== SAME_TWICE && isWorthShrinking(system, finding) && !isAboutCosts(system, property);
}

/** A step that never returns makes each candidate slow. */
export function isWorthShrinking(system: AnySystem, finding: Finding): boolean {
  return finding.failure.property !== STEPS_END && sweepHooksOf(system).isWorthShrinking?.(finding) !== false;
}

/** Adds the line with which the system file accepts the failure. */
export function withAcceptLine(report: FailureReport, failure: SweepFailure): FailureReport {
  if (failure.property === SAME_TWICE) return report;
  const command = `accept: { ${inspect(keyOf(failure), { breakLength: Infinity })}: 'the reason' }`;
  return { ...report, commands: [...report.commands, { label: 'if known', command }] };
}

/** The report of a run that has failed. With a trace, it has the command that opens it. */
export function reportRun(
  found: Pick<SweepFailure, 'seed' | 'property' | 'detail' | 'atMs' | 'extra'>,
  scenario: Scenario,
  system: AnySystem,
  trace?: WrittenTrace,
  watched: WatchedRun | undefined = trace?.run,
): FailureReport {
  const commands = trace === undefined ? [] : [lookAt(trace)];
  if (found.property === SAME_TWICE) return { ...bareReport(found, 'its runs differ'), commands };
  try {
    const run = watched ?? watchRun(system, scenario);
    const { failure } = run.timeline.trace.header;
    if (failure === null) return { ...bareReport(found, NOT_REPEATED), commands };
    return {
      ...reportOf(run, failure),
      seed: found.seed,
      ...(found.extra && { extra: found.extra }),
      commands,
    };
  } catch (error) {
    // A mistake in `describe` must not hide the failure.
    return { ...bareReport(found, `describing it throws ${String(error)}`), commands };
  }
}

const NOT_REPEATED = 'a second run does not fail. Look for state that outlives a run';

export function shrinkingOf(
  { before: { operations, faults, events = 0 }, size, unfinished }: Shrunk<unknown>,
  system: AnySystem,
): Shrinking {
  const counts = Object.entries({
    event: events > (size.events ?? 0) ? events : 0,
    operation: events > (size.events ?? 0) || operations > size.operations ? operations : 0,
    fault: faults,
  });
  const from = counts.flatMap(([noun, count]) => (count === 0 ? [] : many(count, noun)));
  const done = { from: from.join(', ') || many(events, 'event'), unfinished };
  return formOf(system).shrinkingOf?.(done) ?? done;
}

/**
 * Shrinks a failing scenario, and shows the progress.
 *
 * @param from a scenario, or its recorded run. If the system has its own shrinker, the result includes its recorded run too.
 */
export function shrinkFor(
  {
    shrinkSeconds: seconds = Infinity,
    shrinkRuns,
    quiet = false,
    marksVariant,
  }: Omit<ExplainOptions, keyof Tried>,
  system: AnySystem,
  from: Scenario | WatchedRun,
  name: string,
  onBest?: ShrinkOptions<unknown>['onBest'],
): ShrunkRun | undefined {
  const progress = createShrinkProgress(name, quiet);
  const deadline = performance.now() + seconds * 1_000;
  const options = {
    onProgress: progress.show,
    ...(onBest && { onBest }),
    ...(shrinkRuns !== undefined && { maxRuns: shrinkRuns }),
    ...(seconds < Infinity && { shouldStop: () => performance.now() > deadline }),
  };
  const record = (scenario: Scenario): WatchedRun =>
    watchRun(system, scenario, { isRecorded: true, marksVariant });
  const given = 'timeline' in from || ownShrinker(system, from) === undefined ? from : record(from);
  const first =
    'timeline' in given ? shrinkWatched(system, given, options, record) : shrinkRun(system, given, options);
  const original = 'timeline' in given ? given.timeline.trace.header.scenario : given;
  const shrunk =
    first === undefined || original.calm.repeatsMs === undefined
      ? first
      : (confirmed(system, first) ?? shrinkRun(system, withWholeLimit(original), options));
  progress.finish();
  return shrunk;
}

/** A stall was shrunk with runs that end at their repeats. Undefined if the result recovers within the whole limit. */
function confirmed(system: AnySystem, shrunk: ShrunkRun): ShrunkRun | undefined {
  const scenario = withWholeLimit(shrunk.scenario);
  const machineOf = formOf(system).shrinking.uncheckedMachineOf?.(scenario);
  const { failure } = runListened(system, scenario, { machineOf, skipsCounts: true });
  return failure?.property === shrunk.failure.property ? { ...shrunk, scenario } : undefined;
}

function lookAt({ view, problem }: WrittenTrace): ReportCommand {
  return problem === undefined ? { label: 'look', command: view } : { label: 'trace', command: problem };
}
