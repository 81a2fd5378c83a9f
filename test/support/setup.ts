/** Runs before each test file. */

import { fileURLToPath } from 'node:url';
// esbuild keeps the working directory in which it is loaded. That must not be a folder that a test removes.
import 'esbuild';
import fc from 'fast-check';
import { afterAll, vi } from 'vitest';
import { runs } from './tiers.js';

// Vitest may have been started in `test`.
process.chdir(fileURLToPath(new URL('../../', import.meta.url)));

// Property tests have one seed, so a commit has one result.
const seed = Number(process.env['PROPERTY_SEED'] ?? 1);
if (!Number.isSafeInteger(seed))
  throw new Error(`PROPERTY_SEED is "${process.env['PROPERTY_SEED']}", but must be a whole number`);
fc.configureGlobal({ numRuns: runs(100), seed });

// The next file runs in the same process.
afterAll(() => void vi.useRealTimers().restoreAllMocks().unstubAllEnvs().unstubAllGlobals());
