/** How the results of a hunt are printed. */

import type { Bug } from './bugs.js';
import { medianOf } from './statistics.js';

export interface Result {
  readonly seed: number;
  readonly property: string;
  readonly detail: string;
  /** The CPU time from the start of the process to the failure; absent where the mistake had no process of its own. */
  readonly seconds?: number;
}

export type Results = ReadonlyMap<Bug, Result | undefined>;

export function lineOf({ id }: Bug, result: Result | undefined, maxSeeds: number): string {
  if (result === undefined) return `${id}: not found in ${maxSeeds} seeds`;
  const { seed, seconds, property, detail } = result;
  const time = seconds === undefined ? '' : ` ${seconds.toFixed(1)} s,`;
  return `${id}: seed ${seed},${time} ${property}: ${detail.slice(0, 160)}`;
}

export function jsonOf(results: Results): string {
  return JSON.stringify(
    [...results].map(([{ id, category, name }, found]) => ({ id, category, name, found })),
  );
}

export function tableOf(results: Results, firstSeed: number): string {
  const lines = [
    '| subject | id | the mistake | seed | CPU seconds | found by |',
    '|---|---|---|---:|---:|---|',
  ];
  for (const [{ category, id, name, profile }, result] of results) {
    const cells =
      result === undefined
        ? ['–', '–', '–']
        : [result.seed, result.seconds?.toFixed(1) ?? '–', result.property];
    const where = profile === undefined ? '' : ` (${profile})`;
    lines.push(`| ${[category, `\`${id}\``, `${name}${where}`, ...cells].join(' | ')} |`);
  }
  return `${lines.join('\n')}\n\n${summaryOf(results, firstSeed)}`;
}

function summaryOf(results: Results, firstSeed: number): string {
  const all = [...results.values()];
  const seeds = medianOf(all.map((result) => result && result.seed - firstSeed + 1));
  const seconds = medianOf(all.map((result) => result?.seconds));
  return (
    `${all.filter((result) => result !== undefined).length} of ${all.length} found. ` +
    `Medians, misses included: ${seeds ?? '–'} seeds, ${seconds?.toFixed(1) ?? '–'} CPU seconds.`
  );
}
