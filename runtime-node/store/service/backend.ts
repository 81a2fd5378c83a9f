/** The interface between the API and the node behind it. */

import { keySpaceOf } from '../../../core/keys/partition-of-key.js';
import type { GroupId } from '../../../core/machine/units.js';
import type { ClientAnswer, ClientCall, Operation } from '../../../core/operations/command.js';
import { refusalOf } from '../../../core/operations/operation.js';
import { rangeAt } from '../../../core/placement/partition-map.js';
import { routeOperation } from '../../../core/placement/routing.js';
import type { TransactionAnswer, TransactionCall } from '../../../core/transactions/calls.js';
import { HostStopped } from '../../adapter/host/host.js';
import { DelayGate, type Overload } from '../../service/http/delay-gate.js';
import { CLIENT_LIMITS, DEFAULT_CLIENT_LIMITS, type ClientLimits } from '../../service/http/limits.js';
import type { Reading } from '../../service/http/reading.js';
import type { Turns } from '../../service/http/turns.js';
import type { BackupService } from '../backups/service.js';
import type { Tracing } from '../observe/tracing.js';
import { mapOf } from '../ranges/service.js';
import type { RetentionNode } from '../retention/node.js';
import type { WatchService } from '../watches/service.js';
import type { Authorizer } from './authorizer.js';
import type { ClusterBackend } from './cluster-backend.js';

export interface ApiBackend extends ClusterBackend {
  /**
   * Sends a request to the node. Rejects with `HostStopped` if the node stops before it answers. A request that must wait for its turn is
   * dropped if `isWanted` is false by then.
   */
  request(request: ClientCall, isWanted?: () => boolean): Promise<ClientAnswer>;
  /** Like `request`, for sessions, the operations in them, and scripts. */
  transact(call: TransactionCall): Promise<TransactionAnswer>;
  /** The number of client requests that have no answer yet. */
  underWay(): number;
  /** Whether this node is about to stop, so that clients should use another one. */
  isLeaving(): boolean;
  /** Whether the cluster avoids this node, so that clients should prefer another one. */
  isAvoided?(): boolean;
  /**
   * The route hint with the leader of a partition; undefined if no leader is known. The same object is returned while the hint is
   * unchanged.
   */
  routeOf(group: GroupId): RouteHint | undefined;
  /** The URL at which clients reach this node; empty if it advertises none. */
  clientUrl(): string;
  /** The metrics, in the text format of Prometheus. */
  metrics(): string;
  /** The admission control for client requests. Without it, the default limits apply. */
  readonly admission?: Admission;
  readonly watches?: WatchService;
  /** Runs the `authorize` functions of entities. Absent on a node without entities. */
  readonly authorizer?: Authorizer;
  /** The backup service. Absent on a node without a backup store. */
  readonly backups?: BackupService | undefined;
  /** Returns the node's interface for the retention routes; undefined while the node starts. */
  readonly retention?: () => RetentionNode | undefined;
  readonly tracing?: Tracing | undefined;
  readonly limits?: ClientLimits;
  /** The internal limit of this name. @internal */
  readonly listingRows?: number;
}

export function limitsOf({ limits }: ApiBackend): ClientLimits {
  return limits ?? DEFAULT_CLIENT_LIMITS;
}

export interface Admission {
  readonly turns: Turns;
  readonly reading: Reading;
  /** @internal */
  readonly gate?: DelayGate;
  readonly maxRequestsUnderWay: number;
  readonly maxResponseBytes: number;
  /** Absent for no limit. @internal */
  readonly maxResponseRows?: number;
}

/**
 * Tells a client which node leads the partition of a key, lock or sequence, so that it can ask that node next time. It is only
 * advisory.
 */
export interface RouteHint {
  readonly partitionId: number;
  /** The leader's base URL for clients. */
  readonly endpoint: string;
  readonly provenance: RouteProvenance;
  /** The generation of the key range that contains the key; 0 if the partition is chosen by hash. */
  readonly generation: number;
}

export const RouteProvenance = {
  unknown: 0,
  /** The answering node is the partition's leader. */
  executed: 1,
  /** The answering node has forwarded the request to the hint's endpoint. */
  forwarded: 2,
} as const;
export type RouteProvenance = (typeof RouteProvenance)[keyof typeof RouteProvenance];

/**
 * The default limit on requests in progress. Further requests are told at once to retry, because they would only queue and hold
 * memory until their clients time out. The items of batches do not count: they have their own queue.
 */
export const MAX_UNDER_WAY = CLIENT_LIMITS.maxRequestsUnderWay.default;

/** The result of any call. */
export interface MaybeRefused {
  /** Only if the node is overloaded, and has executed nothing of the call. */
  readonly retryAfterMs?: number;
}

/** For a backend without admission control. It has only the default limit on requests in progress. */
const PLAIN_GATE = new DelayGate({ maxRequestsUnderWay: MAX_UNDER_WAY, maxQueueingMs: 0 });

/** @internal */
export function gateOf({ admission }: ApiBackend): DelayGate {
  return admission?.gate ?? PLAIN_GATE;
}

/** The requests that count for `maxRequestsUnderWay`. */
export function requestsUnderWay(backend: ApiBackend): number {
  return backend.underWay() - (backend.admission?.turns.underWay() ?? 0) - gateOf(backend).lockWaiters;
}

/** Undefined if the node takes the request. @param goesFirst whether it keeps or ends earlier work. @internal */
export function overload(backend: ApiBackend, goesFirst: boolean): Overload | undefined {
  return gateOf(backend).refusal(requestsUnderWay(backend), goesFirst);
}

export async function requestOf(backend: ApiBackend, request: ClientCall): Promise<ClientAnswer> {
  try {
    return await backend.request(request);
  } catch (error) {
    const answer = answerIfStopped(request.operation, error);
    if (answer === undefined) throw error;
    return answer;
  }
}

/** Converts `HostStopped` to a `mustRetry` answer. Returns undefined for any other error. */
export function answerIfStopped(operation: Operation, error: unknown): ClientAnswer | undefined {
  return error instanceof HostStopped
    ? { ...refusalOf(operation, 'mustRetry'), reason: error.message }
    : undefined;
}

/** The route hint for an answer. A request that no node executed gets none. */
export function routeOf(
  backend: ApiBackend,
  operation: Operation,
  answer: ClientAnswer,
): RouteHint | undefined {
  if (answer.servedAt === undefined && answer.reason !== undefined) return undefined;
  return hintFor(backend, operation, answer.servedAt?.group ?? routeOperation(mapOf(backend), operation));
}

/**
 * The route hint for an operation in the given partition. It includes the generation of the key's range, if the key is placed by
 * ranges.
 */
export function hintFor(backend: ApiBackend, operation: Operation, group: GroupId): RouteHint | undefined {
  const hint = backend.routeOf(group);
  if (
    hint === undefined ||
    !('key' in operation) ||
    ('ephemeral' in operation && operation.ephemeral === true)
  )
    return hint;
  const range = rangeAt(mapOf(backend), keySpaceOf(operation.key), operation.key);
  return range?.partition === hint.partitionId ? withGeneration(hint, range.generation) : hint;
}

/**
 * A cache of the hints for each range generation. Equal hints must be one object, because batches and the JSON encoder compare
 * hints by identity.
 */
const rangeHints = new WeakMap<RouteHint, Map<number, RouteHint>>();

function withGeneration(hint: RouteHint, generation: number): RouteHint {
  const known = rangeHints.get(hint) ?? new Map<number, RouteHint>();
  const ranged = known.get(generation) ?? { ...hint, generation };
  rangeHints.set(hint, known.set(generation, ranged));
  return ranged;
}
