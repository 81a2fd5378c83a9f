/** The story of a system that tells its own steps. Of a long run it has the last steps, and the last of those whom the failure names. */

import type { Narration } from '../system/narration.js';
import type { Timeline } from '../trace/timeline.js';
import type { RunFacts } from './facts.js';
import { faultStory } from './fault-entries.js';
import { CHOSEN_STEPS, counted, MAX_STEPS, type Entry, type Story } from './rows.js';

export function narratedStory(timeline: Timeline, facts: RunFacts, { steps }: Narration): Story {
  const [headline = ''] = timeline.trace.header.failure?.detail.split('\n', 1) ?? [];
  const last = steps.at(-1);
  const named = steps
    .filter(({ who }) => who === last?.who || headline.includes(who))
    .slice(-CHOSEN_STEPS / 2);
  const told = steps.filter(
    (step, i) => steps.length <= MAX_STEPS || i >= steps.length - CHOSEN_STEPS / 2 || named.includes(step),
  );
  const endUs = facts.stall === undefined ? (last?.atUs ?? 0) : Infinity;
  const faults = faultStory(timeline, facts, { focusUs: last?.atUs ?? 0, endUs });
  const entries = told.map(({ atUs, atMs, line, isOfNode, sentIn, who, parts }): Entry => ({
    ...(isOfNode && { step: line }),
    ...(sentIn !== undefined && { sentIn: [sentIn] }),
    atUs,
    atMs,
    place: line,
    who,
    parts: parts(),
  }));
  return {
    entries: [...faults.entries, ...entries],
    leftOut: [...faults.leftOut, ...counted(steps.length - told.length, 'step', 'further from the failure')],
  };
}
