/**
 * `wavetank/browser`: a client of entities on `fetch`. The nodes need `--allow-origin`.
 *
 * The build makes it one file without imports, so a page can load it as it is.
 */

import { readValue, writeValue } from '../../core/data/tagged-json.js';
import type { Entity } from '../../core/machine/entity.js';
import {
  followEvents,
  followIds,
  type EventPage,
  type IdPage,
  type PublishedEvent,
} from '../protocol/entity-pages.js';

/** The options of `createBrowserClient`. */
export interface BrowserClientOptions {
  /** Base URLs of some nodes. */
  readonly endpoints: readonly string[];
  /** For nodes with an access file. */
  readonly token?: string | undefined;
  /** For one call, repetitions included. Default 10,000. */
  readonly timeoutMs?: number;
}

/** A client of entities for browsers. Its calls fail with an `Error` that has a `code`, as those of `createClient` do. */
export interface BrowserClient {
  /** @param type what `defineEntity` gave, or its name. */
  entity<State = unknown, Message = unknown, Reply = unknown, Event = unknown>(
    type: Entity<State, Message, Reply, Event> | string,
    id: string,
  ): {
    ask(
      message: Message,
      options?: { readonly idempotencyKey?: string; readonly signal?: AbortSignal },
    ): Promise<Reply>;
    read(options?: {
      readonly signal?: AbortSignal;
    }): Promise<{ readonly state: State; readonly revision: number } | undefined>;
    subscribe(options?: {
      readonly after?: number;
      readonly signal?: AbortSignal;
    }): AsyncIterable<PublishedEvent<Event>>;
  };
  list(
    type: { readonly name: string } | string,
    options?: { readonly prefix?: string; readonly signal?: AbortSignal },
  ): AsyncIterable<string>;
}

const CODES: Readonly<Record<number, string>> = {
  401: 'unauthenticated',
  403: 'permissionDenied',
  404: 'notFound',
  410: 'historyUnavailable',
  422: 'handlerFailed',
};
/** Longer than a subscription waits in a node. */
const ATTEMPT_MS = 5_000;
const PAUSE_MS = 200;

interface Call {
  readonly path: string;
  readonly signal: AbortSignal | undefined;
  readonly post?: { readonly body: string; readonly key: string };
}

/**
 * Creates a client of entities for a browser. It repeats a call at the next node until one answers, and a message takes effect once.
 *
 * @throws TypeError without an endpoint.
 */
export function createBrowserClient({
  endpoints,
  token,
  timeoutMs = 10_000,
}: BrowserClientOptions): BrowserClient {
  if (!Array.isArray(endpoints) || endpoints.length === 0)
    throw new TypeError("endpoints must list the URLs of some nodes, such as ['http://127.0.0.1:2070']");
  let place = 0;

  async function attempt(
    { path, signal, post }: Call,
    leftMs: number,
  ): Promise<{ readonly status: number; readonly text: string }> {
    const limit = AbortSignal.timeout(Math.ceil(Math.min(leftMs, ATTEMPT_MS)));
    const answer = await fetch(`${String(endpoints[place]).replace(/\/+$/, '')}${path}`, {
      ...(post && { method: 'POST', body: post.body }),
      headers: {
        ...(post && { 'content-type': 'application/json', 'idempotency-key': post.key }),
        ...(token !== undefined && { authorization: `Bearer ${token}` }),
      },
      signal: signal === undefined ? limit : AbortSignal.any([signal, limit]),
    });
    return { status: answer.status, text: await answer.text() };
  }

  async function request<Answer>(call: Call): Promise<Answer> {
    const deadline = performance.now() + timeoutMs;
    let reason = '';
    let mayHaveHappened = false;
    for (
      let leftMs = timeoutMs;
      leftMs > 0 && call.signal?.aborted !== true;
      leftMs = deadline - performance.now()
    ) {
      const asked = place;
      const got = await attempt(call, leftMs).catch((error: unknown) => ({
        status: 0,
        text: `${String(error)}; is --allow-origin set?`,
      }));
      if (got.status === 200) return readValue(got.text) as Answer;
      reason = messageIn(got.text);
      const isRefused = got.status >= 400 && got.status < 500 && got.status !== 408;
      // 410: the message may have been handled, with a reply that is no longer kept.
      mayHaveHappened ||= call.post !== undefined && (!isRefused || got.status === 410);
      if (isRefused && got.status !== 429)
        throw failure(CODES[got.status] ?? 'invalidInput', reason, mayHaveHappened);
      if (place === asked) place = (place + 1) % endpoints.length;
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS * Math.random()));
    }
    if (call.signal?.aborted === true) throw failure('cancelled', 'cancelled by the caller', mayHaveHappened);
    throw failure('unavailable', `gave up after ${timeoutMs} ms (${reason})`, mayHaveHappened);
  }

  return {
    entity(type, id) {
      const name = nameOf(type);
      // A browser would take these for steps of a path, even in escapes.
      if (id === '.' || id === '..') throw new TypeError('a browser cannot use the ids "." and ".."');
      const path = `/v1/entities/${encodeURIComponent(name)}/${encodeURIComponent(id)}`;
      return {
        async ask(message, { idempotencyKey = randomKey(), signal } = {}) {
          if (!/^[!-~]+$/.test(idempotencyKey))
            throw new TypeError('idempotencyKey must be printable ASCII, without spaces');
          const post = { body: writeValue(message, 'the message'), key: idempotencyKey };
          return (await request<{ readonly reply: never }>({ path, signal, post })).reply;
        },
        read: ({ signal } = {}) =>
          request<never>({ path, signal }).catch((error: Error) => {
            if (codeOf(error) !== 'notFound' || !error.message.startsWith('this entity')) throw error;
            return undefined;
          }),
        subscribe: ({ after: first, signal } = {}) =>
          followEvents(
            (after) =>
              request<EventPage<never>>({
                path: pathOf('events', { name, id, after: `${after ?? ''}` }),
                signal,
              }).catch((error: unknown) => {
                if (codeOf(error) !== 'unavailable') throw error;
                return undefined;
              }),
            first,
            (reason) => failure('historyUnavailable', reason, false),
          ),
      };
    },
    list: (type, { prefix = '', signal } = {}) =>
      followIds((cursor) =>
        request<IdPage>({ path: pathOf('ids', { name: nameOf(type), prefix, cursor }), signal }),
      ),
  };
}

function nameOf(type: { readonly name: string } | string): string {
  return typeof type === 'string' ? type : type.name;
}

function pathOf(what: string, query: Record<string, string>): string {
  return `/v1/entity-${what}?${new URLSearchParams(query).toString()}`;
}

/** `randomUUID` exists only on pages with TLS. */
function randomKey(): string {
  return crypto.getRandomValues(new Uint32Array(4)).join('-');
}

function messageIn(text: string): string {
  try {
    return String((JSON.parse(text) as { readonly message: unknown }).message);
  } catch {
    return text.slice(0, 200);
  }
}

function failure(code: string, reason: string, isOutcomeUnknown: boolean): Error {
  return Object.assign(new Error(reason), { code, isOutcomeUnknown });
}

function codeOf(error: unknown): unknown {
  return (error as { readonly code?: unknown }).code;
}
