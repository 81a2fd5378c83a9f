/**
 * Replaces the globals for weak references, so that the garbage collector cannot affect a run. They keep their targets alive, and
 * never call back.
 */

export const STRONG_REFERENCES: Readonly<Record<string, unknown>> = {
  WeakRef: class {
    readonly #target: unknown;
    constructor(target: unknown) {
      // Validate the target: `WeakSet.add` throws for the same values as the real `WeakRef`.
      new WeakSet().add(target as object);
      this.#target = target;
    }
    deref(): unknown {
      return this.#target;
    }
  },
  FinalizationRegistry: class {
    readonly #tokens = new WeakSet<object>();
    register(_target: object, _value: unknown, token?: object): void {
      if (token !== undefined) this.#tokens.add(token);
    }
    unregister(token: object): boolean {
      return this.#tokens.delete(token);
    }
  },
};
