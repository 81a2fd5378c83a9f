/**
 * Jest runs modules in a `vm` context, which has its own `Object`, `Map` and so on. Values that Node clones there still belong to
 * the main context, so `instanceof` and the checks for plain data would not recognize them.
 */

import { runInThisContext } from 'node:vm';

const NAMES = ['Object', 'Array', 'Map', 'Set', 'Date'] as const;

/** Maps the prototypes of the main context to those of this one. */
const OWN_PROTOTYPES = new Map<unknown, object>(
  NAMES.map((name) => [runInThisContext(`${name}.prototype`), globalThis[name].prototype]),
);

export const IS_MAIN_REALM: boolean = OWN_PROTOTYPES.has(Object.prototype);

/** Gives a fresh copy the prototypes of this context, in place. */
export function intoThisRealm<Value>(copy: Value): Value {
  if (IS_MAIN_REALM || typeof copy !== 'object' || copy === null) return copy;
  const prototype = OWN_PROTOTYPES.get(Object.getPrototypeOf(copy));
  if (prototype === undefined) return copy;
  Object.setPrototypeOf(copy, prototype);
  if (copy instanceof Map) for (const key of copy.keys()) intoThisRealm(key);
  for (const part of copy instanceof Map || copy instanceof Set ? copy.values() : Object.values(copy))
    intoThisRealm(part);
  return copy;
}

/** Lets `structuredClone`, with which many machines copy their state, behave as it does outside Jest. */
export function cloneIntoThisRealm(): void {
  const clone = globalThis.structuredClone as typeof structuredClone | undefined;
  if (IS_MAIN_REALM || clone === undefined) return;
  globalThis.structuredClone = (value, options) => intoThisRealm(clone(value, options));
}
