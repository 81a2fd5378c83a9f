/** The calls that the real client records in the simulation of the runtime. */

import type { MicroOperation } from '../../check/isolation/history.js';
import type { Operation } from '../../check/linearizability/history.js';
import type { CasRegisterInput, CasRegisterOutput } from '../../check/linearizability/register-operations.js';
import type { LockAnswer, LockRequest } from '../../check/locks/history.js';

/** The input and the output of each kind of call. */
export interface Calls {
  readonly register: readonly [CasRegisterInput, CasRegisterOutput];
  readonly transaction: readonly [readonly MicroOperation[], readonly MicroOperation[]];
  readonly lock: readonly [{ readonly owner: string; readonly request: LockRequest }, LockAnswer];
  readonly stock: readonly [readonly string[], 'stocked'];
  readonly listing: readonly [Listing, readonly string[] | typeof TOO_MANY];
}

export interface CallInput {
  readonly kind: keyof Calls;
  readonly input: unknown;
}

/** The output of a call that failed, and of which the client says that it had no effect. */
export const NO_EFFECT = 'no effect';

/** The output of a listing that failed with an error that names `iterate`. */
export const TOO_MANY = 'too many';

export interface Listing {
  /** The call, for reports. */
  readonly by: string;
  /** A bucket is named without its final slash. */
  readonly of: { readonly bucket: string } | { readonly prefix: string };
  /** The nodes' limits allow this many rows; absent for a call that reads in pages. */
  readonly rowsThatFit?: number;
}

export type History = readonly Operation<CallInput, unknown>[];
export type CallOf<Kind extends keyof Calls> = Operation<Calls[Kind][0], Calls[Kind][1] | typeof NO_EFFECT>;

export function callsOf<Kind extends keyof Calls>(history: History, kind: Kind): readonly CallOf<Kind>[] {
  return history
    .filter(({ input }) => input.kind === kind)
    .map((call) => ({ ...call, input: call.input.input }) as CallOf<Kind>);
}
