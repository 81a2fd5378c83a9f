/** A worker's side of direct requests: it decodes and checks them, asks its machine, and encodes the answers. */

import { protobuf } from '../../adapter/libraries/protobuf.js';
import type { GroupId } from '../../../core/machine/units.js';
import type { ClientAnswer, ClientCall } from '../../../core/operations/command.js';
import { LARGE_VALUE_BYTES } from '../../service/http/large-values.js';
import { itemKinds, type ItemKind } from '../grpc/item-kinds.js';
import { readMessage, type Message } from '../grpc/messages/reader.js';
import { HostStopped } from '../../adapter/host/host.js';
import { excessOfOperation } from '../service/request-limits.js';
import { DEFAULT_CLIENT_LIMITS, type ClientLimits } from '../../service/http/limits.js';
import {
  buffersToGive,
  DECODED,
  type DirectAnswers,
  type DirectLink,
  type DirectRequests,
  type Ending,
  type OtherAnswer,
} from './direct-link.js';

export interface DirectWorkerOptions {
  readonly link: DirectLink;
  /** Sends a request to the worker's state machine. Rejects with `HostStopped` if the machine stops before it answers. */
  readonly request: (call: ClientCall, group: GroupId) => Promise<ClientAnswer>;
  /** Limits that override the defaults. */
  readonly limits?: Partial<ClientLimits> | undefined;
}

/** The buffer for answers is used again, unless it has grown beyond this. */
const KEPT_BYTES = 1 << 20;

/**
 * The maximum number of requests that one step of the worker's machine gets. If a step took all of them, the requests of all
 * clients would soon move in lockstep, and each thread would be idle while the other works.
 */
const MAX_IN_A_TURN = 256;

/** A batch of requests from the main thread, of which some have not begun. */
interface Arrived {
  readonly reader: protobuf.Reader;
  readonly calls: Iterator<ClientCall>;
  readonly at: number;
}

export function serveDirect({ link, request, limits: asked }: DirectWorkerOptions): void {
  const limits = { ...DEFAULT_CLIENT_LIMITS, ...asked };
  const kinds = itemKinds();
  let encoded = protobuf.Writer.create();
  let others: OtherAnswer[] = [];
  let isDue = false;
  const arrived: Arrived[] = [];
  /** The number of requests that wait for the next turn of the machine. */
  let begun = 0;

  link.onMessage((message) => {
    const { items, calls } = message as DirectRequests;
    const reader = protobuf.Reader.create(Buffer.from(items.buffer, items.byteOffset, items.length));
    arrived.push({ reader, calls: calls.values(), at: performance.now() });
    beginMore();
  });

  function beginMore(): void {
    const wasFirst = begun === 0;
    while (arrived.length > 0 && begun < MAX_IN_A_TURN) {
      const first = arrived[0] as Arrived;
      beginNext(first);
      begun += 1;
      if (first.reader.pos === first.reader.len) arrived.shift();
    }
    // Continue after the turn that these requests have scheduled.
    if (wasFirst && begun > 0) setImmediate(afterTurn);
  }

  function afterTurn(): void {
    begun = 0;
    beginMore();
  }

  function beginNext({ reader, calls, at }: Arrived): void {
    const ticket = reader.uint32();
    const group = reader.uint32() as GroupId;
    const index = reader.uint32();
    if (index === DECODED) return beginCall(ticket, group, calls.next().value as ClientCall);
    const kind = kinds[index] as ItemKind;
    beginItem(ticket, group, kind, kind.request.decode(reader, reader.uint32()) as unknown as Message, at);
  }

  function beginCall(ticket: number, group: GroupId, call: ClientCall): void {
    request(call, group).then(
      (answer) => end(ticket, { type: 'Answered', answer }),
      (error: unknown) => fail(ticket, error),
    );
  }

  function beginItem(ticket: number, group: GroupId, kind: ItemKind, item: Message, startedAt: number): void {
    const call = callIn(kind, item);
    if (call === undefined) return end(ticket, { type: 'Returned' });
    request(call, group).then(
      (answer) => {
        if (!encode(ticket, kind, answer, startedAt)) end(ticket, { type: 'Answered', answer });
      },
      (error: unknown) => fail(ticket, error),
    );
  }

  /** Returns undefined for a request that is refused, or is part of a transaction. */
  function callIn(kind: ItemKind, item: Message): ClientCall | undefined {
    const read = kind.read(readMessage(item));
    if (read.type !== 'Request') return undefined;
    return excessOfOperation(limits, read.request.operation) === undefined ? read.request : undefined;
  }

  /**
   * Encodes the answer, or returns false if the main thread must do that: for an answer with a large value, or a refusal that no
   * partition has served.
   */
  function encode(ticket: number, kind: ItemKind, answer: ClientAnswer, startedAt: number): boolean {
    const { family, code, servedAt } = answer;
    if (servedAt === undefined || family !== (kind.isLock ? 'lock' : undefined)) return false;
    if (family === undefined && (answer.value?.length ?? 0) >= LARGE_VALUE_BYTES) return false;
    const fields = kind.write({ answer, route: undefined }, Math.round(performance.now() - startedAt));
    encoded.uint32(ticket).uint32(code).uint32(servedAt.group);
    kind.answer.encode(fields, encoded.fork()).ldelim();
    sendSoon();
    return true;
  }

  function fail(ticket: number, error: unknown): void {
    if (error instanceof HostStopped) end(ticket, { type: 'Stopped', reason: error.message });
    else end(ticket, { type: 'Failed', reason: String(error) });
  }

  function end(ticket: number, ending: Ending): void {
    others.push({ ticket, ...ending });
    sendSoon();
  }

  /** Sends after all promises that have settled by now, so that the answers of a turn go together. */
  function sendSoon(): void {
    if (!isDue) process.nextTick(send);
    isDue = true;
  }

  function send(): void {
    const answers: DirectAnswers = { encoded: new Uint8Array(encoded.finish(true)), others };
    if (answers.encoded.length > KEPT_BYTES) encoded = protobuf.Writer.create();
    else encoded.pos = 0;
    others = [];
    isDue = false;
    link.send(answers, buffersToGive(answers.encoded));
  }
}
