/**
 * The paged answers of entity subscriptions and lists, and how a client asks for the next page. Browsers use this too, so it
 * imports no Node module.
 */

import type { EventPage, PublishedEvent } from '../../../core/entities/event-page.js';

/** Begins the reason of a 404 for an entity of a known type. An unknown type gets the same status. */
export const ABSENT_ENTITY = 'this entity has';

export type { EventPage, PublishedEvent };

/** An `Idempotency-Key` with this prefix is only for the retries of one call. Its reply is not kept on disk. */
export const RETRY_KEY_PREFIX: string = 'wavetank-retry-';

/** An answer of `GET /v1/entity-ids`. It may be empty although more follow. */
export interface IdPage {
  readonly ids: readonly string[];
  /** The cursor for the next page; absent after the last one. */
  readonly cursor?: string;
}

/**
 * Yields an entity's events, page after page.
 *
 * @param ask fetches a page. It returns undefined if no node has answered, and is then called again.
 * @param lost makes the error for events that are no longer stored.
 */
export async function* followEvents<Event>(
  ask: (after: number | undefined) => Promise<EventPage<Event> | undefined>,
  first: number | undefined,
  lost: (reason: string) => Error,
): AsyncGenerator<PublishedEvent<Event>, void> {
  for (let after = first; ;) {
    const page = await ask(after);
    if (page === undefined) continue;
    yield* page.events;
    if (page.lost !== undefined) throw lost(page.lost);
    if (page.isEnded) return;
    after = page.revision;
  }
}

export async function* followIds(ask: (cursor: string) => Promise<IdPage>): AsyncGenerator<string, void> {
  for (let cursor: string | undefined = ''; cursor !== undefined;) {
    const page: IdPage = await ask(cursor);
    yield* page.ids;
    ({ cursor } = page);
  }
}
