/**
 * V8's flags for a short sweep of seeds, or a single run. Results do not depend on them.
 *
 * Each of the first scenarios takes new paths through the code, so V8 compiles the same functions again and again, on cores that
 * the simulations need. Less inlining makes each compilation cheaper, and optimizing later makes them fewer. The code is slower
 * then, so a long sweep keeps the defaults.
 */

import { setFlagsFromString } from 'node:v8';

export const SHORT_SWEEP_FLAGS: readonly string[] = [
  '--max-inlined-bytecode-size-cumulative=100',
  // Only the V8 of Node.js 20 has this flag.
  ...(process.versions.node.startsWith('20.') ? ['--interrupt-budget=500000'] : []),
];

const SHORT_SWEEP_SEEDS = 200;

/** Must be called before the workers start. */
export function tuneV8ForSweep(seedsPerWorker: number): void {
  if (seedsPerWorker <= SHORT_SWEEP_SEEDS) for (const flag of SHORT_SWEEP_FLAGS) setFlagsFromString(flag);
}
