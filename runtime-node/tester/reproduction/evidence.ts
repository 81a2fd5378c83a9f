/** Runs the scenario of a finding, to learn what its reproduction needs, and whether a script can show it. */

import type { Outcome } from '../../../sim/tester/comparison/outcome.js';
import { isLog, isLogin, journalsIn } from '../../../sim/tester/comparison/side-data.js';
import { isPlainFailure } from '../../../sim/tester/comparison/verdict.js';
import type { Trial } from '../../../sim/scenario/comparison.js';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { runSystem } from '../../../sim/system/run.js';
import type { AnySystem } from '../../../sim/system/system.js';
import type { Suspect } from '../comparison/examiner.js';
import { resultOf } from '../comparison/runs.js';
import type { Beginning } from '../comparison/start-states.js';

/** The message is the reason. */
export class NotCovered extends Error {}

export interface Evidence {
  readonly suspect: Suspect;
  readonly beginning: Beginning;
  /** The requests in order. */
  readonly serial: Outcome;
  /** The tables and outside routes that are compared, and the columns that are not. */
  readonly compared: readonly string[];
  readonly ignored: readonly string[];
}

/** The other findings that leave wrong data for good. */
const WITH_WRONG_DATA = [
  'torn rows',
  'mixed orders',
  'forgotten call',
  'failed call',
  'ignored write',
  'unconfirmed write',
];

/** @throws NotCovered */
export function evidenceOf(system: AnySystem, scenario: Scenario): Evidence {
  const { comparison: job } = scenario;
  if (job?.type !== 'experiment')
    throw new NotCovered(
      'it is no finding of the comparison, and only the simulator can repeat the faults of a seed',
    );
  const [examined] = resultOf(runSystem(system, scenario)).examined ?? [];
  const suspect = examined?.suspects[0];
  if (examined === undefined || suspect === undefined)
    throw new NotCovered('its scenario has no finding with the present code, or `accept` has it');
  const trial: Trial = { type: 'serial', start: suspect.trial.start, calls: suspect.trial.calls };
  const { steps, idle, knowledge } = job;
  const {
    beginning,
    outcomes: [serial] = [],
    problem,
  } = resultOf(
    runSystem(system, {
      ...scenario,
      comparison: { type: 'beginning', steps, trial, ...(idle && { idle }) },
    }),
  );
  if (beginning === undefined || serial === undefined)
    throw new NotCovered(`its rows cannot be read: ${problem ?? 'the run has failed'}`);
  const reason = whyNotCovered(suspect, serial);
  if (reason !== undefined) throw new NotCovered(reason);
  const { noise, sideData = [] } = examined.learned;
  const rules = { ...knowledge, sideData, noise: new Set(noise) };
  const ignored = [
    ...noise,
    ...sideData,
    ...(knowledge.heartbeats ?? []),
    ...beginning.ignored,
    ...journalsIn([serial], rules),
  ];
  const isWork = (table: string): boolean =>
    serial.changes[table]?.kind === 'table' &&
    !ignored.includes(table) &&
    !isLog(table, [serial], rules) &&
    !isLogin(table, serial, rules);
  return {
    suspect,
    beginning,
    serial,
    ignored,
    compared: [...suspect.tables, ...Object.keys(serial.changes).filter(isWork)],
  };
}

function whyNotCovered({ property, tables, trial }: Suspect, serial: Outcome): string | undefined {
  const { at, andAt, reads, calls, periodMs, type } = trial;
  const kinds = serial.statements.flatMap(({ kind, when }) => (when === 'background' ? [] : kind));
  if (at?.of === 'job' || periodMs !== undefined)
    return 'it needs a background job to be held or interrupted';
  if (trial.fault === 'failed write') return 'it needs Postgres to cancel a statement';
  if (kinds.includes('command')) return 'its requests use Valkey or Redis';
  if (kinds.includes('mail')) return 'its requests send mail over SMTP';
  if (reads !== undefined) return "it is about a cache in the service's memory";
  if (tables.length === 0 || !(isPlainFailure(property) || WITH_WRONG_DATA.includes(property)))
    return `a script compares the rows at the end, and this "${property}" does not show there`;
  if (andAt !== undefined || (type === 'overlap' && at === undefined))
    return 'it needs more than one hold of one request';
  return calls.some(({ status }) => status !== undefined)
    ? 'its requests do their work although they are refused'
    : undefined;
}
