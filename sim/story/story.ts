/**
 * Makes the rows of a failure report for a run of state machines. A short run is shown in full. Of a long one it shows the steps
 * of the fault phase if those are few, the first steps after that phase, and the steps that matter most.
 */

import { lastLine, momentAt, type Timeline } from '../trace/timeline.js';
import { markOf } from './divergence.js';
import type { RunFacts } from './facts.js';
import { faultStory, isCutAt } from './fault-entries.js';
import { focusOf, type Focus } from './focus.js';
import { idleRepeats, knownKinds, withFolded, type Folds } from './folding.js';
import { describeHidden } from './hidden-fields.js';
import { trafficOf, type Traffic } from './messages.js';
import { CHOSEN_STEPS, counted, MAX_STEPS, type Entry, type Story } from './rows.js';
import { citedBy, stepEntries, thrownEntries } from './step-words.js';
import { linesOfStep, stepsOf, type StoryStep } from './steps.js';
import { kindOf, weighSteps } from './weights.js';

/** In a long run, steps are chosen only from this many trace lines before and after the line that the failure is about. */
const [LINES_BEFORE, LINES_AFTER] = [2_000, 500];
const [CALM_LINES, CALM_STEPS] = [600, 50];
const MAX_CITED = 12;

export function machineStory(timeline: Timeline, facts: RunFacts): Story {
  if (lastLine(timeline) === 0) return { entries: thrownEntries(timeline, facts), leftOut: [] };
  const traffic = trafficOf(timeline);
  const focus = focusOf(timeline, facts);
  const chosen = everyStep(timeline, focus.until) ?? chooseSteps(timeline, traffic, facts, focus);
  const last = Math.max(...chosen.map(({ moment }) => moment.line.n));
  // A reader begins at the marked or the last row, and follows the steps that it names.
  const cited = chosen
    .filter((step) => linesOfStep(step).some((n) => n === focus.n || n === last))
    .flatMap((step) => citedBy(timeline, facts, step));
  const told = new Set(chosen.flatMap(linesOfStep));
  const missing = [...new Set(cited)].filter((n) => !told.has(n)).slice(-MAX_CITED);
  const steps = [...chosen, ...missing.flatMap((n) => stepsOf(timeline, n, n, 'every field'))];
  const timeOf = (n: number): number => momentAt(timeline, n).line.at;
  const endUs = facts.stall === undefined ? timeOf(focus.until) : Infinity;
  const faults = faultStory(timeline, facts, { focusUs: timeOf(focus.n), endUs, traffic });
  const rowsWith = (shown: readonly StoryStep[], folds: Folds): readonly Entry[] => {
    const entries = stepEntries(timeline, traffic, facts, shown).flatMap((entry) => {
      const has = (n: number | undefined): boolean =>
        n !== undefined && (n === entry.step || n === entry.syncStep);
      const { divergence } = facts;
      const mark = [
        divergence && has(divergence.n) ? markOf(divergence) : [],
        has(focus.n) ? (focus.what ?? []) : [],
      ]
        .flat()
        .join('; ');
      if (entry.atUs === 0 && entry.parts.join() === 'starts' && mark === '' && !has(focus.n)) return [];
      const folded = [...folds].flatMap(([step, into]) => (into === entry.step ? step : []));
      return withFolded(mark === '' ? entry : { ...entry, mark }, folded);
    });
    return [...faults.entries, ...entries, ...thrownEntries(timeline, facts)];
  };
  const folds = foldsOf(timeline, traffic, facts, steps, [
    focus.n,
    ...focus.also,
    facts.divergence?.n ?? 0,
    ...cited,
  ]);
  return {
    entries: rowsWith(
      steps.filter(({ moment }) => !folds.has(moment.line.n)),
      folds,
    ),
    ...(folds.size > 0 && { all: rowsWith(steps, new Map()) }),
    leftOut: [
      ...faults.leftOut,
      ...counted(
        focus.until - steps.flatMap(linesOfStep).length,
        'step',
        'that repeat others, change little or are far from the failure',
      ),
      ...counted(lastLine(timeline) - focus.until, 'step', 'after the marked one'),
      ...describeHidden(timeline),
    ],
  };
}

/** @param lines those that must keep their rows. */
function foldsOf(
  timeline: Timeline,
  traffic: Traffic,
  facts: RunFacts,
  chosen: readonly StoryStep[],
  lines: readonly number[],
): Folds {
  const steps = chosen.toSorted((a, b) => a.moment.line.n - b.moment.line.n);
  const needed = steps.flatMap((step) =>
    linesOfStep(step).some((n) => lines.includes(n)) ? step.moment.line.n : [],
  );
  return facts.stall !== undefined && steps.length > CHOSEN_STEPS
    ? knownKinds(timeline, steps, needed)
    : idleRepeats(steps, stepEntries(timeline, traffic, facts, steps, 'no fates'), needed);
}

/** All steps up to trace line `last`; undefined if they are too many to show. */
function everyStep(timeline: Timeline, last: number): readonly StoryStep[] | undefined {
  if (last > 2 * MAX_STEPS) return undefined;
  const steps = stepsOf(timeline, 1, last, 'every field');
  return steps.length <= MAX_STEPS ? steps : undefined;
}

function chooseSteps(
  timeline: Timeline,
  traffic: Traffic,
  facts: RunFacts,
  focus: Focus,
): readonly StoryStep[] {
  const calmUs = timeline.trace.header.scenario.calm.atMs * 1_000;
  const stormy = Math.min(focus.until, timeline.moments.findLastIndex(({ line }) => line.at < calmUs) + 1);
  const storm = everyStep(timeline, stormy);
  // If the fault phase has few steps, the cause is just as likely in the first steps after it.
  const calmSteps = storm !== undefined ? CALM_STEPS : facts.stall === undefined ? 0 : CHOSEN_STEPS / 4;
  const calm = calmSteps === 0 ? [] : startOfCalm(timeline, stormy + 1, focus.until).slice(0, calmSteps);
  const [first, last] = [Math.max(1, focus.n - LINES_BEFORE), Math.min(focus.until, focus.n + LINES_AFTER)];
  const also = [...new Set([...focus.also, facts.divergence?.n ?? 0])].filter(
    (n) => n > 0 && n <= focus.until,
  );
  const far = also
    .filter((n) => n < first || n > last)
    .flatMap((n) => stepsOf(timeline, n, n, 'every field'));
  const times = facts.injected.flatMap(({ atUs, fault }) =>
    'untilMs' in fault ? [atUs, fault.untilMs * 1_000] : atUs,
  );
  const weighed = weighSteps(
    timeline,
    traffic,
    [...far, ...stepsOf(timeline, first, last, 'no bookkeeping')],
    { ...focus, also },
    {
      times: times.sort((a, b) => a - b),
      isCutAt: (atUs) => isCutAt(facts, atUs),
    },
  );
  const sure = [...(storm ?? []), ...calm];
  const taken = new Set(sure.flatMap(linesOfStep));
  const budget = Math.max(CHOSEN_STEPS / 4, CHOSEN_STEPS - sure.length);
  return [...sure, ...weighed.filter(({ moment }) => !taken.has(moment.line.n)).slice(0, budget)];
}

/**
 * The first step of each kind after the faults have ended. A message that changes nothing counts too, because ignoring it may be
 * the bug.
 */
function startOfCalm(timeline: Timeline, first: number, until: number): readonly StoryStep[] {
  const seen = new Set<string>();
  return stepsOf(timeline, first, Math.min(until, first + CALM_LINES), 'no bookkeeping').filter(
    ({ moment: { line, events }, changes }) => {
      const types = events.flatMap((event) =>
        event.type === 'MessageReceived' ? timeline.subject.messageType(event.message) : [],
      );
      if (changes.length === 0 && types.length === 0) return !('turn' in line);
      const kind = [...types, ...changes.map((change) => `${line.node} ${kindOf(change)}`)].join();
      return !seen.has(kind) && seen.add(kind).size > 0;
    },
  );
}
