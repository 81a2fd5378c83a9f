/**
 * The tier in which the tests run, and the means to make a test file cheaper in the shorter tiers. A test that a tier leaves
 * out counts as skipped there.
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
  const isLeftOut = TIERS.indexOf(TIER) < TIERS.indexOf(first);
  return isLeftOut ? { it: it.skip, describe: describe.skip } : { it, describe };
}

/** `standard.it(…)` and `standard.describe(…)` define tests that are too slow for the quick tier. */
export const standard = from('standard');

/** `long.it(…)` and `long.describe(…)` define tests that are too slow for `npm test` and the gate tier. */
export const long = from('long');

/** Like `it.each(rows)`. The shorter tiers run only the first `standard` rows. */
export function sampleOf<Row>(
  rows: readonly Row[],
  standard: number,
): (name: string, body: (row: Row) => void | Promise<void>) => void {
  const count = runs(rows.length, standard);
  return (name, body) => {
    it.each(rows.slice(0, count))(name, body);
    it.skip.each(rows.slice(count))(name, body);
  };
}
