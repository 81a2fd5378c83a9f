/**
 * `POST /v1/entity-events`: many subscriptions in one stream of server-sent events. Browsers use this too, so it imports no Node
 * module.
 */

import type { EventPage } from '../../../core/entities/event-page.js';

export interface StreamRequest {
  readonly subscriptions: readonly {
    readonly name: string;
    readonly id: string;
    /** A revision, or -1 for all events. Without it, the subscription begins at the newest revision. */
    readonly after?: number;
  }[];
}

/** The data of one event. `subscription` is the index in the request. An error, `lost` and `isEnded` end only that subscription. */
export type StreamItem = { readonly subscription: number } & (
  | EventPage
  /** As `GET /v1/entity-events` would answer. After 503, subscribe again at another node. */
  | { readonly status: number; readonly message: string }
);

/** The maximum number of subscriptions in all streams of a node together, and so also in one stream. */
export const MAX_SUBSCRIPTIONS: number = 10_000;
/** The keep-alive interval: a stream is never silent for much longer. */
export const KEEP_ALIVE_MS: number = 2_000;
