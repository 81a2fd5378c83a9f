/** Bounds that are also defaults of settings. Every node reads the settings, so this file imports nothing. */

/** The highest number of holds. */
export const MAX_HOLDS = 10_000;

/** For how many further writes of its partition a request is recorded. The same on every node. */
export const RETRY_WINDOW = 32_768;
