/**
 * Node's network code is evaluated once per thread and serves all simulated processes, because a copy for each would add 5 to 10
 * ms to every start. The helpers here make that code see only the variables and modules of the running process. The evaluation
 * happens outside any process, so the first process that needs it runs no differently from later ones.
 */

import { current, currentIfAny } from '../node/process.js';
import type { Module } from '../node/refusing.js';
import { assume } from './imitation.js';

/** Creates the per-process slot for `require`, which is filled in when the process starts. */
export const scopeOf = (): { require?: (name: string) => unknown } => ({});

/** A built-in module as the running program sees it, with its patches. */
export function ownModule(name: string): Module {
  return current().local(scopeOf).require?.(name) as Module;
}

/** A variable of which each process has its own value. It starts as the value that the module's evaluation has assigned, if any. */
export class Variable<Value> {
  readonly #make = (): { value: Value } => ({ value: this.#initial() });
  #initial: () => Value;
  #outside: { value: Value } | undefined;

  constructor(initial: () => Value) {
    this.#initial = initial;
  }

  get value(): Value {
    return this.#cell().value;
  }

  set value(value: Value) {
    if (currentIfAny() === undefined) this.#initial = () => value;
    this.#cell().value = value;
  }

  #cell(): { value: Value } {
    return currentIfAny()?.local(this.#make) ?? (this.#outside ??= this.#make());
  }
}

/**
 * Removes the declarations of the named variables from a module's source. The source is then compiled within `scope`, whose
 * accessors of the same names give each process its own value.
 */
export function withOwnVariables(
  id: string,
  text: string,
  names: readonly string[],
): { readonly source: string; readonly scope: object } {
  const scope = Object.create(null) as Module;
  scope['$declare'] = (name: string, initial: () => unknown): void => {
    const variable = new Variable(initial);
    Object.defineProperty(scope, name, {
      get: () => variable.value,
      set(value) {
        variable.value = value;
      },
      configurable: true,
    });
  };
  const source = names.reduce((before, name) => {
    const after = before.replace(
      new RegExp(`^(?:let| {4}var) ${name}(?: = (.+))?;(?: *//.*)?$`, 'gm'),
      (_, initial = 'undefined') => `$declare('${name}', () => (${String(initial)}));`,
    );
    assume(after !== before, `${id} declares ${name} alone on its line`);
    return after;
  }, text);
  return { source, scope };
}

/** A proxy for an object of the running process, or for `shared` while none runs. */
export function view(own: () => object, shared: () => object): Module {
  const target = (): Module => (currentIfAny() === undefined ? shared() : own()) as Module;
  return new Proxy<Module>(
    {},
    {
      get: (_, key: string) => target()[key],
      set: (_, key, value) => Reflect.set(target(), key, value),
      has: (_, key) => key in target(),
      ownKeys: () => Reflect.ownKeys(target()),
      defineProperty: (_, key, property) => Reflect.defineProperty(target(), key, property),
      getOwnPropertyDescriptor: (_, key) => Reflect.getOwnPropertyDescriptor(target(), key),
    },
  );
}

/** Functions that forward to the running process's own module. `names` is a space-separated list. */
export function forwarded(module: string, names: string): Module {
  const forward =
    (name: string) =>
    (...args: unknown[]): unknown => {
      const owner = ownModule(module);
      return Reflect.apply(owner[name] as () => unknown, owner, args);
    };
  return Object.fromEntries(names.split(' ').map((name) => [name, forward(name)]));
}
