/** Describes a short interval of a run as report rows: its faults, its steps, and the steps that received their messages. */

import { wordingOf } from '../system/form-of.js';
import { lastLine, type Timeline } from '../trace/timeline.js';
import type { InjectedFault } from './facts.js';
import { formatFault } from './fault-words.js';
import { reportFormOf } from './form.js';
import { trafficOf } from './messages.js';
import { entryAt, FAULT, rowsOf, rowsText, type Entry } from './rows.js';
import { stepEntries } from './step-words.js';
import { linesOfStep, stepsOf, type StoryStep } from './steps.js';

const PLAIN =
  'No fault begins then, and no message between nodes is lost or late. Look at small delays, and at the random numbers of the nodes.';
const MAX_STEPS = 6;
/** The number of trace lines before and after the interval's start that are examined to decide which state fields are only bookkeeping. */
const LINES_AROUND = 4_000;

/**
 * Describes the interval from `fromUs` up to, but excluding, `untilUs`. If it has too many steps, those whose messages were lost
 * or late are preferred.
 */
export function describeSpan(
  timeline: Timeline,
  injected: readonly InjectedFault[],
  fromUs: number,
  untilUs: number,
): readonly string[] {
  const facts = { injected, unhealed: [] };
  const spanned = reportFormOf(timeline).spanOf?.(timeline, facts, fromUs, untilUs - 1);
  if (spanned !== undefined) return render(spanned);
  const isInside = (atUs: number): boolean => atUs >= fromUs && atUs < untilUs;
  const traffic = trafficOf(timeline);
  const inside = timeline.moments.filter(({ line }) => isInside(line.at)).map(({ line }) => line.n);
  const isUnusual = (n: number): boolean =>
    traffic.sentBy(n).some((sent) => traffic.fateOf(sent) !== undefined);
  const own = [...inside.filter(isUnusual), ...inside.filter((n) => !isUnusual(n))].slice(0, MAX_STEPS);
  const receipts = own.flatMap((n) => traffic.sentBy(n).flatMap((sent) => sent.receipts));
  const first = inside[0] ?? 1;
  const last = Math.min(lastLine(timeline), first + LINES_AROUND);
  const steps = stepsOf(timeline, Math.max(1, first - LINES_AROUND), last, 'no bookkeeping');
  const among = (lines: readonly number[]): readonly StoryStep[] =>
    steps.filter((step) => linesOfStep(step).some((n) => lines.includes(n)));
  const effects = among(receipts.filter((n) => !own.includes(n))).filter(({ changes }) => changes.length > 0);
  const rows = render([
    ...injected
      .filter(({ atUs }) => isInside(atUs))
      .slice(0, MAX_STEPS)
      .map(({ fault, node, atUs, afterLine = 0 }) =>
        entryAt(atUs, afterLine + 0.5, FAULT, [formatFault(fault, wordingOf(timeline.subject), node)]),
      ),
    ...stepEntries(timeline, traffic, facts, [...new Set([...among(own), ...effects.slice(0, MAX_STEPS)])]),
  ]);
  const isPlain = !inside.some(isUnusual) && !injected.some(({ atUs }) => isInside(atUs));
  return isPlain ? [...rows, PLAIN] : rows;
}

function render(entries: readonly Entry[]): readonly string[] {
  return rowsText(rowsOf(entries), (ms) => `${ms.toFixed(3)} ms`);
}
