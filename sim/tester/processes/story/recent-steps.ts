/**
 * Chooses the rows of a failure report by time, for programs whose protocol has no parser. Of a long run it keeps the rows around
 * each fault, the last rows of each host, and the rows before the failure.
 */

import type { Timeline } from '../../../trace/timeline.js';
import type { RunFacts } from '../../../story/facts.js';
import { faultStory } from '../../../story/fault-entries.js';
import { foldHeartbeats } from './heartbeats.js';
import { repeatsIn, shapeOf, shapesOf } from '../../../story/repeats.js';
import { counted, MAX_STEPS, type Entry, type Story } from '../../../story/rows.js';

const STEPS = { beforeFault: 4, afterFault: 6, atEnd: 24, ofHost: 3 };
/** Steps are shown around at most this many rows of faults, the last ones of the run. */
const FAULT_ROWS = 6;

export function nearFaultsAndEnd(
  timeline: Timeline,
  facts: RunFacts,
  all: readonly Entry[],
  endUs: number,
  fromUs = 0,
): Story {
  const faults = faultStory(timeline, facts, { focusUs: endUs, fromUs, endUs });
  // Steps that repeat for ever in a stall are left out here. The report shows them once, as what the host keeps repeating.
  const endless = new Set(facts.stall === undefined ? [] : repeatsIn(timeline, all).map(shapeOf));
  const finite =
    endless.size === 0 ? withoutRetries(timeline, all) : all.filter((step) => !endless.has(shapeOf(step)));
  const steps = foldHeartbeats(finite);
  const places = faults.entries
    .map(
      (fault) => steps.findLastIndex(({ atUs, place }) => (atUs - fault.atUs || place - fault.place) < 0) + 1,
    )
    .sort((a, b) => a - b)
    .slice(-FAULT_ROWS);
  const lastOfHosts = (timeline.subject.names ?? [])
    .filter((_, i) => timeline.subject.background?.includes(i + 1) !== true)
    .flatMap((name) => steps.filter(({ who }) => who === name).slice(-STEPS.ofHost));
  const senders = new Set(steps.slice(-STEPS.atEnd).flatMap(({ sentIn = [] }) => sentIn));
  const told = steps.filter(
    (step, place) =>
      steps.length <= MAX_STEPS ||
      place >= steps.length - STEPS.atEnd ||
      senders.has(step.place) ||
      lastOfHosts.includes(step) ||
      places.some((at) => place >= at - STEPS.beforeFault && place < at + STEPS.afterFault),
  );
  return {
    entries: [...faults.entries, ...told],
    leftOut: [
      ...faults.leftOut,
      ...counted(steps.length - told.length, 'step', 'far from the faults and the failure'),
      ...counted(finite.length - steps.length, 'step', 'that recur at a steady rate'),
      ...counted(all.length - finite.length, 'step', 'of the kinds that repeat until the end'),
    ],
  };
}

/**
 * Removes the steps after the end of the faults that only repeat an earlier step. This applies only if the broken property is one
 * that fails after many retries (`retriedProperties`).
 */
function withoutRetries({ trace, subject }: Timeline, entries: readonly Entry[]): readonly Entry[] {
  const { scenario, failure } = trace.header;
  if (subject.retriedProperties?.includes(failure?.property ?? '') !== true) return entries;
  // Without faults, repeats are removed from the whole run. But not if shrinking has listed the operations, because then each of
  // them is needed.
  const isAllAlike = scenario.faults.length === 0 && scenario.workload.operations === undefined;
  const seen = new Set<string>();
  return entries.filter((entry) => {
    if (!isAllAlike && entry.atUs < scenario.calm.atMs * 1_000) return true;
    const before = seen.size;
    for (const shape of shapesOf(entry)) seen.add(`${entry.who} ${shape}`);
    return seen.size > before;
  });
}
