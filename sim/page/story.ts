/**
 * The failure report for the browser viewer, which is the one that the terminal prints, and the rows that are shown during manual
 * stepping.
 */

import type { TakenStep } from '../story/facts.js';
import { reportFormOf } from '../story/form.js';
import { trafficOf } from '../story/messages.js';
import { reportOf } from '../story/report.js';
import { MAX_STEPS, rowsOf, type StoryRow } from '../story/rows.js';
import { scheduledFaults } from '../story/scheduled-faults.js';
import { stepEntries } from '../story/step-words.js';
import { stepsOf } from '../story/steps.js';
import { watchRun, type WatchedRun } from '../story/watch.js';
import { wordingOf } from '../system/form-of.js';
import type { AnySystem } from '../system/system.js';
import type { Trace } from '../trace/replay.js';
import type { Failure } from '../world/state.js';
import { accountOf, type Account } from './account.js';
import { doubtAfter } from './doubt.js';
import { machineReport } from './machine-report.js';
import type { Run, RunRecord } from './run.js';
import { watchedRecord } from './watched-record.js';

/** A run with more events than this is not simulated again to make a richer report, because the session cannot respond meanwhile. */
const MAX_REPEATED = 30_000;

const accounts = new WeakMap<Failure, Account>();

/**
 * The account of a run's failure. Undefined if the run has no failure, or while the states of some events are missing.
 *
 * @param system undefined for a run that the simulator cannot repeat.
 */
export function accountOfRun(
  run: Run,
  system: AnySystem | undefined,
  marksVariant: boolean,
): Account | undefined {
  const { record } = run;
  if (record.failure === undefined || !hasAllStates(record)) return undefined;
  const account = accounts.get(record.failure) ?? tell(run, record.failure, system, marksVariant);
  if (account !== undefined) accounts.set(record.failure, account);
  return account;
}

function hasAllStates({ timeline }: RunRecord): boolean {
  return timeline.moments.length >= timeline.trace.lines.length;
}

/** Report rows for the last steps of an unfinished run. No message is marked as lost, because it may still arrive. */
export function rowsSoFar({ timeline }: RunRecord, taken: readonly TakenStep[]): readonly StoryRow[] {
  const last = timeline.moments.length;
  const first = Math.max(1, last - 2 * MAX_STEPS);
  const facts = {
    injected: [],
    unhealed: [],
    taken: taken.filter(({ afterLine = 0 }) => afterLine >= first),
  };
  const traffic = { ...trafficOf(timeline), isLost: () => false, fateOf: () => undefined };
  const steps = stepEntries(timeline, traffic, facts, stepsOf(timeline, first, last, 'every field'));
  const isStart = (n: number = 0): boolean => 'start' in (timeline.trace.lines[n - 1] ?? {});
  const told = steps.filter(({ atUs, step, parts }) => atUs > 0 || parts.length > 1 || !isStart(step));
  return rowsOf([...scheduledFaults(facts, wordingOf(timeline.subject)), ...told]).slice(-MAX_STEPS);
}

/**
 * Makes a failure report. It simulates the scenario again, which gives more detail than the record has, such as the steps of
 * entities. If that run differs from the record, the report is made from the record alone.
 */
function tell(
  shown: Run,
  failure: Failure,
  system: AnySystem | undefined,
  marksVariant: boolean,
): Account | undefined {
  const { timeline } = shown.record;
  const { lines } = timeline.trace;
  const told = (run: WatchedRun): Account => {
    const report = {
      ...reportOf(run, failure),
      hasStatements: false,
      ...reportFormOf(run.timeline).legendOf?.(run),
    };
    return accountOf(system?.rules?.hasSchedules === true ? machineReport(report, run, system) : report, run);
  };
  const again =
    system && lines.length <= MAX_REPEATED ? runAgain(system, timeline.trace, marksVariant) : undefined;
  if (again !== undefined) {
    shown.record.doubt = doubtAfter(again.timeline.trace, timeline.trace, failure);
    if (shown.record.doubt === undefined) return told(again);
    // The code may have changed. States that it has replayed fit no story, so the replay must first be compared with the record.
    while (shown.work() !== undefined);
    if (!hasAllStates(shown.record)) return undefined;
  }
  return told(watchedRecord(shown.record, failure));
}

/**
 * Simulates the trace's scenario again. Returns undefined if that throws and the trace used a real database, because the trace
 * must also open where that database is not installed.
 */
function runAgain(
  system: AnySystem,
  { header, lines }: Trace,
  marksVariant: boolean,
): WatchedRun | undefined {
  try {
    return watchRun(system, header.scenario, { marksVariant, findsCheck: true });
  } catch (error) {
    if (lines.some((line) => 'server' in line)) return undefined;
    throw error;
  }
}
