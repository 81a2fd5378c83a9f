/** The rules for attempts of effects: each comes after the commit of its call, and keeps its idempotency key. Only a named key may be shared. */

import type { EffectAttempt } from '../../../core/actors/entities/courier-state.js';
import { namesItsKey, type Effect } from '../../../core/machine/effect.js';
import { describeEntityKey } from '../../../core/operations/entity-command.js';
import { PropertyBroken } from '../../world/state.js';
import type { Histories } from './histories.js';

const ENDS_ONCE = 'an effect with a committed result never runs again';
const STABLE_KEY = 'each call of an effect has one key of its own';

/**
 * Returns the function that checks each attempt of an effect as it begins, and throws `PropertyBroken`. Its parameter `isCurrent`
 * says whether the node has applied all commits.
 */
export function createEffectRules(
  histories: Histories,
  effects: readonly Effect[],
): (attempt: EffectAttempt, idempotencyKey: string, isCurrent: boolean) => void {
  const keyOfCall = new Map<string, string>();
  const keys = new Set<string>();
  return ({ key, id, effect }, idempotencyKey, isCurrent) => {
    const call = `the call ${id} from ${describeEntityKey(key)} to the effect "${effect}"`;
    const earlier = keyOfCall.get(call);
    const item = histories
      .of(key)
      .at(-1)
      ?.record.outbox?.find((each) => each.id === id);
    if (item?.result !== undefined && isCurrent)
      throw new PropertyBroken(ENDS_ONCE, `${call} is attempted after its result`);
    if (earlier === idempotencyKey) return;
    if (earlier !== undefined)
      throw new PropertyBroken(STABLE_KEY, `${call} had the key ${earlier}, and now has ${idempotencyKey}`);
    const isNamed = effects.some((each) => each.name === effect && namesItsKey(each));
    if (keys.has(idempotencyKey) && !isNamed)
      throw new PropertyBroken(STABLE_KEY, `${call} has the key of another call`);
    if (!histories.of(key).some(({ record }) => record.outbox?.some((item) => item.id === id)))
      throw new PropertyBroken('effects run after their commit', `${call} is attempted, but not committed`);
    keyOfCall.set(call, idempotencyKey);
    keys.add(idempotencyKey);
  };
}
