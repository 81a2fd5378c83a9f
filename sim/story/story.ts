/** A failing run in order of time, in a bounded number of rows: the faults, and the steps that matter most. */

import { momentAt, type Timeline } from '../trace/timeline.js';
import type { RunFacts } from './facts.js';
import { faultEntries, isCutAt, type FaultEntry } from './fault-entries.js';
import type { Focus } from './focus.js';
import { trafficOf } from './messages.js';
import { render, rowsOf, wrap, type Entry } from './rows.js';
import { stepsOf, tellStep } from './steps.js';
import { weighSteps } from './weights.js';

export interface Story {
  /** The line of the focus alone. */
  readonly focus: readonly string[];
  readonly rows: readonly string[];
  /** Says what is left out. */
  readonly rest: readonly string[];
}

const MAX_ROWS = 80;
const MAX_FAULTS = 12;
/** Only so many lines before and after the focus are looked at. */
const [LINES_BEFORE, LINES_AFTER] = [8_000, 4_000];
const MAX_FIELDS = 12;

export function tellStory(timeline: Timeline, facts: RunFacts, focus: Focus): Story {
  const traffic = trafficOf(timeline);
  const [first, last] = [Math.max(1, focus.n - LINES_BEFORE), Math.min(focus.until, focus.n + LINES_AFTER)];
  const { steps, bookkeeping } = stepsOf(timeline, first, last, [focus.n]);
  const early = focus.also.filter((n) => n < first).flatMap((n) => stepsOf(timeline, n, n, []).steps);
  const faults = faultEntries(timeline, traffic, facts, last);
  const faultTimes = faults.flatMap((entries) => entries.map(({ atUs }) => atUs)).sort((a, b) => a - b);
  const weighed = weighSteps(timeline, traffic, [...early, ...steps], focus, {
    times: faultTimes,
    isCutAt: (atUs) => isCutAt(facts, atUs),
  });
  const told = nearest(faults, momentAt(timeline, focus.n).line.at);
  let entries: readonly Entry[] = told.flat().map(ofFault);
  let focusRows: readonly string[] = [];
  const faultCount = entries.length;
  for (const step of weighed) {
    const { n, at, node } = step.moment.line;
    const entry = { atUs: at, place: n, n, nodes: [node], parts: tellStep(timeline, traffic, step) };
    if (n === focus.n)
      focusRows = rowsOf({ ...entry, parts: [`${focus.what}: ${entry.parts[0]}`, ...entry.parts.slice(1)] });
    if (step.weight < Infinity && render([...entries, entry]).length > MAX_ROWS) break;
    entries = [...entries, entry];
  }
  const skipped = weighed.length - (entries.length - faultCount);
  const fields = [
    ...new Set([...bookkeeping].map((field) => field.replace(/\[\]$/, '').replace(/^actors\./, ''))),
  ];
  const rest = [
    ...counted(faults.length - told.length, 'faults further from the failure'),
    ...counted(first - 1 + focus.until - last - early.length, 'steps far from the failure'),
    ...counted(skipped, 'steps that matter less'),
    ...counted(
      early.length + steps.length - weighed.length,
      'steps that change nothing, or only bookkeeping',
    ),
    ...(fields.length === 0
      ? []
      : [`bookkeeping: ${fields.slice(0, MAX_FIELDS).join(', ')}${fields.length > MAX_FIELDS ? ', …' : ''}`]),
  ];
  return {
    focus: focusRows,
    rows: render(entries),
    rest: rest.length === 0 ? [] : wrap('left out   ', rest, ' '.repeat(11)),
  };
}

function counted(count: number, what: string): readonly string[] {
  return count === 0 ? [] : [`${what}: ${count}`];
}

function nearest(
  faults: readonly (readonly FaultEntry[])[],
  atUs: number,
): readonly (readonly FaultEntry[])[] {
  const distance = (entries: readonly FaultEntry[]): number =>
    Math.min(...entries.map((entry) => Math.abs(entry.atUs - atUs)));
  const kept = new Set(faults.toSorted((a, b) => distance(a) - distance(b)).slice(0, MAX_FAULTS));
  return faults.filter((entries) => kept.has(entries));
}

function ofFault({ atUs, afterLine = 0, text }: FaultEntry): Entry {
  return { atUs, place: afterLine + 0.5, nodes: [], parts: [text] };
}
