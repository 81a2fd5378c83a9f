/** Access control and auditing for all gRPC methods. */

import {
  ServerInterceptingCall,
  status,
  type handleUnaryCall,
  type Metadata,
  type ServerInterceptor,
} from '../../adapter/libraries/grpc.js';
import { streamOf } from './message-guard.js';
import type { Message } from './messages/reader.js';
import type { Audit } from '../../service/security/audit.js';
import type { Caller, Gate } from '../../service/security/gate.js';
import type { Action } from '../../service/security/permissions.js';
import { AccessRefused, refusalBy } from '../../adapter/support/refusal.js';
import { GRPC_METHODS } from '../endpoints/table.js';

export interface RefusedStatus {
  readonly code: status;
  readonly details: string;
}

/** The caller of each call, keyed by the call's metadata, which is the only object that an interceptor and a handler share. */
const callers = new WeakMap<Metadata, Caller>();

export function statusOfRefusal({ refusal, message }: AccessRefused): RefusedStatus {
  return {
    code: refusal === 'unauthenticated' ? status.UNAUTHENTICATED : status.PERMISSION_DENIED,
    details: message,
  };
}

/** Refuses a call by its metadata, before a message is read. */
export function admitting(gate: Gate, inner: ServerInterceptor): ServerInterceptor {
  return (method, base) => {
    const call = inner(method, base);
    const socket = streamOf(base)?.session?.socket;
    return new ServerInterceptingCall(call, {
      start: (next) =>
        next({
          onReceiveMetadata(metadata, pass) {
            const request = {
              operation: method.path,
              authorization: metadata.get('authorization')[0]?.toString(),
              socket,
            };
            gate.admit(request, GRPC_METHODS.get(method.path)?.access, (caller) => {
              if (caller instanceof AccessRefused) return call.sendStatus(statusOfRefusal(caller));
              if (caller instanceof Error)
                return call.sendStatus({ code: status.UNAVAILABLE, details: caller.message });
              callers.set(metadata, caller);
              pass(metadata);
            });
          },
        }),
    });
  };
}

/** The authenticated caller of a gRPC call that the interceptor `admitting` has accepted. */
export function callerOfCall({ metadata }: { readonly metadata: Metadata }): Caller {
  const caller = callers.get(metadata);
  if (caller === undefined) throw new Error('a call has reached its handler without passing the gate');
  return caller;
}

/** Calls `end` once, when the credential of an open stream is no longer valid. @returns a function that stops the checks. */
export function whenRevoked(caller: Caller, end: (refused: RefusedStatus) => void): () => void {
  const unfollow = caller.follow(() => {
    const refusal = refusalBy(caller.user);
    if (refusal === undefined) return;
    unfollow();
    end(statusOfRefusal(refusal));
  });
  return unfollow;
}

/** Writes a call and its answer to the audit log. Only unary handlers need this, because all methods that change the cluster are unary. */
export function audited(
  handler: handleUnaryCall<Message, Message>,
  permission: Action,
  audit: Audit,
): handleUnaryCall<Message, Message> {
  return (call, respond) => {
    const from = call.getPeer().replace(/:\d+$/, '');
    const actor = callers.get(call.metadata)?.actor() ?? {
      user: null,
      credential: 'none',
      from,
      operation: call.getPath(),
    };
    const answered = audit.requested(actor, permission, call.request);
    handler(call, (error, answer, ...rest) => {
      answered(
        status[error === null ? status.OK : (error.code ?? status.UNKNOWN)],
        error === null ? answer : error.details,
      );
      respond(error, answer, ...rest);
    });
  };
}
