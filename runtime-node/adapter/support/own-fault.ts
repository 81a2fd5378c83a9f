/** Errors that report a bug in Wavetank itself. They have a code, because a class would not survive the way between threads. */

import type * as schedule from '../../../sim/schedule/invariant.js';

/** The first line of their message. */
export const OWN_FAULT: typeof schedule.OWN_FAULT =
  'no verdict: this is a fault of Wavetank, not of your program.';

const CODE: typeof schedule.OWN_FAULT_CODE = 'WAVETANK_OWN_FAULT';

export function asOwnFault(message: string): Error {
  return Object.assign(new Error(message), { code: CODE });
}

/** Finds such an error in an error and its causes. */
export function ownFaultIn(error: unknown): Error | undefined {
  const chain = new Set<unknown>([error]);
  for (const each of chain) {
    const { code, cause } = Object(each) as { readonly code?: unknown; readonly cause?: unknown };
    if (code === CODE) return each as Error;
    chain.add(cause);
  }
  return undefined;
}
