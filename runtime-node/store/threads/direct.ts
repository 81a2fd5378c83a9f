/**
 * The main thread's side of direct requests. A request about one key or lock goes straight to the worker thread that has its
 * partition, and not through the main thread's state machine. Requests from gRPC batch streams are passed as undecoded bytes, and
 * their answers come back encoded.
 */

import { protobuf } from '../../adapter/libraries/protobuf.js';
import type { GroupId } from '../../../core/machine/units.js';
import type { ClientAnswer, ClientCall, Operation } from '../../../core/operations/command.js';
import { refusalOf } from '../../../core/operations/operation.js';
import { mapVersion } from '../../../core/placement/partition-map.js';
import { routeOperation } from '../../../core/placement/routing.js';
import { HostStopped } from '../../adapter/host/host.js';
import { LARGE_VALUE_BYTES } from '../../service/http/large-values.js';
import type { DirectBackend, DirectPath, ItemReceiver } from '../grpc/direct-path.js';
import { EncodedAnswer } from '../grpc/encoded-answers.js';
import type { RawItem } from '../grpc/raw-items.js';
import type { RequestMetrics } from '../observe/request-metrics.js';
import { failureOf, type CodeInFamily } from '../observe/request-outcomes.js';
import { mapOf } from '../ranges/service.js';
import { hintFor, routeOf, type ApiBackend, type RouteHint } from '../service/backend.js';
import { createDirectBatch, type DirectBatch } from './direct-batch.js';
import type { DirectAnswers, DirectLink, Ending } from './direct-link.js';
import { nameIn } from '../../../core/operations/operation-table.js';

export interface DirectOptions {
  /** The links to the worker threads, beginning with thread 1. */
  readonly links: readonly DirectLink[];
  /** The number of the worker thread that has the partition, if this node leads it. Otherwise 0, the main thread. */
  readonly threadFor: (group: GroupId) => number;
  /** Whether any partition is on a worker thread. */
  readonly isAnyAway: () => boolean;
}

export type MeasuredBackend = ApiBackend & { readonly requests: RequestMetrics };

export interface Direct {
  /** Adds the direct path to the node's backend. Call it once. */
  serving(node: MeasuredBackend): DirectBackend;
  /** Direct requests that have no answer yet. */
  waiting(): number;
  /** Stops accepting requests, and answers all waiting ones with an unknown outcome. Calling it again is safe. */
  stop(): void;
}

interface WaitingItem {
  readonly item: RawItem;
  readonly receiver: ItemReceiver;
  readonly startedAt: number;
}

interface WaitingCall {
  readonly item?: undefined;
  readonly resolve: (answer: ClientAnswer) => void;
  readonly reject: (error: Error) => void;
}

type Waiting = WaitingItem | WaitingCall;

export function createDirect({ links, threadFor, isAnyAway }: DirectOptions): Direct {
  const batches = links.map(createDirectBatch);
  /** The waiting requests, indexed by ticket. */
  const waiting: (Waiting | undefined)[] = [];
  const freeTickets: number[] = [];
  let node: MeasuredBackend;
  let observer: Parameters<DirectPath['observe']>[0] | undefined;
  let isStopped = false;

  for (const link of links) link.onMessage((message) => receive(message as DirectAnswers));

  function batchFor(group: GroupId): DirectBatch | undefined {
    const thread = isStopped ? 0 : threadFor(group);
    return thread === 0 ? undefined : batches[thread - 1];
  }

  function ticketFor(one: Waiting): number {
    const ticket = freeTickets.pop() ?? waiting.length;
    waiting[ticket] = one;
    return ticket;
  }

  function take(ticket: number): Waiting {
    const one = waiting[ticket] as Waiting;
    waiting[ticket] = undefined;
    freeTickets.push(ticket);
    return one;
  }

  function request(call: ClientCall): Promise<ClientAnswer> {
    if (!isAnyAway() || !goesDirectly(call.operation)) return node.request(call);
    const group = routeOperation(mapOf(node), call.operation);
    const batch = batchFor(group);
    if (batch === undefined) return node.request(call);
    const answer = new Promise<ClientAnswer>((resolve, reject) =>
      batch.addCall(ticketFor({ resolve, reject }), group, call),
    );
    return node.requests.measure(call, answer);
  }

  function receive({ encoded, others }: DirectAnswers): void {
    if (isStopped) return;
    const now = performance.now();
    const hintOf = hintsNow(node);
    const { buffer, byteOffset } = encoded;
    const reader = protobuf.Reader.create(Buffer.from(buffer, byteOffset, encoded.length));
    while (reader.pos < reader.len) {
      const one = take(reader.uint32()) as WaitingItem;
      const { kind, requestId, outline } = one.item;
      count(one, { family: kind.isLock ? 'lock' : undefined, code: reader.uint32() }, now);
      const hint = hintOf(outline, reader.uint32() as GroupId);
      const length = reader.uint32();
      const bytes = new Uint8Array(buffer, byteOffset + reader.pos, length);
      reader.pos += length;
      one.receiver.encoded(new EncodedAnswer(kind, requestId, bytes, hint));
    }
    for (const other of others) end(take(other.ticket), other, now);
  }

  function end(one: Waiting, ending: Ending, now: number): void {
    if (one.item !== undefined) endItem(one, ending, now);
    else if (ending.type === 'Answered') one.resolve(ending.answer);
    else if (ending.type === 'Stopped') one.reject(new HostStopped(ending.reason));
    else
      one.reject(new Error(ending.type === 'Failed' ? ending.reason : 'a worker returned a decoded request'));
  }

  function endItem(one: WaitingItem, ending: Ending, now: number): void {
    const { item, receiver, startedAt } = one;
    const { kind, outline } = item;
    if (ending.type === 'Returned') {
      node.requests.cancel(kind.operation);
      return receiver.returned(item);
    }
    count(one, ending.type === 'Answered' ? ending.answer : undefined, now);
    if (ending.type === 'Failed') return receiver.failed(item, new Error(ending.reason));
    const answer =
      ending.type === 'Answered'
        ? ending.answer
        : { ...refusalOf(outline, 'mustRetry'), reason: ending.reason };
    const route = routeOf(node, outline, answer);
    receiver.answered(item, kind.write({ answer, route }, Math.round(now - startedAt)));
  }

  function count({ item, startedAt }: WaitingItem, outcome: CodeInFamily | undefined, now: number): void {
    node.requests.end(item.kind.operation, outcome, now - startedAt);
    observer?.(item.kind.operation, nameIn(item.outline), now - startedAt, failureOf(outcome));
  }

  const path: DirectPath = {
    router() {
      if (isStopped || !isAnyAway()) return undefined;
      const map = mapOf(node);
      return (operation) => {
        const group = routeOperation(map, operation);
        return threadFor(group) === 0 ? undefined : group;
      };
    },
    send(item, receiver) {
      const batch = batchFor(item.group);
      if (batch === undefined) return false;
      node.requests.begin(item.kind.operation);
      batch.addItem(ticketFor({ item, receiver, startedAt: performance.now() }), item);
      return true;
    },
    observe(ended) {
      observer = ended;
    },
  };
  const underWay = (): number => waiting.length - freeTickets.length;

  return {
    serving(backend) {
      node = backend;
      return { ...backend, direct: path, request, underWay: () => backend.underWay() + underWay() };
    },
    waiting: underWay,
    stop() {
      isStopped = true;
      for (const batch of batches) batch.clear();
      const stopped: Ending = { type: 'Stopped', reason: 'this node is stopping' };
      waiting.forEach((one, ticket) => one && end(take(ticket), stopped, performance.now()));
    },
  };
}

/**
 * Of the requests that are already decoded, only sets with a large value go directly to a worker. Small ones gain nothing
 * measurable, because their cost on the main thread is mostly HTTP.
 */
function goesDirectly(operation: Operation): boolean {
  if (operation.type !== 'Set') return false;
  return Math.max(operation.value?.length ?? 0, operation.compareValue?.length ?? 0) >= LARGE_VALUE_BYTES;
}

/**
 * Returns a function that gives the route hints for the answers in one message from a worker. Without key ranges, all keys of a
 * partition have the same hint, so it is cached.
 */
function hintsNow(node: DirectBackend): (operation: Operation, group: GroupId) => RouteHint | undefined {
  if (mapVersion(mapOf(node)) !== 0) return (operation, group) => hintFor(node, operation, group);
  const hints: (RouteHint | undefined)[] = [];
  return (_operation, group) => (hints[group] ??= node.routeOf(group));
}
