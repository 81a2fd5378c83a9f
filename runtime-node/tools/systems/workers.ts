/** The entry file of a sweep's worker threads. */
export const SWEEP_WORKER = new URL('./sweep-worker.js', import.meta.url);
