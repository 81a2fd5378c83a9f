/** Finds the steps that repeat for ever in a run that stalls. */

import type { Timeline } from '../trace/timeline.js';
import type { Entry } from './rows.js';

export const MIN_REPEATS = 3;

/** The last step of each kind that recurs in the second half of the fault-free phase. */
export function repeatsIn(timeline: Timeline, entries: readonly Entry[]): readonly Entry[] {
  const { scenario, failure } = timeline.trace.header;
  const fromUs = (scenario.calm.atMs * 1_000 + (failure?.atUs ?? 0)) / 2;
  const kinds = new Map<string, { readonly entry: Entry; readonly count: number }>();
  for (const entry of entries.filter(({ atUs }) => atUs >= fromUs)) {
    const shape = shapeOf(entry);
    kinds.set(shape, { entry, count: (kinds.get(shape)?.count ?? 0) + 1 });
  }
  return [...kinds.values()].filter(({ count }) => count >= MIN_REPEATS).map(({ entry }) => entry);
}

/** A key for grouping similar rows. It ignores whether messages were lost or late, values, and all numbers except those of nodes. */
export function shapeOf(entry: Entry): string {
  return `${entry.who} ${entry.traits?.senders?.join() ?? ''} ${shapesOf(entry).join()}`;
}

/** Stands for a host in `Traits.shapes`, so that its name has no effect on which rows are alike. It has no digit, so `shapesOf` keeps it. */
export function shapeOfHost(node: number): string {
  return `<${'#'.repeat(node)}>`;
}

export function withoutFates({ parts, traits }: Entry): readonly string[] {
  return traits?.plain ?? parts;
}

export function shapesOf(entry: Entry): readonly string[] {
  return entry.traits?.shapes?.map((value) => value.replaceAll(/\b\w*\d\w*/g, '0')) ?? withoutFates(entry);
}
