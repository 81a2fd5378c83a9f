/** Adds to the report of a user's machine what only the page shows: the last changes, folded timers and a teacher's hint. */

import { trafficOf } from '../story/messages.js';
import type { FailureReport } from '../story/report.js';
import { atMost, oneLine, rowsOf } from '../story/rows.js';
import { describeTimers, stepEntries } from '../story/step-words.js';
import { stepsOf } from '../story/steps.js';
import type { WatchedRun } from '../story/watch.js';
import { formOf } from '../system/form-of.js';
import type { AnySystem } from '../system/system.js';
import type { Timeline } from '../trace/timeline.js';
import { lastChangesOf } from './last-changes.js';
import type { PageReport, PageRow } from './protocol.js';

const MAX_NAMES = 5;

export function machineReport(report: FailureReport, run: WatchedRun, system: AnySystem): PageReport {
  const all = withLastChanges(report.rows, run, system);
  const rows = withFoldedTimers(all, run.timeline);
  return {
    ...report,
    rows,
    verbose: { ...report.verbose, ...(rows.length < all.length && { rows: all }) },
    advice: formOf(system).showing.hintFor?.(report.property),
  };
}

/** The report of a long run may have left such a step out. It then gets a row. */
function withLastChanges(
  told: readonly PageRow[],
  run: WatchedRun,
  { properties = [] }: AnySystem,
): readonly PageRow[] {
  const { timeline, facts } = run;
  const changes = lastChangesOf(run, properties);
  const missing = [...changes.keys()]
    .filter((n) => !told.some(({ step, syncStep }) => step === n || syncStep === n))
    .flatMap((n) => stepsOf(timeline, n, n, 'every field'));
  const rows = [...told];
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

/** While only timers fire, a row joins the next one of the same timer. A marked row stays, as does one whose message another row gets. */
function withFoldedTimers(rows: readonly PageRow[], timeline: Timeline): readonly PageRow[] {
  const senders = new Set(rows.flatMap(({ sentIn = [] }) => sentIn));
  const kept = new Set<PageRow>();
  const foldable = new Map<string, PageRow>();
  for (const row of rows) {
    const timer = timerOf(row, timeline);
    if (timer === undefined) {
      foldable.clear();
      kept.add(row);
      continue;
    }
    const earlier = foldable.get(timer);
    const joined =
      earlier === undefined ? row : { ...row, folded: [...(earlier.folded ?? []), earlier.step ?? 0] };
    if (earlier !== undefined) kept.delete(earlier);
    kept.add(joined);
    const { mark, lastChange, step = 0, syncStep = 0 } = row;
    if ((mark ?? lastChange) !== undefined || senders.has(step) || senders.has(syncStep))
      foldable.delete(timer);
    else foldable.set(timer, joined);
  }
  return [...kept];
}

/** Names the node and its timers, if the row's step has no other input and answers no client. */
function timerOf({ step: n, who }: PageRow, timeline: Timeline): string | undefined {
  const [step] = n === undefined ? [] : stepsOf(timeline, n, n, 'every field');
  if (step?.moment.events.length !== 1 || step.moment.events[0]?.type !== 'TimerFired') return undefined;
  return step.moment.effects.some(({ type }) => type === 'Reply')
    ? undefined
    : `${who} ${describeTimers(step.timers)}`;
}
