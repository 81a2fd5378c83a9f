/** The entry files of a sweep's worker threads. */

import { existsSync } from 'node:fs';

/**
 * The unbundled worker, for a user's system. That system imports the simulator's modules, and the worker must use the same
 * instances of them.
 */
export const USER_WORKER = new URL('./sweep-worker.js', import.meta.url);

const BUNDLE = new URL('./sweep-worker.bundle.js', import.meta.url);

/**
 * The worker for the store. A checkout has it bundled into one file, which runs faster. The package leaves that file out, because it is
 * a second copy of the simulator and the core.
 */
export const STORE_WORKER = existsSync(BUNDLE) ? BUNDLE : USER_WORKER;
