/** The length of the default seeds of the runtime. Its events cost ten times those of the core, so most of its runs are short. */

import type { Scenario } from '../../scenario/scenario.js';
import { movedTo } from '../run-length.js';

/** One seed of this many keeps its whole length. It is no divisor of the number of profiles, so each profile gets such seeds. */
const WHOLE_ONE_OF = 7;
const SHORT_FAULT_PHASE_MS = 5_000;

export function ofDefaultLength<Settings>(whole: Scenario<Settings>): Scenario<Settings> {
  const { seed, calm } = whole;
  if (seed % WHOLE_ONE_OF === 0) return whole;
  const scaled = (ms: number): number => Math.floor((ms * SHORT_FAULT_PHASE_MS) / calm.atMs);
  const atMs = SHORT_FAULT_PHASE_MS;
  const faults = whole.faults.map((fault) =>
    movedTo(fault, scaled(fault.atMs), 'untilMs' in fault ? Math.min(atMs, scaled(fault.untilMs) + 1) : atMs),
  );
  return { ...whole, faults, calm: { ...calm, atMs }, minimumMs: atMs };
}
