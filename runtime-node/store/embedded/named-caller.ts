/** The caller identity that a program gives to an embedded node with `as`. */

import { decodeCaller, encodeCaller } from '../../../core/entities/authorize.js';
import type { Caller } from '../../../core/machine/caller.js';
import type { RequestId } from '../../../core/operations/command.js';
import { MAX_CLAIMS_BYTES } from '../../service/security/jwt-verifier.js';
import { hashOfToken } from '../../service/security/tokens.js';
import type { Request } from '../service/entity-reads.js';
import { ANY, refuseUnknown, type Known } from '../../../core/machine/known-options.js';
import { FLAG } from '../../../core/machine/value-checks.js';

/** @throws TypeError */
export function copyOfCaller(caller: Caller): Caller {
  if (typeof caller?.user !== 'string' || caller.user === '')
    throw new TypeError("as takes a caller, such as { user: 'ada' }");
  refuseUnknown('as', caller, { user: ANY, claims: ANY, isOperator: FLAG } satisfies Known<Caller>);
  const { user, claims, isOperator } = caller;
  const text = encodeCaller({ user, ...(claims && { claims }), ...(isOperator === true && { isOperator }) });
  if (Buffer.byteLength(text) > MAX_CLAIMS_BYTES)
    throw new TypeError(
      `a caller is stored with each message, and may have ${MAX_CLAIMS_BYTES} bytes: give fewer claims`,
    );
  return decodeCaller(text) as Caller;
}

/** Adds a hash of the user to each request id, so that the idempotency keys of different users do not collide. A server does the same. */
export function withIdsOf(caller: Caller | undefined, request: Request): Request {
  if (caller === undefined) return request;
  const mark = `@${hashOfToken(caller.user).slice(0, 32)}`;
  return (call) =>
    request(
      call.requestId === undefined ? call : { ...call, requestId: (call.requestId + mark) as RequestId },
    );
}
