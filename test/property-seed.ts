/** In CI, property tests have one seed, so a commit has one result. Elsewhere each run draws a new one; `PROPERTY_SEED` repeats a run. */

import fc from 'fast-check';

const seed = process.env['PROPERTY_SEED'] ?? (process.env['CI'] === undefined ? undefined : '1');
if (seed !== undefined) fc.configureGlobal({ seed: Number(seed) });
