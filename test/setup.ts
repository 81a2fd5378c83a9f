/** Runs before each test file. */

import { fileURLToPath } from 'node:url';
import fc from 'fast-check';
import { runs } from './tiers.js';

// Vitest may have been started in `test`.
process.chdir(fileURLToPath(new URL('../', import.meta.url)));

// In CI, property tests have one seed, so a commit has one result. Elsewhere each run draws a new one; `PROPERTY_SEED` repeats a run.
const seed = process.env['PROPERTY_SEED'] ?? (process.env['CI'] === undefined ? undefined : '1');
fc.configureGlobal({ numRuns: runs(100), ...(seed !== undefined && { seed: Number(seed) }) });
