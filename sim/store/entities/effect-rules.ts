/** What must hold of the attempts of effects: each comes after the commit of its call, and has the idempotency key of that call alone. */

import type { EffectAttempt } from '../../../core/actors/entities/courier-state.js';
import { describeEntityKey } from '../../../core/operations/entity-command.js';
import { PropertyBroken } from '../../world/world.js';
import type { Histories } from './histories.js';

const STABLE_KEY = 'each call of an effect has one key of its own';

/** Gives the check of an attempt that a host begins. It throws `PropertyBroken`. */
export function createEffectRules(
  histories: Histories,
): (attempt: EffectAttempt, idempotencyKey: string) => void {
  const keyOfCall = new Map<string, string>();
  const keys = new Set<string>();
  return ({ key, id, effect }, idempotencyKey) => {
    const call = `the call ${id} from ${describeEntityKey(key)} to the effect "${effect}"`;
    const earlier = keyOfCall.get(call);
    if (earlier === idempotencyKey) return;
    if (earlier !== undefined)
      throw new PropertyBroken(STABLE_KEY, `${call} had the key ${earlier}, and now has ${idempotencyKey}`);
    if (keys.has(idempotencyKey)) throw new PropertyBroken(STABLE_KEY, `${call} has the key of another call`);
    if (!histories.of(key).some(({ record }) => record.outbox?.some((item) => item.id === id)))
      throw new PropertyBroken('effects run after their commit', `${call} is attempted, but not committed`);
    keyOfCall.set(call, idempotencyKey);
    keys.add(idempotencyKey);
  };
}
