/** The options with which a group works well in one data centre. */

import type { RaftOptions } from './state.js';

/** The store's timeouts and limits. Leases and quiescence are off, because both need more of the caller. */
export const DEFAULT_RAFT_OPTIONS: RaftOptions = {
  heartbeatIntervalMs: 100,
  electionTimeoutMs: 600,
  maxAppendBytes: 1 << 20,
  maxInflightAppends: 16,
  maxInflightBytes: 16 << 20,
  maxUncommittedBytes: 64 << 20,
  maxKeepEntries: 50_000,
  maxKeepBytes: 64 << 20,
  maxPromotionLag: 1_000,
  leaseMs: 0,
  maxClockDriftPercent: 1,
  quiesceAfterMs: 0,
};

/** The `appendFallbackMs` of real nodes. */
export const APPEND_FALLBACK_MS = 20;
/** Their `minAppendFallbackMs`. Clocks count whole milliseconds, so a wait of 1 could end at once. */
export const MIN_APPEND_FALLBACK_MS = 2;
