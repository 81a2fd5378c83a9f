import { defined } from '../../../support/defined.js';
import { BUGS } from '../../../tools/bug-bank/bugs.js';
import { shrinkMutant, type ShrunkMutant } from './shrink-mutant.js';

/** A seed that finds each bug, and the faults and operations of a minimum that was made by hand. */
export const MINIMA = {
  'figure-8': { seed: 5, faults: 1, operations: 1 },
  'vote-before-durable': { seed: 1, faults: 0, operations: 0 },
  'retries-unknown': { seed: 3, faults: 0, operations: 1 },
} as const;

export function shrinkPlanted(id: keyof typeof MINIMA): ShrunkMutant['shrunk'] {
  const mutant = defined(BUGS.find((bug) => bug.id === id));
  return defined(shrinkMutant(mutant, { seed: MINIMA[id].seed, maxRuns: 1_500 })).shrunk;
}
