/**
 * A fast path for the frequent requests of gRPC batch streams: those about one key or lock, and scripts. They are read directly
 * from their bytes, and their answers are encoded without building a wrapper message. They behave as on the general path, because
 * both paths use the same row of the endpoint table.
 */

import { protobuf } from '../../adapter/libraries/protobuf.js';
import type { RunAnswer } from '../../../core/transactions/calls.js';
import { LARGE_VALUE_BYTES } from '../../service/http/large-values.js';
import { bytesIn } from '../../service/http/waiting-callers.js';
import type { Point } from '../endpoints/endpoint.js';
import { gateOf, requestsUnderWay, type ApiBackend, type RouteHint } from '../service/backend.js';
import { ask, askThen, type Answered, type AnswerReceiver } from '../service/calls/operation.js';
import { callScript } from '../service/calls/session.js';
import type { RequestReader } from '../service/request-reader.js';
import { readGrpcRun } from '../service/requests/session.js';
import { BATCH_STREAMS, type Payload } from './batch-payloads.js';
import { EncodedAnswer, type AnswerKind } from './encoded-answers.js';
import { envelopesOf, fieldOf, tagOf } from './item-kinds.js';
import type { Message } from './messages/reader.js';
import { runMessage } from './messages/session.js';
import { layoutOf, type Layout } from './wire-reader.js';

export interface HotKind extends AnswerKind {
  readonly payload: Payload;
  readonly layout: Layout;
}

/** Receives the result of a request. Exactly one of its methods is called for each request. */
export interface HotReceiver {
  encoded(answer: EncodedAnswer): void;
  /** Receives an answer with large values. It is not encoded ahead, to avoid copying the values once more. */
  answered(item: HotItem, answer: Message): void;
  failed(item: HotItem, error: unknown): void;
}

const SCRIPT = '/KeyValuer/TryExecuteTransactionScript';

/** The request types of a batch stream that take the fast path, indexed by the message's `Type`. */
export function hotKindsOf(stream: string): readonly (HotKind | undefined)[] {
  const envelopes = envelopesOf(stream);
  const kinds: (HotKind | undefined)[] = [];
  for (const [number, payload] of Object.entries(BATCH_STREAMS[stream] ?? {})) {
    if (payload.point === undefined && payload.method !== SCRIPT) continue;
    const type = Number(number);
    const field = fieldOf(envelopes.request, payload.field);
    const answer = fieldOf(envelopes.answer, payload.field).resolvedType as protobuf.Type;
    const routeTag = payload.point === undefined ? 0 : tagOf(fieldOf(answer, 'Route'));
    const layout = layoutOf(field.resolvedType as protobuf.Type);
    kinds[type] = { type, tag: tagOf(field), routeTag, answer, payload, layout };
  }
  return kinds;
}

/** A request on the fast path that has been parsed but not started. */
export class HotItem {
  constructor(
    readonly kind: HotKind,
    readonly requestId: number,
    readonly request: RequestReader,
  ) {}

  begin(backend: ApiBackend, receiver: HotReceiver, isWanted: () => boolean): void {
    const { point } = this.kind.payload;
    const startedAt = performance.now();
    try {
      const failed = (error: unknown): void => receiver.failed(this, error);
      if (point === undefined) {
        patiently(callScript, backend, readGrpcRun(this.request), isWanted)
          .then((answer) => answerScript(this, receiver, answer, startedAt))
          .catch(failed);
        return;
      }
      const call = new PointCall(this, point, receiver, startedAt);
      const asked = point.read(this.request);
      if (!gateOf(backend).isCrowded(requestsUnderWay(backend))) return askThen(backend, asked, call);
      patiently(ask, backend, asked, isWanted)
        .then((answered) => call.answered(answered))
        .catch(failed);
    } catch (error) {
      receiver.failed(this, error);
    }
  }
}

/** The answers of a stream have no `retryAfterMs`, so its requests wait on an overloaded node. */
function patiently<Asked, Done>(
  run: (backend: ApiBackend, asked: Asked) => Promise<Done>,
  backend: ApiBackend,
  asked: Asked,
  isWanted: () => boolean,
): Promise<Done> {
  return gateOf(backend).waiting.run({
    start: () => run(backend, asked),
    isWanted,
    bytes: () => bytesIn(asked),
  });
}

class PointCall implements AnswerReceiver {
  constructor(
    private readonly item: HotItem,
    private readonly point: Point,
    private readonly receiver: HotReceiver,
    private readonly startedAt: number,
  ) {}

  answered(answered: Answered): void {
    const { item, point, receiver } = this;
    const { answer, route } = answered;
    const elapsedMs = Math.round(performance.now() - this.startedAt);
    const bytes = answer.family === 'lock' ? answer.owner : answer.family === undefined ? answer.value : null;
    if ((bytes?.length ?? 0) >= LARGE_VALUE_BYTES) receiver.answered(item, point.write(answered, elapsedMs));
    else receiver.encoded(encode(item, point.write({ answer, route: undefined }, elapsedMs), route));
  }

  failed(error: unknown): void {
    this.receiver.failed(this.item, error);
  }
}

function answerScript(item: HotItem, receiver: HotReceiver, answer: RunAnswer, startedAt: number): void {
  const fields = runMessage(answer, Math.round(performance.now() - startedAt));
  let bytes = answer.reason?.length ?? 0;
  for (const { key, value } of answer.entries)
    bytes += ENTRY_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
  if (bytes >= LARGE_VALUE_BYTES) receiver.answered(item, fields);
  else receiver.encoded(encode(item, fields, undefined));
}

/** An upper bound for the numeric fields of one entry in a script's answer. */
const ENTRY_BYTES = 64;

const writer = protobuf.Writer.create();

function encode({ kind, requestId }: HotItem, fields: Message, route: RouteHint | undefined): EncodedAnswer {
  writer.pos = 0;
  return new EncodedAnswer(kind, requestId, kind.answer.encode(fields, writer).finish(), route);
}
