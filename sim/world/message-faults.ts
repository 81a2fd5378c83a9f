/** The effect of the active `MessageFault`s on one message. */

import type { FaultOf } from '../scenario/fault.js';
import { nameOf } from '../scenario/fault-kinds.js';
import { countEffect, type FaultEffects } from './fault-effects.js';

export type MessageFault = FaultOf<'MessageFault'>;

export interface MessageFate {
  readonly isDropped: boolean;
  /** The message does not leave before this time; 0 if it is not held. */
  readonly heldUntilUs: number;
  /** A copy leaves at this time; undefined for none. */
  readonly repeatedAtUs: number | undefined;
}

export const UNTOUCHED: MessageFate = { isDropped: false, heldUntilUs: 0, repeatedAtUs: undefined };

/** @param types all names of the message's type. */
export function fateOf(
  active: readonly MessageFault[],
  types: readonly string[],
  to: number,
  felt: FaultEffects,
): MessageFate {
  let fate = UNTOUCHED;
  for (const fault of active) {
    if ((fault.to ?? to) !== to || !types.includes(fault.message)) continue;
    countEffect(felt, nameOf(fault));
    const endUs = fault.untilMs * 1_000;
    if (fault.kind === 'drop') fate = { ...fate, isDropped: true };
    else if (fault.kind === 'hold') fate = { ...fate, heldUntilUs: Math.max(fate.heldUntilUs, endUs) };
    else fate = { ...fate, repeatedAtUs: Math.max(fate.repeatedAtUs ?? 0, endUs) };
  }
  return fate;
}
