/** How a client reaches the watches of a cluster, or of a node in this process. */

import type { WatchFrame, WatchRequest } from '../../../core/watches/frames.js';
import type { HistoryHoldAnswer, HistoryHoldRequest } from '../../../core/watches/hold-plan.js';

/** `node` is an index into the endpoints, and wraps around. Both methods throw an `Error` that says why a node was not reached. */
export interface WatchPort {
  /** Opens one stream, and yields its frames in batches. The signal ends it. */
  frames(request: WatchRequest, node: number, signal: AbortSignal): AsyncIterable<readonly WatchFrame[]>;
  holds(request: HistoryHoldRequest, node: number, signal: AbortSignal): Promise<HistoryHoldAnswer>;
  /** Aborted when the client is closed. */
  readonly closed: AbortSignal;
}
