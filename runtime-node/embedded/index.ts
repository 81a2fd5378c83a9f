/** `wavetank/embedded`: a node in your own process. */

export type { WavetankClient } from '../store/client/client.js';
export { isWavetankError, WavetankError, type WavetankErrorCode } from '../service/client/error.js';
export { startEmbedded, type EmbeddedNode } from '../store/embedded/embedded.js';
export type { EmbeddedOptions } from '../store/embedded/start-node.js';
export { StartRefused } from '../adapter/support/start-refused.js';
export type { WatchSettings } from '../service/http/watch-limits.js';
