/**
 * The story of machines. A short run has every step. Of a long one the story has the steps before the calm if those are few, the start of
 * the calm if the run stalls, and the steps that matter most.
 */

import { lastLine, momentAt, type Timeline } from '../trace/timeline.js';
import type { RunFacts } from './facts.js';
import { faultStory, isCutAt } from './fault-entries.js';
import { focusOf, type Focus } from './focus.js';
import { trafficOf, type Traffic } from './messages.js';
import { CHOSEN_STEPS, counted, MAX_STEPS, type Story } from './rows.js';
import { stepEntries, thrownEntries } from './step-words.js';
import { linesOfStep, stepsOf, type StoryStep } from './steps.js';
import { weighSteps } from './weights.js';

/** Of a long run, only so many lines before and after the focus are looked at. */
const [LINES_BEFORE, LINES_AFTER] = [2_000, 500];
const [CALM_LINES, CALM_STEPS] = [300, 20];
const DIVERGES = 'the bug first matters here: the correct code does something else';

export function machineStory(timeline: Timeline, facts: RunFacts): Story {
  if (lastLine(timeline) === 0) return { entries: thrownEntries(timeline, facts), leftOut: [] };
  const traffic = trafficOf(timeline);
  const focus = focusOf(timeline, facts);
  const steps = everyStep(timeline, focus.until) ?? chooseSteps(timeline, traffic, facts, focus);
  const timeOf = (n: number): number => momentAt(timeline, n).line.at;
  const endUs = facts.stall === undefined ? timeOf(focus.until) : Infinity;
  const faults = faultStory(timeline, facts, { focusUs: timeOf(focus.n), endUs, traffic });
  const entries = stepEntries(timeline, traffic, facts, steps).flatMap((entry) => {
    const has = (n: number | undefined): boolean =>
      n !== undefined && (n === entry.step || n === entry.syncStep);
    const mark = [has(facts.divergence) ? DIVERGES : [], has(focus.n) ? (focus.what ?? []) : []]
      .flat()
      .join('; ');
    if (mark !== '') return { ...entry, mark };
    return entry.atUs === 0 && entry.parts.join() === 'starts' && !has(focus.n) ? [] : entry;
  });
  return {
    entries: [...faults.entries, ...entries, ...thrownEntries(timeline, facts)],
    leftOut: [
      ...faults.leftOut,
      ...counted(
        focus.until - steps.flatMap(linesOfStep).length,
        'step',
        'that repeat others, change little or are far from the failure',
      ),
      ...counted(lastLine(timeline) - focus.until, 'step', 'after the marked one'),
    ],
  };
}

/** Undefined if they are too many. */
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
  const calm = facts.stall === undefined ? [] : startOfCalm(timeline, stormy + 1, focus.until);
  const [first, last] = [Math.max(1, focus.n - LINES_BEFORE), Math.min(focus.until, focus.n + LINES_AFTER)];
  const also = [...new Set([...focus.also, facts.divergence ?? 0])].filter((n) => n > 0 && n <= focus.until);
  const far = also
    .filter((n) => n < first || n > last)
    .flatMap((n) => stepsOf(timeline, n, n, 'every field'));
  const times = facts.strikes.flatMap(({ atUs, fault }) =>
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
  const room = storm !== undefined && calm.length > 0 ? CHOSEN_STEPS / 4 : CHOSEN_STEPS;
  return [...sure, ...weighed.filter(({ moment }) => !taken.has(moment.line.n)).slice(0, room)];
}

/** A step that changes nothing is told once, because a message that is ignored may be the cause of the stall. */
function startOfCalm(timeline: Timeline, first: number, until: number): readonly StoryStep[] {
  const seen = new Set<string>();
  return stepsOf(timeline, first, Math.min(until, first + CALM_LINES), 'no bookkeeping')
    .filter(({ moment: { line, events }, changes }) => {
      const inputs = events.map((event) =>
        event.type === 'MessageReceived'
          ? `${event.from} ${timeline.subject.messageType(event.message)}`
          : event.type,
      );
      const kind = [line.node, ...inputs, ...changes.map((change) => change.text())].join();
      return !seen.has(kind) && seen.add(kind).size > 0;
    })
    .slice(0, CALM_STEPS);
}
