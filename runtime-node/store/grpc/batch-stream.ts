/**
 * The gRPC streams on which clients send many requests at once. Requests run independently. Each answer carries its request's id,
 * and answers are sent in the order in which they finish. A failing request does not affect the others.
 *
 * A request for a partition on a worker thread arrives as a `RawItem`, and any other frequent request as a `HotItem`. Their
 * answers are `EncodedAnswer`s. All requests of a message begin at once, so the node handles them in one step.
 */

import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import { Metadata, type MethodDefinition, type ServerDuplexStream } from '../../adapter/libraries/grpc.js';
import type { PortLimits } from '../../service/http/client-port.js';
import type { Reservation } from '../../service/http/parsing.js';
import { bytesIn } from '../../service/http/waiting-callers.js';
import type { Log } from '../../adapter/support/log.js';
import { AccessRefused } from '../../adapter/support/refusal.js';
import { limitsOf, requestsUnderWay } from '../service/backend.js';
import {
  KEY_VALUE_PAYLOADS,
  refusedAnswer,
  surplusAnswer,
  type Payload,
  type Payloads,
} from './batch-payloads.js';
import type { DirectBackend, DirectPath, ItemReceiver } from './direct-path.js';
import { joinAnswers, type EncodedAnswer } from './encoded-answers.js';
import { FIELD_BYTES, FRAME, FRAMES_HEADER, inFrames } from './frames.js';
import type { RefusedStatus } from './grpc-guard.js';
import { HotItem, type HotReceiver } from './hot-items.js';
import type { Message } from './messages/reader.js';
import { reservationOf } from './message-size.js';
import { createSplit, RawItem, type Item, type Split } from './raw-items.js';
import { AnswerTooLarge } from '../endpoints/data.js';

export interface BatchStream {
  /** Stops accepting requests, answers those already received, and ends the stream, with the given status if there is one. */
  finish(refused?: RefusedStatus): void;
}

/** The maximum total size of a stream's unread answers, unless a single answer is larger. */
const UNREAD_BYTES = 16 << 20;
/** The assumed size of an answer, until a larger one has been seen. */
const ASSUMED_ANSWER_BYTES = 16 << 10;

/** A queued request. `isSurplus` marks a request beyond `maxFrameItems` in its frame, which is answered without being executed. */
type Waiting = Message & { readonly isSurplus?: true };

/** Marks a request as beyond the frame's limit. A `RawItem` or `HotItem` keeps only its type and id, which suffice for the answer. */
function surplus(request: Item): Waiting {
  if (request instanceof RawItem || request instanceof HotItem)
    return { Type: request.kind.type, RequestId: request.requestId, isSurplus: true };
  return { ...request, isSurplus: true };
}

/** The size of the values in an answer, or in its rows. */
function bytesOf(answer: Message): number {
  const { Value, Items } = answer;
  const own = Value instanceof Uint8Array ? Value.length : 0;
  if (!Array.isArray(Items)) return own;
  return (Items as readonly Message[]).reduce((sum, row) => sum + bytesOf(row), own);
}

/**
 * Gives the method of a batch stream a faster codec for its frequent requests. @param direct the path to the worker threads, if
 * the node has any.
 */
export function withItemCodec(
  method: MethodDefinition<Message, Message>,
  direct: DirectPath | undefined,
): MethodDefinition<Item, Message | Buffer> {
  const { path } = method;
  let split: Split | undefined;
  return {
    ...(method as MethodDefinition<Item, Message | Buffer>),
    requestDeserialize: (bytes) => (split ??= createSplit(path))(bytes, direct?.router()),
  };
}

/** The stream stops reading while `maxRequestsPerConnection` requests are in progress. */
export function serveBatchStream(
  backend: DirectBackend,
  payloads: Payloads,
  stream: ServerDuplexStream<Item, Message | Buffer>,
  log: Log,
  { settings, gate, whenCallersAreKnown }: Pick<PortLimits, 'settings' | 'gate' | 'whenCallersAreKnown'>,
): BatchStream {
  /** The number of requests that have begun, and whose answers have not been sent. */
  let underWay = 0;
  /** The requests that have arrived but not begun, from index `next` on. */
  let waiting: Item[] = [];
  let next = 0;
  /** The memory reservation of the large message that the waiting requests came in. The stream is paused, so there is only one. */
  let reservation: Reservation | undefined;
  let isEnding = false;
  let endStatus: RefusedStatus | undefined;
  /** Whether the client has sent a frame (several requests in one message). Only then are answers sent in frames. */
  let knowsFrames = false;
  let finished: Message[] = [];
  let encoded: EncodedAnswer[] = [];
  let largestAnswer = ASSUMED_ANSWER_BYTES;
  const receiver: ItemReceiver & HotReceiver = {
    encoded(answer) {
      largestAnswer = Math.max(answer.length, largestAnswer);
      writeSoon();
      encoded.push(answer);
    },
    answered: ({ kind, requestId }: RawItem | HotItem, answer: Message) =>
      answered(kind.type, requestId, kind.payload, answer),
    returned: (item) => run(item.decode(), item.kind.payload),
    failed: ({ kind, requestId }: RawItem | HotItem, error: unknown) =>
      answered(kind.type, requestId, kind.payload, failure(kind.payload, {}, error)),
  };
  /** When each request on the direct path began. Answers do not name theirs, so each takes the oldest, which keeps the mean. */
  const directSince: number[] = [];
  const ofWorker =
    <Given extends readonly unknown[]>(take: (...given: Given) => void) =>
    (...given: Given): void => {
      gate.end(directSince.shift() ?? 0);
      take(...given);
    };
  const { encoded: onEncoded, answered: onAnswered, returned, failed }: ItemReceiver = receiver;
  const directReceiver: ItemReceiver = {
    encoded: ofWorker(onEncoded),
    answered: ofWorker(onAnswered),
    returned: ofWorker(returned),
    failed: ofWorker(failed),
  };

  if (payloads === KEY_VALUE_PAYLOADS) {
    const headers = new Metadata();
    headers.set(FRAMES_HEADER, '1');
    stream.sendMetadata(headers);
  }
  stream.on('data', (request: Item) => {
    if (isEnding) return;
    reservation = reservationOf(request);
    if (
      request instanceof HotItem ||
      request instanceof RawItem ||
      request.Type !== FRAME ||
      payloads !== KEY_VALUE_PAYLOADS
    )
      waiting.push(request);
    else {
      knowsFrames = true;
      const { Items = [] } = (request.Frame ?? {}) as { readonly Items?: readonly Item[] };
      const most = limitsOf(backend).maxFrameItems || Infinity;
      Items.forEach((item, i) => waiting.push(i < most ? item : surplus(item)));
    }
    if (reservation === undefined) whenCallersAreKnown(beginIfWanted);
    else beginMore();
  });
  stream.on('end', () => finish());
  // The caller is gone. Its requests still run, but their answers are dropped.
  stream.on('error', (error) => log.debug({}, `a batch stream broke: ${error.message}`));
  stream.on('cancelled', () => (isEnding = true));

  /** Limits the requests in progress, so that their answers stay bounded even if the client never reads them. */
  function mayBegin(): boolean {
    return underWay < Math.min(settings.maxRequestsPerConnection, Math.max(1, UNREAD_BYTES / largestAnswer));
  }

  function beginIfWanted(): void {
    if (isWanted()) {
      beginMore();
      return endWhenDone();
    }
    for (; next < waiting.length; next += 1) gate.abandoned();
  }

  /** Begins waiting requests. A client that sends faster than it reads gets backpressure. */
  function beginMore(): void {
    while (next < waiting.length && mayBegin()) {
      const request = waiting[next] as Item;
      if (request instanceof HotItem) {
        underWay += 1;
        request.begin(backend, receiver, isWanted);
      } else if (!(request instanceof RawItem)) begin(request);
      else if (goesDirectly(request)) underWay += 1;
      else begin(request.decode());
      next += 1;
    }
    if (next < waiting.length) {
      stream.pause();
      return;
    }
    waiting = [];
    next = 0;
    reservation?.release();
    if (stream.isPaused()) stream.resume();
  }

  function goesDirectly(item: RawItem): boolean {
    // The general path lets a request wait, unless it goes first.
    if (gate.isCrowded(requestsUnderWay(backend))) return false;
    if (backend.direct?.send(item, directReceiver) !== true) return false;
    directSince.push(gate.begin());
    return true;
  }

  function begin(request: Waiting): void {
    const { Type, RequestId } = request;
    const payload = typeof Type === 'number' ? payloads[Type] : undefined;
    if (payload === undefined) {
      log.warn({ type: Type, requestId: RequestId }, 'a batch stream brought a request of no known type');
      return;
    }
    underWay += 1;
    run(request, payload);
  }

  function run(request: Waiting, payload: Payload): void {
    const { Type, RequestId } = request;
    const asked = (request[payload.field] ?? {}) as Message;
    const done = (answer: Message): void => answered(Type, RequestId, payload, answer);
    if (request.isSurplus) return done(surplusAnswer(payload, asked));
    gate.waiting
      .run({ start: () => payload.call(backend, asked, isWanted), isWanted, bytes: () => bytesIn(asked) })
      .then(done, (error: unknown) => done(failure(payload, asked, error)));
  }

  function answered(Type: unknown, RequestId: unknown, payload: Payload, answer: Message): void {
    largestAnswer = Math.max(bytesOf(answer), largestAnswer);
    const envelope: Record<string, unknown> = { Type, RequestId };
    envelope[payload.field] = answer;
    writeSoon();
    finished.push(envelope);
  }

  /** Schedules one write for the next tick, so that the answers that are ready by then are sent together. */
  function writeSoon(): void {
    if (finished.length + encoded.length === 0) process.nextTick(write);
  }

  function isWanted(): boolean {
    return !stream.cancelled;
  }

  function failure(payload: Payload, asked: Message, error: unknown): Message {
    const { method: call, failed } = payload;
    if (error instanceof AccessRefused) return refusedAnswer(payload, asked, error.message);
    if (error instanceof AnswerTooLarge) return { Type: KeyValueCode.invalidInput, Reason: error.message };
    log.error(
      { call, stack: error instanceof Error ? error.stack : undefined },
      `a request of a batch stream failed unexpectedly: ${String(error)}`,
    );
    return failed(asked);
  }

  /** Sends the answers of one turn of the node together, as far as they fit into a message. */
  function write(): void {
    const [answers, ready] = [finished, encoded];
    finished = [];
    encoded = [];
    if (stream.cancelled || stream.destroyed) underWay -= answers.length + ready.length;
    else if (knowsFrames) {
      for (const frame of inFrames(answers)) send(messageOf(frame), frame.length);
      for (const frame of inFrames(ready, bytesInFrame)) send(joinAnswers(frame), frame.length);
    } else {
      for (const answer of answers) send(answer, 1);
      for (const answer of ready) send(joinAnswers([answer]), 1);
    }
  }

  function send(message: Message | Buffer, answers: number): void {
    stream.write(message, () => {
      underWay -= answers;
      if (isWanted()) beginMore();
      endWhenDone();
    });
  }

  function finish(refused?: RefusedStatus): void {
    endStatus ??= refused;
    isEnding = true;
    endWhenDone();
  }

  function endWhenDone(): void {
    if (!isEnding || underWay > 0 || next < waiting.length || stream.cancelled || stream.writableEnded)
      return;
    // grpc-js takes the status from an `error` event.
    if (endStatus === undefined) stream.end();
    else stream.emit('error', endStatus);
  }

  return { finish };
}

function messageOf(answers: readonly Message[]): Message {
  const [only] = answers;
  return answers.length === 1 && only !== undefined ? only : { Type: FRAME, Frame: { Items: answers } };
}

function bytesInFrame({ length }: EncodedAnswer): number {
  return FIELD_BYTES + length;
}
