/**
 * The mode selects the tests: `quick`, `standard`, `gate` or `long` for a tier, `framework`, `store`, `tester` or `tools` for a product,
 * `long-…` for a part of the long tier, and `browser` or `outside` for that folder. With `built` or without a mode, every file that
 * needs only Node runs in full.
 */

import { dirname, join, relative, resolve } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { defineConfig, type Plugin } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { SHORT_SWEEP_FLAGS } from '../runtime-node/service/sweep/engine.js';
import { rankOf, shuffledRankOf } from './support/file-order.js';
import { selectionOf } from './support/modes.js';

const ROOT = dirname(import.meta.dirname);

/**
 * In most modes, tests import the product from `dist/`, and Node loads it itself. Vitest's own loader turns every
 * import into a getter, which makes simulated runs slower. In other modes, tests import the sources and need no build.
 */
const built: Plugin = {
  name: 'built',
  enforce: 'pre',
  resolveId(source, importer) {
    if (importer === undefined || !source.startsWith('.')) return undefined;
    const file = relative(ROOT, resolve(dirname(importer), source));
    return /^(core|sim|runtime-node)[/\\].*\.js$/.test(file) ? join(ROOT, 'dist', file) : undefined;
  },
};

const ENTRIES: Readonly<Record<string, string>> = {
  wavetank: 'runtime-node/wavetank.ts',
  'wavetank/core': 'core/index.ts',
  'wavetank/sim': 'sim/index.ts',
};

/** The machines of `test/machines` import the package, as users do. They must get the same copy of the simulator as their tests. */
const machinesFromSources: Plugin = {
  name: 'machines-from-sources',
  enforce: 'pre',
  resolveId(source, importer) {
    const entry = importer?.includes('/test/machines/') === true ? ENTRIES[source] : undefined;
    return entry === undefined ? undefined : join(ROOT, entry);
  },
};

const pathOf = (id: string): string => relative(ROOT, id).replaceAll('\\', '/');

function wholeNumberIn(variable: string): number | undefined {
  const text = process.env[variable];
  if (text === undefined) return undefined;
  if (!/^\d+$/.test(text)) throw new Error(`${variable} is "${text}", but must be a whole number`);
  return Number(text);
}

const ORDER_SEED = wholeNumberIn('TEST_ORDER');

/** Within a rank, Vitest starts with the files that failed or took longest in its last run, or else with the largest. */
class ByRank extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number =>
      ORDER_SEED === undefined ? rankOf(pathOf(moduleId)) : shuffledRankOf(pathOf(moduleId), ORDER_SEED);
    return (await super.sort(files)).toSorted((a, b) => rank(a) - rank(b));
  }
}

/**
 * The tests of `npm test` take new paths through the code, as the first seeds of a sweep do. No core is free for the helper threads
 * of the garbage collector, and later files need the bytecode of earlier ones.
 */
const STANDARD_FLAGS = [...SHORT_SWEEP_FLAGS, '--single-threaded-gc', '--no-flush-bytecode'];

// Vitest's own process is as short as the tests.
for (const flag of SHORT_SWEEP_FLAGS) setFlagsFromString(flag);

const PRELOAD = ['short-process.cjs', ...(wholeNumberIn('TEST_PAUSES') === undefined ? [] : ['pauses.cjs'])]
  .map((file) => `--require ${JSON.stringify(join(ROOT, 'test/support', file))}`)
  .join(' ');

/**
 * Tests say what holds, not how fast: the limits below only end a test that hangs. fast-check prints its
 * seed, with the path to the counterexample, when a property fails.
 */
export default defineConfig(({ mode }) => {
  const { files, tier, isBuilt } = selectionOf(ROOT, mode);
  return {
    root: ROOT,
    plugins: [isBuilt ? built : machinesFromSources],
    test: {
      server: { deps: { external: [/\/dist\/(core|sim|runtime-node)\//] } },
      include: [...files],
      setupFiles: ['test/support/setup.ts'],
      // Runs from the sources keep the transformed modules in `node_modules`, for the next run.
      experimental: { fsModuleCache: !isBuilt },
      pool: 'forks',
      // Tests of real time often wait. A third worker keeps two cores busy.
      maxWorkers: 3,
      // Tests are short, so cheap compilation counts more than fast code.
      execArgv: tier === 'standard' ? STANDARD_FLAGS : ['--max-inlined-bytecode-size-cumulative=100'],
      env: {
        TEST_TIER: tier,
        NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} ${PRELOAD}`,
        // Node parses this file at every start. Tests connect only to their own servers, with their own certificates.
        NODE_EXTRA_CA_CERTS: '',
      },
      sequence: { sequencer: ByRank },
      // Loading the core anew for each of some hundred files took a tenth of the whole. So helpers keep no state from file to file.
      isolate: false,
      expect: { poll: { timeout: 60_000 } },
      testTimeout: 900_000,
      hookTimeout: 900_000,
    },
  };
});
