/**
 * Serves `POST /v1/entity-events`, which sends the events of many entity subscriptions in one stream. The node keeps no state of
 * a stream after it ends. To change its subscriptions, a client opens a new stream, at any node, with the last revisions that it
 * has received.
 *
 * A stream reads at most `PAGES_AT_ONCE` pages of events at a time, and none while its socket is full.
 */

import type { OutgoingHttpHeaders, ServerResponse } from 'node:http';

import { writeValue } from '../../../core/data/tagged-json.js';
import { HostStopped } from '../../adapter/host/host.js';
import { problemOf } from '../../service/http/errors.js';
import type { Transfer, Transfers } from '../../service/http/transfers.js';
import { KEEP_ALIVE_MS, MAX_SUBSCRIPTIONS, type StreamItem } from '../protocol/subscription-stream.js';
import { BadRequest } from '../../adapter/support/problem.js';
import { refusalBy } from '../../adapter/support/refusal.js';
import { awaitChange, isNews, readPage, type Subscription } from '../service/entity-events.js';
import type { EntityNode } from '../service/entity-node.js';
import type { IntegerRange, RequestReader } from '../service/request-reader.js';
import { jsonOf } from '../../service/http/admin-body.js';
import type { RestHandler } from './context.js';
import { entityNodeOf } from './entities.js';
import { readBody } from './fields.js';
import { STREAM_HEADERS } from './watch-route.js';

export const PAGES_AT_ONCE: number = 16;
const AFTER: IntegerRange = {
  least: -1,
  most: Number.MAX_SAFE_INTEGER,
  name: 'a revision, or -1 for the start',
};

interface Stream {
  /**
   * Runs `work` when fewer than `PAGES_AT_ONCE` reads are in progress and the socket is writable. Resolves to undefined if the
   * stream ends first.
   */
  inTurn<Result>(work: () => Promise<Result>): Promise<Result | undefined>;
  write(item: StreamItem): void;
  /** The callbacks for the end of the stream. */
  readonly onEnd: Set<() => void>;
  end(): void;
}

export const subscriptionStreamRoute: RestHandler = (context) => {
  const { app, bodies, callerOf, log, sending } = context;
  const open = new Set<Stream>();
  let subscribed = 0;
  app.addHook('preClose', (done) => {
    for (const stream of open) stream.end();
    done();
  });
  return (request, reply) => {
    const subscriptions = subscriptionsIn(readBody(jsonOf(request), bodies.largeStringsOf(request.raw)));
    if (subscribed + subscriptions.length > MAX_SUBSCRIPTIONS || context.isClosing())
      throw new BadRequest(
        `this node is stopping, or its streams would have more than ${MAX_SUBSCRIPTIONS} subscriptions: ask another node`,
        503,
      );
    const [node, caller] = [entityNodeOf(context, request), callerOf(request)];
    const response = reply.hijack().raw;
    bodies.answered(request.raw);
    if (response.destroyed) return;
    // The end of the connection marks the end of the body. Chunked encoding is turned off, because it would turn each write into
    // four.
    response.removeHeader('transfer-encoding');
    response.writeHead(200, { ...(reply.getHeaders() as OutgoingHttpHeaders), ...STREAM_HEADERS });
    const stream = streamOn(response, sending);
    // Ends the stream if the credential is no longer valid. The client reconnects, perhaps with a new token.
    const endIfInvalid = (): void => void (caller && refusalBy(caller.user) && stream.end());
    const unfollow = caller?.follow(endIfInvalid);
    open.add(stream);
    subscribed += subscriptions.length;
    stream.onEnd.add(() => {
      unfollow?.();
      open.delete(stream);
      subscribed -= subscriptions.length;
    });
    let running = subscriptions.length;
    subscriptions.forEach((wanted, subscription) => {
      void follow(node, stream, wanted, subscription)
        .catch((error: unknown) => {
          endIfInvalid();
          const { status, json } = problemOf(
            error instanceof HostStopped ? new BadRequest(error.message, 503) : error,
            request,
            log,
          );
          stream.write({
            subscription,
            status,
            message: (JSON.parse(json) as { readonly message: string }).message,
          });
        })
        .then(() => (running -= 1) === 0 && stream.end());
    });
  };
};

/** Sends the events of one subscription until it or the stream ends. */
async function follow(
  node: EntityNode,
  stream: Stream,
  first: Subscription,
  subscription: number,
): Promise<void> {
  for (let wanted = first; ;) {
    const change = awaitChange(node, wanted);
    stream.onEnd.add(change.end);
    try {
      const page = await stream.inTurn(async () => {
        const read = await readPage(node, wanted);
        if (isNews(read, wanted)) stream.write({ subscription, ...read });
        // The events were sent and are dropped here, so that they do not stay in memory while the loop waits for the next change.
        return { ...read, events: [] };
      });
      if (page === undefined || page.lost !== undefined || page.isEnded) return;
      if (!isNews(page, wanted)) await change.come;
      wanted = { ...wanted, after: page.revision };
    } finally {
      stream.onEnd.delete(change.end);
      change.end();
    }
  }
}

function streamOn(response: ServerResponse, sending: Transfers): Stream {
  const onEnd = new Set<() => void>();
  const waiting = new Set<() => void>();
  let running = 0;
  let isEnded = false;
  /** Set while the socket is full. */
  let unread: Transfer | undefined;
  const keepAlive = setInterval(() => unread === undefined && response.write(':\n\n'), KEEP_ALIVE_MS);

  function admit(): void {
    for (const go of waiting) {
      if (!isEnded && (running >= PAGES_AT_ONCE || unread !== undefined)) return;
      waiting.delete(go);
      running += 1;
      go();
    }
  }

  function end(): void {
    if (isEnded) return;
    isEnded = true;
    clearInterval(keepAlive);
    // If the client has unread data, the connection is destroyed, because a normal end would wait for it to read. The client asks
    // again for the events that it has missed.
    if (unread === undefined) response.end();
    else response.destroy();
    unread?.end();
    for (const call of onEnd) call();
    admit();
  }

  response.write(':\n\n');
  response.once('close', end).on('drain', () => {
    unread?.end();
    unread = undefined;
    admit();
  });
  return {
    onEnd,
    end,
    async inTurn(work) {
      await new Promise<void>((go) => {
        waiting.add(go);
        admit();
      });
      try {
        return isEnded ? undefined : await work();
      } finally {
        running -= 1;
        admit();
      }
    },
    write(item) {
      if (isEnded) return;
      // A string would stay in the heap until the client has read it.
      const bytes = Buffer.from(`data: ${writeValue(item, 'answer')}\n\n`);
      if (!response.write(bytes))
        (unread ??= sending.begin(() => response.destroy(), { mayPause: true })).hold(bytes.length);
    },
  };
}

/** @throws BadRequest */
function subscriptionsIn(body: RequestReader): readonly Subscription[] {
  const list = body.list('subscriptions') ?? [];
  if (list.length === 0 || list.length > MAX_SUBSCRIPTIONS)
    throw new BadRequest(`subscriptions: expected an array of 1 to ${MAX_SUBSCRIPTIONS} objects`);
  // The length of a name or id is not checked here. If it is too long, the subscription's first read fails, and only that
  // subscription ends.
  return list.map((item) => ({
    name: item.text('name'),
    id: item.text('id'),
    after: item.optionalInteger('after', AFTER) ?? undefined,
  }));
}
