/**
 * Removes most heartbeats from the rows of a report. A heartbeat is a step that recurs unchanged at a steady rate. The first and
 * the last heartbeat of each kind are kept. A heartbeat is also kept if its message was lost or late, or if it exchanges a
 * message with a step that is not a heartbeat.
 */

import { shapeOf, withoutFates } from '../../../story/repeats.js';
import { many, type Entry } from '../../../story/rows.js';

const MIN_BEATS = 4;
/** Steps with these words count as heartbeats even if they carry a changing counter or time. */
const NAMED = /\b(ping|pong|heartbeat|keep-?alive)\b/i;

export function foldHeartbeats(steps: readonly Entry[]): readonly Entry[] {
  const kinds = new Map<string, Entry[]>();
  for (const step of steps) {
    const isNamed = step.traits?.shapes?.every((value) => NAMED.test(value)) === true;
    if (!isNamed && step.traits?.mayBeHeartbeat !== true) continue;
    const kind = isNamed ? shapeOf(step) : `${step.who} ${withoutFates(step).join()}`;
    if (kinds.get(kind)?.push(step) === undefined) kinds.set(kind, [step]);
  }
  const series = [...kinds.values()].filter((each) => periodMsOf(each) !== undefined);
  const beats = new Set(series.flat().map(({ place }) => place));
  const causes = new Set(steps.flatMap(({ place, sentIn = [] }) => (beats.has(place) ? [] : sentIn)));
  const isIdle = ({ place, traits, sentIn = [] }: Entry): boolean =>
    !causes.has(place) && sentIn.every((sender) => beats.has(sender)) && traits?.isDisturbed !== true;
  const replaced = new Map<Entry, readonly Entry[]>();
  for (const each of series) {
    const [first] = each;
    const folded = each.slice(1, -1).filter(isIdle);
    if (first === undefined || folded.length === 0) continue;
    for (const step of folded) replaced.set(step, []);
    const remark = `again about every ${periodMsOf(each)} ms (${many(folded.length, 'time')} not shown)`;
    replaced.set(first, [{ ...first, parts: [...first.parts, remark] }]);
  }
  return steps.flatMap((step) => replaced.get(step) ?? step);
}

/** The period of a series of steps. Undefined unless most gaps are near the median; faults may disturb the others. */
function periodMsOf(series: readonly Entry[]): number | undefined {
  if (series.length < MIN_BEATS) return undefined;
  const gaps = series.slice(1).map(({ atMs }, i) => atMs - (series[i]?.atMs ?? 0));
  const median = gaps.toSorted((a, b) => a - b)[gaps.length >> 1] ?? 0;
  const steady = gaps.filter((gap) => Math.abs(gap - median) < median / 4);
  return 3 * steady.length >= 2 * gaps.length ? Number(median.toPrecision(2)) : undefined;
}
