/** The order in which test files start. */

import { createHash } from 'node:crypto';

/** The tests that only compute. All others use the real clock, so they fail more often and run first. */
const COMPUTING = /^test\/(core|sim|machines|project|tools\/(bug-bank|reference))\//;

/** The slowest files. They start first within their group, so that no worker runs one alone at the end. */
export const LONGEST: readonly string[] = [
  'test/upgrades/rolling-upgrade.long.test.ts',
  'test/upgrades/machines.long.test.ts',
  'test/runtime-node/adapter/host/stopped-code.test.ts',
  'test/runtime-node/service/check/mistakes.test.ts',
  'test/guides/guides.test.ts',
  'test/runtime-node/examples.test.ts',
  'test/runtime-node/tester/programs/heap.long.test.ts',
  'test/runtime-node/cli/sim.test.ts',
  'test/outside/database-bugs.test.ts',
  'test/outside/packed-guides.test.ts',
  'test/tools/bug-bank/bug-bank.test.ts',
  'test/project/package.long.test.ts',
  'test/sim/store/sweep.long.test.ts',
  'test/sim/search/planted-bugs.long.test.ts',
  'test/sim/store/trace/corpus.test.ts',
];

/** Code that has seen frozen objects stays slower in its worker, so these run last. */
const FREEZING = ['test/sim/store/purity.', 'test/core/'];

/** A file with a lower rank starts earlier. The path is from the project's root. */
export function rankOf(file: string): number {
  const freezing = FREEZING.findIndex((start) => file.startsWith(start));
  if (freezing >= 0) return 4 + freezing;
  return (COMPUTING.test(file) ? 2 : 0) + (LONGEST.includes(file) ? 0 : 1);
}

/** The rank in a shuffled order. Two files keep their order when others are left out. */
export function shuffledRankOf(file: string, seed: number): number {
  return createHash('sha256').update(`${seed} ${file}`).digest().readUInt32BE();
}
