/**
 * The functions that our rewritten form of a program's code calls. They are also globals of the simulated process, in case a
 * program evaluates the text of one of its functions again.
 */

import { isShared, share } from '../node/patches.js';
import { currentIfAny } from '../node/process.js';
import { shouldStop } from '../run/inspection.js';

/** Announces a write to the object, and returns the object. */
export function beforeWrite<Owner>(owner: Owner): Owner {
  if (isShared(owner)) currentIfAny()?.patches.announce(owner);
  return owner;
}

export const HOOKS = {
  __wavetankStep: (): void => currentIfAny()?.step(),
  __wavetankStop: shouldStop,
  __wavetankWrite: beforeWrite,
  __wavetankResume(value: unknown): unknown {
    currentIfAny()?.patches.announceAgain();
    return value;
  },
  __wavetankGlobal(name: string | 0, value: unknown): unknown {
    beforeWrite(globalThis);
    return name === 0 ? value : Object.defineProperty(value, 'name', { value: name });
  },
};
share(HOOKS);
