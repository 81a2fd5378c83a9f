/** An operation on its way through a node, and where its result goes. */

import type { GroupId, LogIndex, NodeId, Term } from '../machine/units.js';
import type { Operation, RequestId, RowWrite, Work } from '../operations/command.js';
import type { TransactionId } from '../operations/transaction-command.js';

/** An operation for a partition that this node may lead, or whose state it may read. */
export interface Execution<Asked extends Work = Operation> {
  readonly group: GroupId;
  readonly requestId: RequestId;
  readonly basis: LogIndex;
  /** `basis` is a client's mark (`operations/mark.ts`). With 0, the request only looks for its retry record. */
  readonly isMarked?: true | undefined;
  readonly operation: Asked;
  readonly replyTo: ReplyAddress;
  /** The transaction that makes the request. Its own locks do not block the request. See `Forward`. */
  readonly within?: TransactionId | undefined;
  /** Further keys of an entity (rows) that are written atomically with its record. Only on the write of an entity's record. */
  readonly rows?: readonly RowWrite[];
  /** Only on a scan that has waited for a transaction: the applied index when it first did. @internal */
  readonly arrivedAt?: LogIndex;
}

/** Where the result of an operation goes. */
export type ReplyAddress =
  /** To the gateway: a client's request, or one of an actor of this node, which has a token below 0. */
  | { readonly type: 'Client'; readonly token: number }
  /** To the worker thread that took a client's request directly. */
  | { readonly type: 'Direct'; readonly thread: number; readonly token: number }
  /** To the node that forwarded the request. */
  | { readonly type: 'Node'; readonly node: NodeId; readonly requestId: RequestId }
  /** To the administrative request that changes the roster; `summary` describes the change. */
  | { readonly type: 'Admin'; readonly task: number; readonly summary: string }
  /** To the holds actor on the leader of the meta partition, which has sent the hold floor of this position to a partition. */
  | { readonly type: 'Floor'; readonly position: LogIndex }
  | EntityAddress;

/** To the entities actor, which asked in that term. */
export interface EntityAddress {
  readonly type: 'Entity';
  readonly key: string;
  readonly term: Term;
  /**
   * `load` reads the entity's newest record, and `rows` its further keys. `write` stores the result of a message. For a retried
   * message, `recall` reads the revision that it wrote, and `reply` the stored reply of its idempotency key.
   */
  readonly purpose: 'load' | 'rows' | 'write' | 'recall' | 'reply';
  readonly requestId: RequestId;
  /** The actor has admitted this write although a disk or heap is full (`actors/entities/admission.ts`). */
  readonly isAdmitted?: true;
}

export function sameAddress(a: ReplyAddress, b: ReplyAddress): boolean {
  return a.type === b.type && addressName(a) === addressName(b);
}

/** A string that identifies a reply address, for comparisons and as a key in maps. */
export function addressName(address: ReplyAddress): string {
  switch (address.type) {
    case 'Client':
      return `client ${address.token}`;
    case 'Direct':
      return `client ${address.token} of thread ${address.thread}`;
    case 'Node':
      return `node ${address.node}`;
    case 'Admin':
      return `admin ${address.task}`;
    case 'Entity':
      return `entity ${address.purpose} ${address.requestId}`;
    case 'Floor':
      return `floor ${address.position}`;
  }
}
