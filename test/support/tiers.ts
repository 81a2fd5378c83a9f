/**
 * The tier in which the tests run, and the means to make a test file cheaper in the shorter tiers.
 *
 * The long tier runs each test file that imports this module. So only test files may import it.
 */

import { describe, it, type TestFunction } from 'vitest';
import { TIERS, type Tier } from './tier-files.js';

/** `vitest.config.ts` sets the variable. Without it, a file runs in full. */
const TIER: Tier = TIERS.find((tier) => tier === process.env['TEST_TIER']) ?? 'long';

/** Whether `runs` gives the full number. An assertion that counts what the runs reached holds only then. */
export const IS_FULL = TIER === 'long';

/**
 * The number of runs of a property, or of seeds of a loop.
 *
 * @param full the number in the long tier.
 * @param standard the number in `npm test` and the gate tier. The quick tier takes at most 10 of these.
 */
export function runs(full: number, standard = Math.min(full, 100)): number {
  return { quick: Math.min(standard, 10), standard, gate: standard, long: full }[TIER];
}

type Definer<Api extends typeof it | typeof describe> = Pick<Api, 'each'> &
  ((name: string, body: Api extends typeof it ? TestFunction : () => void) => void);

interface Definers {
  readonly it: Definer<typeof it>;
  readonly describe: Definer<typeof describe>;
}

function from(first: Tier): Definers {
  if (TIERS.indexOf(TIER) >= TIERS.indexOf(first)) return { it, describe };
  const omit = Object.assign(() => undefined, { each: () => () => undefined });
  return { it: omit, describe: omit };
}

/** `standard.it(…)` and `standard.describe(…)` define tests that are too slow for the quick tier. */
export const standard = from('standard');

/** `long.it(…)` and `long.describe(…)` define tests that are too slow for `npm test` and the gate tier. */
export const long = from('long');
