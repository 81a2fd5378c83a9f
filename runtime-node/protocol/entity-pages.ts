/** The answers of subscriptions and lists of entities, and how a client goes from one to the next. It needs nothing of Node. */

/** An answer of `GET /v1/entity-events`. */
export interface EventPage<Event = unknown> {
  /** All events of the revisions after the one that was asked for, up to `revision`. */
  readonly events: readonly PublishedEvent<Event>[];
  /** The `after` of the next request. */
  readonly revision: number;
  /** The entity was destroyed in `revision`. */
  readonly isEnded?: true;
  /** Why the next events are no longer known. */
  readonly lost?: string;
}

/** An event of an entity, and the revision that published it. */
export interface PublishedEvent<Event> {
  readonly revision: number;
  readonly event: Event;
}

/** An answer of `GET /v1/entity-ids`. It may be empty although more follow. */
export interface IdPage {
  readonly ids: readonly string[];
  /** For the next page; absent after the last one. */
  readonly cursor?: string;
}

/**
 * @param ask gives undefined when no node has answered; then it is called again.
 * @param lost makes the error for events that are gone.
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
