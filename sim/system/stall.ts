/** The failures of a run that does not come to its end. */

import type { Failure } from '../world/state.js';

/** The name of a stall that no `eventually` explains, such as that of clients which get no answer. */
export const LIVENESS = 'liveness';

/** The failure of a run that has waited in vain for the `eventually` with this name. */
export function stalledBy(name: string, detail: string, atUs: number): Failure {
  return { property: name, detail, atUs, isStall: true };
}

export function isStall({ property, isStall }: Pick<Failure, 'property' | 'isStall'>): boolean {
  return isStall === true || property === LIVENESS;
}
