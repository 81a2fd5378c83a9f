/** Adds to the report of a user's machine what only the page shows: the last changes and a teacher's hint. */

import { trafficOf } from '../story/messages.js';
import type { FailureReport } from '../story/report.js';
import { atMost, oneLine, rowsOf } from '../story/rows.js';
import { stepEntries } from '../story/step-words.js';
import { stepsOf } from '../story/steps.js';
import type { WatchedRun } from '../story/watch.js';
import { formOf } from '../system/form-of.js';
import type { AnySystem } from '../system/system.js';
import { lastChangesOf } from './last-changes.js';
import type { PageReport, PageRow } from './protocol.js';

const MAX_NAMES = 5;

export function machineReport(report: FailureReport, run: WatchedRun, system: AnySystem): PageReport {
  const changes = lastChangesOf(run, system.properties ?? []);
  const { rows, verbose } = report;
  return {
    ...report,
    rows: withLastChanges(rows, run, changes),
    verbose: { ...verbose, ...(verbose.rows && { rows: withLastChanges(verbose.rows, run, changes) }) },
    advice: formOf(system).showing.hintFor?.(report.property),
  };
}

/** The report of a long run may have left out or folded such a step. It then gets a row. */
function withLastChanges(
  told: readonly PageRow[],
  { timeline, facts }: WatchedRun,
  changes: ReadonlyMap<number, readonly string[]>,
): readonly PageRow[] {
  const missing = [...changes.keys()]
    .filter((n) => !told.some(({ step, syncStep }) => step === n || syncStep === n))
    .flatMap((n) => stepsOf(timeline, n, n, 'every field'));
  const rows = told.map(({ folded: all = [], ...row }): PageRow => {
    const folded = all.filter((n) => !changes.has(n));
    return folded.length === 0 ? row : { ...row, folded };
  });
  for (const row of rowsOf(stepEntries(timeline, trafficOf(timeline), facts, missing))) {
    const next = rows.findIndex(({ atMs, step = 0 }) => atMs > row.atMs || step > (row.step ?? 0));
    rows.splice(next < 0 ? rows.length : next, 0, row);
  }
  return rows.map((row) => {
    const names = changes.get(row.step ?? 0);
    return names === undefined
      ? row
      : { ...row, lastChange: oneLine(atMost(names, MAX_NAMES, 'fields').join(', ')) };
  });
}
