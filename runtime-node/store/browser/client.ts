/** A client of entities on `fetch`. The nodes need `--allow-origin`. */

import { writeValue } from '../../../core/data/tagged-json.js';
import { entityKey } from '../../../core/operations/entity-command.js';
import type { Entity } from '../../../core/machine/entity.js';
import {
  ABSENT_ENTITY,
  followIds,
  RETRY_KEY_PREFIX,
  type IdPage,
  type PublishedEvent,
} from '../protocol/entity-pages.js';
import { runHandleOver, type Limits, type RunHandle, type WorkflowType } from '../protocol/run-handle.js';
import { followRuns, queryOf, type ListedRun, type RunFilter } from '../protocol/run-views.js';
import { codeOf, connect, failure, pathOf, pause } from './requests.js';
import { createSubscriptions } from './subscriptions.js';
import { LIMITS, RUN_FILTER, runCalls } from '../protocol/run-options.js';
import { ANY, refuseUnknown, type Known } from '../../../core/machine/known-options.js';
import { checkingCalls, type Calls, type Refuse } from '../../adapter/support/checking-calls.js';
import { NUMBER, TEXT } from '../../../core/machine/value-checks.js';

/** The options of `createBrowserClient`. */
export interface BrowserClientOptions {
  /** Base URLs of some nodes. */
  readonly endpoints: readonly string[];
  /** The token for nodes with an access file. A function is called for each request, so it can renew a JWT. */
  readonly token?: string | undefined | (() => string | undefined | Promise<string | undefined>);
  /** The timeout of one call, retries included. Default 10,000. */
  readonly timeoutMs?: number;
}

/** A client of entities for browsers. Its calls fail with an `Error` that has a `code`, as those of `createClient` do. */
export interface BrowserClient {
  /** One run of a workflow. @param type the result of `defineWorkflow`, or the workflow's name. */
  workflow<In = unknown, Out = unknown, Signal = unknown>(
    type: WorkflowType<In, Out, Signal> | string,
    id: string,
  ): RunHandle<In, Out, Signal>;
  /** The runs of a workflow, in no order. */
  runs(type: { readonly name: string } | string, options?: Limits & RunFilter): AsyncIterable<ListedRun>;
  /** One entity. @param type the result of `defineEntity`, or the type's name. */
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
    /** All subscriptions of a client share one connection. */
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

/**
 * Creates a client of entities for a browser. It repeats a call at the next node until one answers, and a message takes effect once,
 * within the limits in `runtime-node/docs/retries.md`.
 *
 * @throws TypeError without an endpoint.
 */
export function createBrowserClient(given: BrowserClientOptions): BrowserClient {
  refuseUnknown('createBrowserClient', given, OPTIONS);
  const { endpoints, token, timeoutMs = 10_000 } = given;
  if (!Array.isArray(endpoints) || endpoints.length === 0)
    throw new TypeError("endpoints must list the URLs of some nodes, such as ['http://127.0.0.1:2070']");
  const nodes = connect(endpoints, token, timeoutMs);
  const subscribe = createSubscriptions(nodes);

  async function post(
    { name, id }: { readonly name: string; readonly id: string },
    message: unknown,
    { idempotencyKey: key = randomKey(), signal }: Limits & { readonly idempotencyKey?: string } = {},
  ): Promise<{ readonly reply: never; readonly warning?: string }> {
    if (!/^[!-~]+$/.test(key)) throw new TypeError('idempotencyKey must be printable ASCII, without spaces');
    const markedFor = key.startsWith(RETRY_KEY_PREFIX) ? entityKey(name, id) : undefined;
    const body = writeValue(message, 'the message');
    return nodes.request({ path: pathOfEntity(name, id), signal, post: { body, key }, markedFor });
  }
  const get = <Answer>(path: string, query: object, { signal }: Limits = {}): Promise<Answer> =>
    nodes.request({ path: `${path}?${new URLSearchParams(queryOf(query)).toString()}`, signal });

  return withCheckedOptions({
    workflow<In, Out, Signal>(
      type: WorkflowType<In, Out, Signal> | string,
      id: string,
    ): RunHandle<In, Out, Signal> {
      const name = nameOf(type);
      checkId(id);
      return runHandleOver<In, Out, Signal, Limits>({
        send: async (message, options) => (await post({ name, id }, message, options)).warning,
        read: (query, options) => get('/v1/workflow-run', { name, id, ...query }, options),
        failure,
        sleep: pause,
      });
    },
    runs(type: { readonly name: string } | string, options: Limits & RunFilter = {}) {
      const { status, olderThanMs, version, prefix } = options;
      const query = { name: nameOf(type), status, olderThanMs, version, prefix };
      return followRuns((cursor) => get('/v1/workflow-runs', { ...query, cursor }, options));
    },
    entity(type, id) {
      const name = nameOf(type);
      const path = pathOfEntity(name, id);
      return {
        ask: async (message, options) => (await post({ name, id }, message, options)).reply,
        read: ({ signal } = {}) =>
          nodes.request<never>({ path, signal }).catch((error: Error) => {
            if (codeOf(error) !== 'notFound' || !error.message.startsWith(ABSENT_ENTITY)) throw error;
            return undefined;
          }),
        subscribe: ({ after, signal } = {}) =>
          subscribe({ name, id: String(id), after, signal }) as AsyncIterable<never>,
      };
    },
    list: (type, { prefix = '', signal } = {}) =>
      followIds((cursor) =>
        nodes.request<IdPage>({ path: pathOf('ids', { name: nameOf(type), prefix, cursor }), signal }),
      ),
  });
}

const OPTIONS: Known<BrowserClientOptions> = { endpoints: ANY, token: ANY, timeoutMs: NUMBER };

const CLIENT: Calls<BrowserClient> = {
  workflow: ANY,
  runs: { throws: [ANY, { ...LIMITS, ...RUN_FILTER }] },
  entity: ANY,
  list: { throws: [ANY, { ...LIMITS, prefix: TEXT }] },
};

const ENTITY: Calls<ReturnType<BrowserClient['entity']>> = {
  ask: [ANY, { ...LIMITS, idempotencyKey: TEXT }],
  read: [LIMITS],
  subscribe: { throws: [{ ...LIMITS, after: NUMBER }] },
};

const RUN = runCalls(LIMITS);

function withCheckedOptions(client: BrowserClient): BrowserClient {
  const refuse: Refuse = (method, reason) => failure('invalidInput', `${method}: ${reason}`);
  const handles: Pick<BrowserClient, 'entity' | 'workflow'> = {
    entity: (type, id) => checkingCalls(client.entity(type, id), ENTITY as never, refuse),
    workflow: (type, id) => checkingCalls(client.workflow(type, id), RUN as never, refuse),
  };
  return checkingCalls({ ...client, ...handles }, CLIENT, refuse);
}

function checkId(id: string): void {
  // A browser would treat these ids as path segments, even if they are escaped.
  if (id === '.' || id === '..') throw new TypeError('a browser cannot use the ids "." and ".."');
}

function pathOfEntity(name: string, id: string): string {
  checkId(id);
  return `/v1/entities/${encodeURIComponent(name)}/${encodeURIComponent(id)}`;
}

function nameOf(type: { readonly name: string } | string): string {
  return typeof type === 'string' ? type : type.name;
}

/** `randomUUID` exists only on pages with TLS. */
function randomKey(): string {
  return RETRY_KEY_PREFIX + crypto.getRandomValues(new Uint32Array(4)).join('-');
}
