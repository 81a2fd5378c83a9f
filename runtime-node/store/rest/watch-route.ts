/** `/v1/kv/watch`: one watch as server-sent events. Frames are taken no faster than the client reads. */

import type { OutgoingHttpHeaders, ServerResponse } from 'node:http';
import type { FastifyReply, FastifyRequest } from 'fastify';

import { bytesOfChange } from '../../../core/watches/change.js';
import { isTerminal, type WatchFrame } from '../../../core/watches/frames.js';
import { paced } from '../../service/http/pacer.js';
import { holdShared } from '../../service/http/shared-bytes.js';
import type { Transfer, Transfers } from '../../service/http/transfers.js';
import { eventPieces, frameEvent, hasLargeValue } from './answers/watch.js';
import { callWatch } from '../service/calls/watch.js';
import { bodyOfQuery, numbered, positionsIn, type NumberedWatch, type Positions } from './event-source.js';
import { readBody } from './fields.js';
import type { RequestReader } from '../service/request-reader.js';
import { jsonOf } from '../../service/http/admin-body.js';
import type { RestContext, RestHandler } from './context.js';

/** After this much silence, an empty comment line is sent, so that clients can tell an idle watch from a dead node. */
const KEEP_ALIVE_MS = 3_000;
/**
 * Watchers that keep up share the memory of large values. A watcher that takes longer than this to send a batch may hold the only
 * reference to them, so the batch then counts against the memory limit for unsent data. A large value counts once for all watchers.
 */
const SHARED_MS = 1_000;
export const STREAM_HEADERS: OutgoingHttpHeaders = {
  'content-type': 'text/event-stream',
  'cache-control': 'no-store',
  'x-accel-buffering': 'no',
  connection: 'close',
};

export const watchRoute: RestHandler = (context) => {
  const serve = createServe(context);
  return (request, reply) =>
    serve(request, reply, readBody(jsonOf(request), context.bodies.largeStringsOf(request.raw)));
};

export const eventSourceRoute: RestHandler = (context) => {
  const serve = createServe(context);
  return (request, reply) => {
    const query = new URL(request.url, 'http://node').searchParams;
    const positions = positionsIn(
      request.headers['last-event-id']?.toString() ?? query.get('lastEventId') ?? undefined,
    );
    serve(request, reply, readBody(bodyOfQuery(query, positions)), positions);
  };
};

/** @param positions if given, the events have ids. */
type Serve = (
  request: FastifyRequest,
  reply: FastifyReply,
  body: RequestReader,
  positions?: Positions,
) => void;

function createServe({ app, backendOf, bodies, sending }: RestContext): Serve {
  const open = new Set<ServerResponse>();
  // Destroys the open streams when the node stops, because a client that does not read would delay the stop.
  app.addHook('preClose', (done) => {
    for (const response of open)
      if (!response.writableEnded || response.writableLength > 0) response.destroy();
    done();
  });
  return (request, reply, body, positions) => {
    const response = reply.raw;
    const watch = callWatch(backendOf(request), body, { wake: () => send(), connection: response });
    reply.hijack();
    bodies.answered(request.raw);
    // The end of the connection marks the end of the body. Chunked encoding is turned off, because it would turn each write into
    // four.
    response.removeHeader('transfer-encoding');
    response.writeHead(200, { ...(reply.getHeaders() as OutgoingHttpHeaders), ...STREAM_HEADERS });
    if (watch.type === 'Refused') return void response.end(frameEvent(watch));
    if (response.destroyed) return watch.close();
    const send = streamTo(response, positions ? numbered(watch, positions) : watch, sending);
    open.add(response);
    response.once('close', () => open.delete(response));
  };
}

/** @returns a function that sends the next batch of frames. */
function streamTo(response: ServerResponse, watch: NumberedWatch, sending: Transfers): () => void {
  /** Set while the socket is full, or a batch with large values is being sent. */
  let unread: Transfer | undefined;
  let large: LargeBatch | undefined;
  let isSilent = true;
  const keepAlive = setInterval(() => {
    if (isSilent && unread === undefined && !response.writableEnded) response.write(':\n\n');
    isSilent = true;
  }, KEEP_ALIVE_MS);
  const beginUnread = (): Transfer => (unread = sending.begin(() => response.destroy(), { mayPause: true }));

  function send(): void {
    if (unread !== undefined) return;
    const frames = watch.take();
    if (frames.length === 0) return;
    isSilent = false;
    if (frames.some(hasLargeValue)) return beginLarge(frames);
    let text = '';
    for (const frame of frames) text += (watch.idLineOf?.(frame) ?? '') + frameEvent(frame);
    // A string would stay in the heap until the client has read it.
    const bytes = Buffer.from(text);
    if (isTerminal(frames.at(-1))) response.end(bytes);
    else if (!response.write(bytes)) beginUnread().hold(bytes.length);
  }

  function beginLarge(frames: readonly WatchFrame[]): void {
    const transfer = beginUnread();
    const releases: (() => void)[] = [];
    const slow = setTimeout(() => {
      for (const frame of frames) {
        if (frame.type !== 'Change') continue;
        if (frame.value !== null && hasLargeValue(frame)) releases.push(holdShared(transfer, frame.value));
        else transfer.hold(bytesOfChange(frame));
      }
    }, SHARED_MS);
    large = {
      pieces: eventPieces(frames, watch.idLineOf),
      isLast: isTerminal(frames.at(-1)),
      slow,
      releases,
    };
    paced(sendPiece);
  }

  function sendPiece(): void {
    if (large === undefined) return;
    const { value: piece } = large.pieces.next();
    if (piece === undefined) return large.isLast ? void response.end() : sendMore();
    unread?.move(piece.length);
    if (response.write(piece)) paced(sendPiece);
  }

  function endBatch(): void {
    clearTimeout(large?.slow);
    unread?.end();
    for (const release of large?.releases ?? []) release();
    large = unread = undefined;
  }

  function sendMore(): void {
    endBatch();
    send();
  }

  response.on('drain', () => (large === undefined ? sendMore() : paced(sendPiece)));
  response.once('close', () => {
    clearInterval(keepAlive);
    endBatch();
    watch.close();
  });
  return send;
}

interface LargeBatch {
  readonly pieces: Iterator<Buffer, undefined>;
  readonly isLast: boolean;
  readonly slow: NodeJS.Timeout;
  readonly releases: readonly (() => void)[];
}
