/** A node in this process: what programs import as `wavetank/embedded`. */

export * from '../store/embedded/embedded.js';
export { isWavetankError, WavetankError, type WavetankErrorCode } from '../client/error.js';
export type { WavetankClient } from '../client/client.js';
export { StartRefused } from '../support/start-refused.js';
