/**
 * The streams on which clients send many requests at once: each request runs by itself and is
 * answered with its own number, in whatever order they finish. A request that fails takes nothing else with it.
 *
 * A request for a partition on a worker thread comes as a `RawItem`, and another frequent one as a `HotItem`. Their
 * answers are `EncodedAnswer`s. All requests of a message begin at once, so the node gets them in one turn.
 */

import { Metadata, type MethodDefinition, type ServerDuplexStream } from '@grpc/grpc-js';

import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import type { Room } from '../../http/parsing.js';
import type { Log } from '../../support/log.js';
import { AccessRefused } from '../../support/refusal.js';
import { limitsOf, overload } from '../service/backend.js';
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
import { roomOf } from './message-size.js';
import { createSplit, RawItem, type Item, type Split } from './raw-items.js';
import { AnswerTooLarge } from '../endpoints/data.js';

export interface BatchStream {
  /** Takes no more requests, answers those that have come, and ends: with that status, if there is one. */
  finish(refused?: RefusedStatus): void;
}

/** What the answers of one stream may take while they are not read, unless a single one has more. */
const UNREAD_BYTES = 16 << 20;
/** Answers count as so large until larger ones have come. */
const ASSUMED_ANSWER_BYTES = 16 << 10;

/** A request; `isSurplus` if it came after the most that a frame may hold. */
type Waiting = Message & { readonly isSurplus?: true };

/** Only its type and number are needed to answer a frequent request that is not executed. */
function surplus(request: Item): Waiting {
  if (request instanceof RawItem || request instanceof HotItem)
    return { Type: request.kind.type, RequestId: request.requestId, isSurplus: true };
  return { ...request, isSurplus: true };
}

/** The values in an answer, or in its rows. */
function bytesOf(answer: Message): number {
  const { Value, Items } = answer;
  const own = Value instanceof Uint8Array ? Value.length : 0;
  if (!Array.isArray(Items)) return own;
  return (Items as readonly Message[]).reduce((sum, row) => sum + bytesOf(row), own);
}

/** The method of a batch stream, with a codec for its frequent requests. @param direct the way to the workers, if there is one. */
export function withItemCodec(
  method: MethodDefinition<Message, Message>,
  direct: DirectPath | undefined,
): MethodDefinition<Item, Message | Buffer> {
  const { path, responseSerialize } = method;
  let split: Split | undefined;
  return {
    ...(method as MethodDefinition<Item, Message | Buffer>),
    requestDeserialize: (bytes) => (split ??= createSplit(path))(bytes, direct?.router()),
    responseSerialize: (answer) => (Buffer.isBuffer(answer) ? answer : responseSerialize(answer)),
  };
}

/** @param maxUnderWay requests beyond which no more are read until some are answered. */
export function serveBatchStream(
  backend: DirectBackend,
  payloads: Payloads,
  stream: ServerDuplexStream<Item, Message | Buffer>,
  log: Log,
  maxUnderWay: number,
): BatchStream {
  /** Requests that have begun, and whose answers have not gone out. */
  let underWay = 0;
  /** Requests that have come and not begun, from `next` on. */
  let waiting: Item[] = [];
  let next = 0;
  /** Of the large message from which they came. A paused stream brings no other. */
  let room: Room | undefined;
  let isEnding = false;
  let endStatus: RefusedStatus | undefined;
  /** Frames are for those who have shown that they know them. */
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

  if (payloads === KEY_VALUE_PAYLOADS) {
    const headers = new Metadata();
    headers.set(FRAMES_HEADER, '1');
    stream.sendMetadata(headers);
  }
  stream.on('data', (request: Item) => {
    if (isEnding) return;
    room = roomOf(request);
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
    beginMore();
  });
  stream.on('end', () => finish());
  // The caller is gone; what it asked for is done nonetheless, and told to nobody.
  stream.on('error', (error) => log.debug({}, `a batch stream broke: ${error.message}`));
  stream.on('cancelled', () => (isEnding = true));

  /** So many requests may be under way that their answers are bounded too, should nobody read them. */
  function mayBegin(): boolean {
    return underWay < Math.min(maxUnderWay, Math.max(1, UNREAD_BYTES / largestAnswer));
  }

  /** A client that sends faster than it reads has to wait. */
  function beginMore(): void {
    while (next < waiting.length && mayBegin()) {
      const request = waiting[next] as Item;
      if (request instanceof HotItem) {
        underWay += 1;
        request.begin(backend, receiver);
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
    room?.release();
    if (stream.isPaused()) stream.resume();
  }

  function goesDirectly(item: RawItem): boolean {
    return overload(backend) === undefined && backend.direct?.send(item, receiver) === true;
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
    payload
      .call(backend, asked, isWanted)
      .then(done, (error: unknown) => done(failure(payload, asked, error)));
  }

  function answered(Type: unknown, RequestId: unknown, payload: Payload, answer: Message): void {
    largestAnswer = Math.max(bytesOf(answer), largestAnswer);
    const envelope: Record<string, unknown> = { Type, RequestId };
    envelope[payload.field] = answer;
    writeSoon();
    finished.push(envelope);
  }

  /** After all promises that are settled by now. */
  function writeSoon(): void {
    if (finished.length + encoded.length === 0) process.nextTick(write);
  }

  function isWanted(): boolean {
    return !stream.cancelled;
  }

  function failure(payload: Payload, asked: Message, error: unknown): Message {
    const { method: call, failed } = payload;
    if (error instanceof AccessRefused) return refusedAnswer(payload, asked, error.message);
    if (error instanceof AnswerTooLarge) return { Type: KeyValueCode.invalidInput };
    log.error(
      { call, stack: error instanceof Error ? error.stack : undefined },
      `a request of a batch stream failed unexpectedly: ${String(error)}`,
    );
    return failed(asked);
  }

  /** All answers of one turn of the node go together, as far as a message holds them. */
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
    if (!isEnding || underWay > 0 || stream.cancelled || stream.writableEnded) return;
    // That is how grpc-js is told the status.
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
