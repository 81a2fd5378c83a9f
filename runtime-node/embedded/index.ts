/** `wavetank/embedded`: a node in your own process. */

export type { WavetankClient } from '../client/client.js';
export { isWavetankError, WavetankError, type WavetankErrorCode } from '../client/common/error.js';
export { startEmbedded, type EmbeddedNode } from '../store/embedded/embedded.js';
export type { EmbeddedOptions } from '../store/embedded/start-node.js';
export { StartRefused } from '../support/start-refused.js';
export type { WatchSettings } from '../http/watch-limits.js';
