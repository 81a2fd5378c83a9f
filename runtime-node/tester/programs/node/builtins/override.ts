/** Members of Node's shared objects that behave differently while a process runs. The guards install them for a run. */

import { share } from '../patches.js';
import { currentIfAny } from '../process.js';

type Call = (this: unknown, ...args: unknown[]) => unknown;

export interface Override {
  readonly owner: object;
  readonly key: PropertyKey;
  readonly replace: (real: Call) => unknown;
}

/** Overrides a method or a getter. `instead` gets the real one, bound to its object. */
export function override<Self, Args extends unknown[]>(
  owner: Self & object,
  key: PropertyKey,
  instead: (real: (...args: unknown[]) => unknown, self: Self, ...args: Args) => unknown,
): Override {
  // The wrapper is cached, so that compiled code sees the same function in every run.
  let last: { readonly real: Call; readonly wrapper: Call } | undefined;
  function replace(real: Call): Call {
    if (last?.real === real) return last.wrapper;
    function wrapper(this: unknown, ...args: unknown[]): unknown {
      return currentIfAny() === undefined
        ? real.apply(this, args)
        : instead(real.bind(this), this as Self, ...(args as Args));
    }
    share(Object.defineProperties(wrapper, { name: { value: real.name }, length: { value: real.length } }));
    last = { real, wrapper };
    return wrapper;
  }
  return { owner, key, replace };
}

/** Returns a function that restores the real members. */
export function installOverrides(overrides: readonly Override[]): () => void {
  const restorers = overrides.map(({ owner, key, replace }) => {
    const plain = Reflect.getOwnPropertyDescriptor(owner, key) as { value?: Call; get?: Call } | undefined;
    const real = plain?.value ?? plain?.get;
    if (real === undefined) return undefined;
    const put = (member: unknown): unknown =>
      plain?.get === undefined
        ? ((owner as Record<PropertyKey, unknown>)[key] = member)
        : Reflect.defineProperty(owner, key, { get: member as Call });
    put(replace(real));
    return () => put(real);
  });
  return () => restorers.forEach((restore) => restore?.());
}
