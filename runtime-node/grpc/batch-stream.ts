/**
 * The streams on which clients send many requests at once (gRPC specification, section 8): each request runs by itself and is
 * answered with its own number, in whatever order they finish. A request that fails takes nothing else with it.
 */

import { Metadata, type ServerDuplexStream } from '@grpc/grpc-js';

import { KeyValueCode } from '../../core/index.js';
import { limitsOf, type ApiBackend } from '../api/backend.js';
import type { Log } from '../observe/log.js';
import type { RefusedStatus } from '../security/grpc-guard.js';
import { AccessRefused } from '../security/refusal.js';
import {
  KEY_VALUE_PAYLOADS,
  refusedAnswer,
  surplusAnswer,
  type Payload,
  type Payloads,
} from './batch-payloads.js';
import { AnswerTooLarge, UNARY_CALLS } from './calls.js';
import { FRAME, FRAMES_HEADER, inFrames } from './frames.js';
import type { Message } from './message-reader.js';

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

/** The values in an answer, or in its rows. */
function bytesOf(answer: Message): number {
  const { Value, Items } = answer;
  const own = Value instanceof Uint8Array ? Value.length : 0;
  if (!Array.isArray(Items)) return own;
  return (Items as readonly Message[]).reduce((sum, row) => sum + bytesOf(row), own);
}

/** @param maxUnderWay requests beyond which no more are read until some are answered. */
export function serveBatchStream(
  backend: ApiBackend,
  payloads: Payloads,
  stream: ServerDuplexStream<Message, Message>,
  log: Log,
  maxUnderWay: number,
): BatchStream {
  /** Requests that have begun, and whose answers have not gone out. */
  let underWay = 0;
  /** Requests that have come and not begun, from `next` on. */
  let waiting: Waiting[] = [];
  let next = 0;
  let isEnding = false;
  let endStatus: RefusedStatus | undefined;
  /** Frames are for those who have shown that they know them. */
  let knowsFrames = false;
  let finished: Message[] = [];
  let largestAnswer = ASSUMED_ANSWER_BYTES;

  if (payloads === KEY_VALUE_PAYLOADS) {
    const headers = new Metadata();
    headers.set(FRAMES_HEADER, '1');
    stream.sendMetadata(headers);
  }
  stream.on('data', (request: Message) => {
    if (isEnding) return;
    if (request.Type !== FRAME || payloads !== KEY_VALUE_PAYLOADS) waiting.push(request);
    else {
      knowsFrames = true;
      const { Items = [] } = (request.Frame ?? {}) as { readonly Items?: readonly Message[] };
      const most = limitsOf(backend).maxFrameItems || Infinity;
      Items.forEach((item, i) => waiting.push(i < most ? item : { ...item, isSurplus: true }));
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
      begin(waiting[next] as Waiting);
      next += 1;
    }
    if (next < waiting.length) {
      stream.pause();
      return;
    }
    waiting = [];
    next = 0;
    if (stream.isPaused()) stream.resume();
  }

  function begin(request: Waiting): void {
    const { Type, RequestId } = request;
    const payload = typeof Type === 'number' ? payloads[Type] : undefined;
    if (payload === undefined) {
      log.warn({ type: Type, requestId: RequestId }, 'a batch stream brought a request of no known type');
      return;
    }
    underWay += 1;
    const asked = (request[payload.field] ?? {}) as Message;
    const answered = (answer: Message): void => {
      largestAnswer = Math.max(bytesOf(answer), largestAnswer);
      const envelope: Record<string, unknown> = { Type, RequestId };
      envelope[payload.field] = answer;
      finished.push(envelope);
      // After all promises that are settled by now.
      if (finished.length === 1) process.nextTick(write);
    };
    if (request.isSurplus) return answered(surplusAnswer(payload, asked));
    const answer =
      UNARY_CALLS[payload.call]?.(backend, asked, isWanted) ?? Promise.resolve(payload.failed(asked));
    answer.then(answered, (error: unknown) => answered(failure(payload, asked, error)));
  }

  function isWanted(): boolean {
    return !stream.cancelled;
  }

  function failure(payload: Payload, asked: Message, error: unknown): Message {
    const { call, failed } = payload;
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
    const answers = finished;
    finished = [];
    if (stream.cancelled || stream.destroyed) {
      underWay -= answers.length;
      return;
    }
    if (knowsFrames) for (const frame of inFrames(answers)) send(frame);
    else for (const answer of answers) send([answer]);
  }

  function send(answers: readonly Message[]): void {
    const [only] = answers;
    const message =
      answers.length === 1 && only !== undefined ? only : { Type: FRAME, Frame: { Items: answers } };
    stream.write(message, () => {
      underWay -= answers.length;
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
