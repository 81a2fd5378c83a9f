/** What the API speaks for, and how it asks. */

import type { GroupId } from '../../../core/machine/units.js';
import type { ClientAnswer, ClientCall, Operation } from '../../../core/operations/command.js';
import { refusalOf } from '../../../core/operations/operation.js';
import { rangeAt } from '../../../core/placement/partition-map.js';
import { keySpaceOf } from '../../../core/keys/partition-of-key.js';
import { routeOperation } from '../../../core/placement/routing.js';
import type { TransactionAnswer, TransactionCall } from '../../../core/transactions/calls.js';
import type { BackupService } from '../backups/service.js';
import type { DirectPath } from '../grpc/direct-path.js';
import { HostStopped } from '../../host/host.js';
import { excessOfOperation } from './request-limits.js';
import { CLIENT_LIMITS, DEFAULT_CLIENT_LIMITS, type ClientLimits } from '../../http/limits.js';
import type { Turns } from '../../http/turns.js';
import type { Tracing } from '../observe/tracing.js';
import { mapOf } from '../ranges/service.js';
import type { RetentionNode } from '../retention/node.js';
import type { WatchService } from '../watches/service.js';
import { operate, type SessionedAnswer } from './calls/session.js';
import type { ClusterBackend } from './cluster.js';
import { operationIn, refused, type ParsedRequest } from './requests/request.js';

export interface ApiBackend extends ClusterBackend {
  /** Rejects with `HostStopped` when there will be no answer. */
  request(request: ClientCall): Promise<ClientAnswer>;
  /** The same of sessions, of what is done in them, and of scripts. */
  transact(call: TransactionCall): Promise<TransactionAnswer>;
  /** Requests of clients that have no answer yet. */
  underWay(): number;
  /** Whether this node is about to stop: clients had better go elsewhere. */
  isLeaving(): boolean;
  /** Who serves a partition; undefined where nobody is known. The same object as long as nothing has changed. */
  routeOf(group: GroupId): RouteHint | undefined;
  /** Where clients reach this node; empty when it tells nobody. */
  clientUrl(): string;
  /** For Prometheus, in its text format. */
  metrics(): string;
  /** What is taken from clients; the defaults where it is missing. */
  readonly admission?: Admission;
  readonly watches?: WatchService;
  /** Absent on a node without a backup store. */
  readonly backups?: BackupService | undefined;
  /** Gives undefined while the node starts. */
  readonly retention?: () => RetentionNode | undefined;
  readonly tracing?: Tracing | undefined;
  readonly limits?: ClientLimits;
  /** Absent on a node with one thread. Requests that take it do not go through `request`. */
  readonly direct?: DirectPath | undefined;
}

export function limitsOf({ limits }: ApiBackend): ClientLimits {
  return limits ?? DEFAULT_CLIENT_LIMITS;
}

export interface Admission {
  readonly turns: Turns;
  readonly maxRequestsUnderWay: number;
  readonly maxResponseBytes: number;
}

/** Where a name is served: advice to clients, and no more. */
export interface RouteHint {
  readonly partitionId: number;
  /** The base URL for clients. */
  readonly endpoint: string;
  readonly provenance: RouteProvenance;
  /** Of the range's descriptor; 0 for names that are placed by their hash. */
  readonly generation: number;
}

export const RouteProvenance = {
  unknown: 0,
  /** The answering node serves it. */
  executed: 1,
  /** The answering node handed it on to that endpoint. */
  forwarded: 2,
} as const;
export type RouteProvenance = (typeof RouteProvenance)[keyof typeof RouteProvenance];

/** An answer, with a hint where to ask next time. */
export interface Answered {
  readonly answer: ClientAnswer | SessionedAnswer;
  readonly route: RouteHint | undefined;
}

/**
 * Requests that may be under way when one more comes. More would only wait longer, each with what it carries in memory,
 * until most of them were given up by those who asked: so they are told at once to come again. Rows of batches do not
 * count: they take turns.
 */
export const MAX_UNDER_WAY = CLIENT_LIMITS.maxRequestsUnderWay.default;

/** Asks, unless there is too much under way. */
export function ask(backend: ApiBackend, asked: ParsedRequest): Promise<Answered> {
  const excess = excessOfOperation(limitsOf(backend), operationIn(asked));
  if (excess !== undefined) return askAnyway(backend, refused(operationIn(asked), excess));
  const reason = overload(backend);
  if (reason === undefined || asked.type === 'Refused') return askAnyway(backend, asked);
  const answer = { ...refusalOf(operationIn(asked), 'mustRetry'), reason };
  return Promise.resolve({ answer, route: undefined });
}

/** Why nothing more is taken; undefined where it is. */
export function overload(backend: ApiBackend): string | undefined {
  const { admission } = backend;
  const underWay = backend.underWay() - (admission?.turns.underWay() ?? 0);
  if (underWay < (admission?.maxRequestsUnderWay ?? MAX_UNDER_WAY)) return undefined;
  return (
    `overloaded: ${underWay} requests are under way on this node (maxRequestsUnderWay); ` +
    'nothing was executed: retry it later'
  );
}

/** Never rejects because a node stops: nobody knows then what became of the request, and that is an answer. */
export async function askAnyway(backend: ApiBackend, asked: ParsedRequest): Promise<Answered> {
  if (asked.type === 'Refused') {
    const { operation, reason } = asked;
    return { answer: { ...refusalOf(operation, 'invalidInput'), reason }, route: undefined };
  }
  if (asked.type === 'InSession') {
    const answer = await operate(backend, asked.session, asked.operation);
    return { answer, route: undefined };
  }
  const { request } = asked;
  const answer = await requestOf(backend, request);
  return { answer, route: routeOf(backend, request.operation, answer) };
}

export async function requestOf(backend: ApiBackend, request: ClientCall): Promise<ClientAnswer> {
  try {
    return await backend.request(request);
  } catch (error) {
    if (!(error instanceof HostStopped)) throw error;
    return { ...refusalOf(request.operation, 'mustRetry'), reason: error.message };
  }
}

/** Who serves the name that was asked for; nothing is said of what nobody has executed. */
export function routeOf(
  backend: ApiBackend,
  operation: Operation,
  answer: ClientAnswer,
): RouteHint | undefined {
  if (answer.servedAt === undefined && answer.reason !== undefined) return undefined;
  return hintFor(backend, operation, answer.servedAt?.group ?? routeOperation(mapOf(backend), operation));
}

/** The hint for an operation of that partition. */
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

/** Equal hints stay one object, because batches and writers of JSON tell them apart by identity. */
const rangeHints = new WeakMap<RouteHint, Map<number, RouteHint>>();

function withGeneration(hint: RouteHint, generation: number): RouteHint {
  const known = rangeHints.get(hint) ?? new Map<number, RouteHint>();
  const ranged = known.get(generation) ?? { ...hint, generation };
  rangeHints.set(hint, known.set(generation, ranged));
  return ranged;
}
