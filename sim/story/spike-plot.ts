/** The successes of a run around a spike of load, as a plot. */

import type { Scenario } from '../scenario/scenario.js';
import type { SpikeRecord } from '../scenario/lasting.js';
import { formOf } from '../system/form-of.js';
import { beginRun } from '../system/run.js';
import type { AnySystem } from '../system/system.js';
import { withoutVariant } from './divergence.js';
import { labelled } from './rows.js';

/** Each list has a count for each `stepMs`, from `firstMs` on. @opaque */
export interface SpikePlot {
  readonly firstMs: number;
  readonly stepMs: number;
  readonly arrivals: readonly number[];
  readonly successes: readonly number[];
  /** The successes of the same scenario without its variant. That run ends when its rate is back. */
  readonly fixed?: readonly number[];
  /** The top of the scale: twice the usual arrivals. The spike is cut off there, or it would flatten all else. */
  readonly top: number;
}

export function plotOf(
  { firstUs, stepUs, arrivals, successes }: SpikeRecord,
  fixed?: SpikeRecord,
): SpikePlot {
  const top = 2 * Math.max(1, arrivals.toSorted((a, b) => a - b)[arrivals.length >>> 1] ?? 1);
  const plot = { firstMs: firstUs / 1_000, stepMs: stepUs / 1_000, arrivals, successes, top };
  return fixed === undefined ? plot : { ...plot, fixed: fixed.successes };
}

export function spikeWithoutVariant(system: AnySystem, scenario: Scenario): SpikeRecord | undefined {
  return formOf(system).surround(() => {
    const run = beginRun(system, withoutVariant(scenario));
    run.advance(Infinity);
    return run.world.lasting?.spike;
  });
}

const BARS = '▁▂▃▄▅▆▇█';

export function plotLines(plot: SpikePlot | undefined): readonly string[] {
  if (plot === undefined) return [];
  const { firstMs, stepMs, arrivals, successes, fixed, top } = plot;
  const bar = (count: number): string =>
    count === 0 ? '·' : BARS.charAt(Math.min(BARS.length, Math.ceil((BARS.length * count) / top)) - 1);
  const row = (label: string, counts: readonly number[]): readonly string[] =>
    labelled(label, [counts.map(bar).join('')]);
  return [
    ...row('arrivals', arrivals),
    ...row('successes', successes),
    ...(fixed === undefined ? [] : row('fixed', fixed)),
    ...labelled('', [
      `one bar for each ${stepMs} ms from ${Math.round(firstMs)} ms on; · is none, and █ is ${top} or more`,
    ]),
  ];
}
