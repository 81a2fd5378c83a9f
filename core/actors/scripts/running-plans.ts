/**
 * The plans of the long scripts that are running. Together they stay within `planBytes`. Runs of the same text share one plan, so
 * only a new text can be refused. Short scripts are not counted: the limit on the number of scripts bounds them.
 */

import {
  emptyOrderedMap,
  mapDelete,
  mapGet,
  mapSet,
  type OrderedMap,
} from '../../collections/ordered-map.js';
import {
  emptyRadixArray,
  radixDelete,
  radixGet,
  radixSet,
  type RadixArray,
} from '../../collections/radix-array.js';
import { present } from '../../machine/assert.js';
import type { Plan } from '../../script/plan.js';
import { SMALL_HOLDING_BYTES } from '../holdings.js';

export interface RunningPlans {
  readonly bySource: OrderedMap<{ readonly source: string; readonly plan: Plan; readonly runs: number }>;
  /** By the number of a run. */
  readonly sources: RadixArray<string>;
  readonly bytes: number;
}

export const PLAN_BYTES_PER_CHARACTER = 50;
const NO_PLANS: RunningPlans = { bySource: emptyOrderedMap(), sources: emptyRadixArray(), bytes: 0 };

export function isLongScript(script: Uint8Array, share: number): boolean {
  return PLAN_BYTES_PER_CHARACTER * script.length > Math.min(SMALL_HOLDING_BYTES, share);
}

export function runningPlan(plans: RunningPlans | undefined, source: string): Plan | undefined {
  return plans && mapGet(plans.bySource, source)?.plan;
}

export function withRun(
  plans: RunningPlans | undefined,
  number: number,
  source: string,
  plan: Plan,
): RunningPlans {
  const { bySource, sources, bytes } = plans ?? NO_PLANS;
  const known = mapGet(bySource, source) ?? { source, plan, runs: 0 };
  return {
    bySource: mapSet(bySource, known.source, { ...known, runs: known.runs + 1 }),
    sources: radixSet(sources, number, known.source),
    bytes: known.runs > 0 ? bytes : bytes + PLAN_BYTES_PER_CHARACTER * source.length,
  };
}

export function withoutRun(plans: RunningPlans, number: number): RunningPlans {
  const { bySource, sources, bytes } = plans;
  const source = radixGet(sources, number);
  if (source === undefined) return plans;
  const known = present(mapGet(bySource, source), () => `the plan of script ${number} is not counted`);
  const isLast = known.runs === 1;
  return {
    bySource: isLast
      ? mapDelete(bySource, source)
      : mapSet(bySource, source, { ...known, runs: known.runs - 1 }),
    sources: radixDelete(sources, number),
    bytes: isLast ? bytes - PLAN_BYTES_PER_CHARACTER * source.length : bytes,
  };
}
