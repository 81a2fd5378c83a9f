/**
 * The requests in progress on a node, by token.
 *
 * A client's request has the token that the host gave it. Internal requests come from actors of this node. They have negative
 * tokens and a separate table, which is absent until the first one. Otherwise both kinds are handled alike.
 */

import type { DeadlineHeap } from '../../collections/deadlines.js';
import type { OrderedMap } from '../../collections/ordered-map.js';
import {
  emptyRadixArray,
  radixDelete,
  radixForEach,
  radixGet,
  radixSet,
  type RadixArray,
} from '../../collections/radix-array.js';
import { assert } from '../../machine/assert.js';
import type { GroupId, LogIndex, MonotonicMs, NodeId } from '../../machine/units.js';
import type { Asker } from '../../messages/asking.js';
import type { RequestId, Work } from '../../operations/command.js';
import type { JoinableOperation, StagedWrite, TransactionId } from '../../operations/transaction-command.js';
import type { Mark } from '../../operations/mark.js';
import { isRead } from '../../operations/operation-table.js';
import type { Gathering } from '../gathering.js';

/** The state of the gateway. */
export interface Gateway extends Gathering<Member> {
  /** Requests of clients, by token. */
  requests: RadixArray<ClientRequest>;
  /**
   * The number of clients' requests that count towards `maxRequests`: the entries in `requests`, and the writes that wait for a
   * batch or are in one.
   */
  requestCount: number;
  /** The tokens of the requests with one request id: several when a client repeats a request before it is answered. */
  tokensOf: OrderedMap<readonly number[]>;
  /** When each request must be checked again. An alarm that was set for an earlier attempt has no effect. */
  requestAlarms: DeadlineHeap | undefined;
  internal: InternalRequests | undefined;
  /** Whether the host last reported spare processor time. If so, no write waits for a batch. */
  hasSpareCpu: boolean | undefined;
  /** Oldest first. */
  riders: readonly Rider[];
}

/** A write that waits for a batch, or is part of a batch. A client's write counts towards `maxRequests` like a request. */
export interface Member extends Pick<
  ClientRequest,
  'token' | 'group' | 'deadline' | 'asker' | 'within' | 'mark'
> {
  readonly operation: JoinableOperation;
  /** Undefined if the caller gave no id. */
  readonly requestId: RequestId | undefined;
  /** Only for a rider. */
  readonly settles?: readonly StagedWrite[];
}

/** A `Settle` that waits for another write of its partition (`riders.ts`). */
export interface Rider extends Member {
  readonly settles: readonly StagedWrite[];
  readonly until: MonotonicMs;
}

export interface InternalRequests {
  /** The requests of this node's actors, by the absolute value of their token. */
  readonly requests: RadixArray<ClientRequest>;
  /** The number of tokens issued. */
  readonly given: number;
}

export interface ClientRequest {
  readonly token: number;
  readonly group: GroupId;
  readonly requestId: RequestId;
  /** An index that the partition had applied before this node first sent the request. */
  readonly basis: LogIndex;
  /** The client's mark, which is sent in place of `basis`. */
  readonly mark?: Mark | undefined;
  readonly operation: Work;
  /** When to give up. */
  readonly deadline: MonotonicMs;
  /** When to try again. */
  readonly retryAt: MonotonicMs;
  /** The node to which the request was last sent; 0 while no leader is known. */
  readonly sentTo: NodeId;
  /** The number of redirects by non-leaders since the last alarm. */
  readonly redirects: number;
  /** True if the request was sent to a leader, and so may take effect. */
  readonly wasSent: boolean;
  /** True if the request was resent without an answer to an earlier attempt, which may still take effect. */
  readonly isRepeated?: true | undefined;
  /** True if the request was submitted on this node, and never sent before. */
  readonly isOnlyLocal?: true | undefined;
  /** The transaction that makes the request. Its own locks do not block the request. See `Forward`. */
  readonly within?: TransactionId | undefined;
  /** The actor of this node that asked; absent for a client. */
  readonly asker?: Asker | undefined;
  /** A scan of a registered key space. It is not sent anywhere: internal requests read its ranges. */
  readonly isDivided?: true;
  /** For a batch: the caller of each write. Undefined at the position of a write whose caller was already answered. */
  readonly members?: readonly (Member | undefined)[] | undefined;
  /** Set if this request's writes are counted in `Joining.unanswered`: the value of `Joining.since` when they were sent. */
  readonly countedSince?: MonotonicMs | undefined;
}

export const NO_INTERNAL_REQUESTS: InternalRequests = {
  requests: emptyRadixArray(),
  given: 0,
};

/** A token for an internal request. */
export function newToken(own: Gateway): number {
  const { requests, given } = own.internal ?? NO_INTERNAL_REQUESTS;
  own.internal = { requests, given: given + 1 };
  return -(given + 1);
}

/** The request with that token; undefined when it was answered, or never was. */
export function requestUnder(
  { requests, internal }: Readonly<Gateway>,
  token: number,
): ClientRequest | undefined {
  if (token >= 0) return radixGet(requests, token);
  return internal === undefined ? undefined : radixGet(internal.requests, -token);
}

/** Adds or updates a request. */
export function enterRequest(own: Gateway, request: ClientRequest): void {
  const { token } = request;
  const known = requestUnder(own, token);
  if (known !== undefined) checkRepetition(known, request);
  if (token >= 0) {
    if (known === undefined) own.requestCount += 1;
    own.requests = radixSet(own.requests, token, request);
    return;
  }
  const { requests, given } = own.internal ?? NO_INTERNAL_REQUESTS;
  own.internal = { requests: radixSet(requests, -token, request), given };
}

/**
 * Asserts that a write that may have taken effect is retried with the same partition and basis. Only that partition's retry table
 * recognizes its duplicates, and only from the basis on.
 */
function checkRepetition(
  known: ClientRequest,
  { wasSent, deadline, group, basis, operation }: ClientRequest,
): void {
  const mayHaveEffect = known.wasSent && wasSent && known.deadline === deadline && !isRead(operation);
  assert(
    !mayHaveEffect || (group === known.group && basis === known.basis),
    () =>
      `${known.requestId} may take effect in group ${known.group} after ${known.basis}, but goes to group ${group} after ${basis}`,
  );
}

/** Stops counting a client's request, or a client's write in a batch, towards `maxRequests`. */
export function release(own: Gateway, { token }: Pick<ClientRequest, 'token'>): void {
  if (token < 0) return;
  own.requestCount -= 1;
  assert(own.requestCount >= 0, moreEndedThanBegun);
}

function moreEndedThanBegun(): string {
  return 'more requests of clients have ended than have begun';
}

export function removeRequest(own: Gateway, request: ClientRequest): void {
  const { token } = request;
  if (token >= 0) {
    if (radixGet(own.requests, token) !== undefined) release(own, request);
    own.requests = radixDelete(own.requests, token);
  } else if (own.internal !== undefined) {
    const { requests, given } = own.internal;
    own.internal = { requests: radixDelete(requests, -token), given };
  }
}

/** Visits all requests, those of clients first. */
export function forEachRequest(
  { requests, internal }: Readonly<Gateway>,
  visit: (request: ClientRequest) => void,
): void {
  radixForEach(requests, visit);
  if (internal !== undefined) radixForEach(internal.requests, visit);
}
