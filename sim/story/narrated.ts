/**
 * The rows of a failure report for a system that describes its own steps, as entities do. A long run is cut to its last steps,
 * plus the last steps of the entities that the failure's message names.
 */

import { assert } from '../../core/machine/assert.js';
import type { Narration } from '../system/narration.js';
import type { Timeline } from '../trace/timeline.js';
import type { RunFacts } from './facts.js';
import { faultStory } from './fault-entries.js';
import { CHOSEN_STEPS, counted, MAX_STEPS, type Entry, type Story } from './rows.js';
import { valuesIn } from './weights.js';

/** The maximum length of the chain of messages that is followed back from the last step. */
const MAX_CAUSES = 8;

export function narratedStory(timeline: Timeline, facts: RunFacts, { steps }: Narration): Story {
  const [headline = ''] = timeline.trace.header.failure?.detail.split('\n', 1) ?? [];
  // One pass from the end finds all causes only if each comes before its effect.
  for (const { step = Infinity, sentIn = 0 } of steps)
    assert(sentIn <= step, () => `step ${step} gets a message that the later step ${sentIn} sends`);
  const last = steps.at(-1);
  const words = new Set(valuesIn(headline));
  const isNamed = (who: string): boolean =>
    headline.includes(who) || valuesIn(who).some((word) => words.has(word));
  const suspects = new Set([...new Set(steps.map(({ who }) => who))].filter(isNamed));
  const own = new Set(
    steps.flatMap(({ who, step = 0 }) =>
      (suspects.size === 0 ? who === last?.who : suspects.has(who)) ? step : [],
    ),
  );
  const named = steps
    .filter(({ step = -1, sentIn = -1 }) => own.has(step) || own.has(sentIn))
    .slice(-CHOSEN_STEPS / 2);
  const causes = new Set([last?.sentIn]);
  for (const { step = 0, sentIn } of steps.toReversed())
    if (causes.has(step) && causes.size < MAX_CAUSES) causes.add(sentIn);
  const told = steps.filter(
    (step, i) =>
      steps.length <= MAX_STEPS ||
      i >= steps.length - CHOSEN_STEPS / 2 ||
      named.includes(step) ||
      causes.has(step.step ?? 0),
  );
  const endUs = facts.stall === undefined ? (last?.atUs ?? 0) : Infinity;
  const faults = faultStory(timeline, facts, { focusUs: last?.atUs ?? 0, endUs });
  const ids = new Map(steps.filter(({ step }) => step !== undefined).map((step, i) => [step, i + 1]));
  const entries = told
    .map((step) => ({ ...step, parts: step.parts(), taken: ids.get(step) ?? 0 }))
    .map(({ atUs, atMs, line, step, taken, sentIn, who, parts }): Entry => ({
      ...(step !== undefined && { step, line, taken }),
      ...(sentIn !== undefined && { sentIn: [sentIn], cites: [sentIn] }),
      atUs,
      atMs,
      place: line,
      who,
      parts,
      traits: { shapes: parts },
    }));
  return {
    entries: [...faults.entries, ...entries],
    leftOut: [...faults.leftOut, ...counted(steps.length - told.length, 'step', 'further from the failure')],
  };
}
