/** A refusal of access. Its message begins with fixed words, because some answers have a field for a reason but none for a code. */

import { BadRequest } from './problem.js';

export type RefusalCode = 'unauthenticated' | 'permissionDenied';

const BEGINNINGS = {
  unauthenticated: 'not authenticated: ',
  permissionDenied: 'permission denied: ',
} as const;

export class AccessRefused extends BadRequest {
  readonly refusal: RefusalCode;

  constructor(refusal: RefusalCode, why: string) {
    super(BEGINNINGS[refusal] + why, refusal === 'unauthenticated' ? 401 : 403);
    this.refusal = refusal;
  }
}

/** For clients: the code of an error for a request that a node has refused with this reason. */
export function codeOfRefusal(reason: string): RefusalCode | 'invalidInput' {
  if (reason.startsWith(BEGINNINGS.unauthenticated)) return 'unauthenticated';
  return reason.startsWith(BEGINNINGS.permissionDenied) ? 'permissionDenied' : 'invalidInput';
}

/** The refusal that a check throws; undefined if it passes. */
export function refusalBy(check: () => unknown): AccessRefused | undefined {
  try {
    check();
    return undefined;
  } catch (error) {
    if (error instanceof AccessRefused) return error;
    throw error;
  }
}
