/** The JSON form in which a trace stores the requests to a store node. */

import type { AdminRequest, HostRequest } from '../../../core/messages/admin.js';
import type { RangeRequest } from '../../../core/messages/range-admin.js';
import type { Operation } from '../../../core/operations/command.js';
import type { ThreadOrder } from '../threads/orders.js';

/** An operation in the JSON form of a trace, with its bytes in base64. */
export type TraceOperation = Written<Operation>;

type Written<O> = O extends unknown
  ? {
      readonly [Field in keyof O]: Uint8Array extends O[Field]
        ? Exclude<O[Field], Uint8Array> | string
        : Field extends 'conditions'
          ? Written<O[Field]>
          : O[Field];
    }
  : never;

declare module '../../trace/record.js' {
  interface RequestEvents {
    readonly store:
      | { readonly token: number; readonly admin: (AdminRequest | HostRequest)['admin'] }
      | { readonly token: number; readonly ranges: RangeRequest['ranges'] }
      /** A call about a transaction, as its bytes in base64. */
      | { readonly token: number; readonly transaction: string }
      | {
          readonly token: number;
          readonly requestId: string | null;
          readonly operation: TraceOperation;
          /** Set if the request comes from the node's own host, and not from a client. */
          readonly isInternal?: true;
          /** Set if the request goes directly to a worker thread: the Raft group that it is for. */
          readonly group?: number;
        }
      /**
       * An order to a simulated node with threads: which thread takes the turn, which message between threads arrives, or which
       * group moves.
       */
      | { readonly token: number; readonly order: ThreadOrder };
  }
}
