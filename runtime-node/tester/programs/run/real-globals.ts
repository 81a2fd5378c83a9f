/**
 * Forwards the real global object to that of the running process. So code from `eval`, `Function` and Node itself gets the
 * simulated globals too. The globals that the test runner or Node has added are hidden: under one symbol Node keeps the
 * dispatcher of its `fetch`, which has real sockets.
 */

import { additions, type Addition } from '../node/builtins/language.js';
import { inheritedGlobals } from '../node/globals.js';
import { share } from '../node/patches.js';
import { currentIfAny, type Process } from '../node/process.js';

type Key = string | symbol;

const real = globalThis as Record<Key, unknown>;
const { defineProperty, deleteProperty, getOwnPropertyDescriptor, ownKeys } = Reflect;
const UNCHANGED = new Set<Key>(['globalThis', 'global', 'undefined', Symbol.toStringTag]);
/** The names that each process defines for itself. */
const ownNames = new Set<Key>();
/** The original descriptors of the globals that are currently forwarded to the running simulated process. */
const saved = new Map<Key, PropertyDescriptor | undefined>();
/** The globals that cannot become accessors, so that a process has to patch them. */
const fixed = new Set<Key>();
/** The members that the test had added to the standard objects when the run began. */
let added: readonly Addition[] = [];

function forward(key: Key): void {
  if (saved.has(key) || UNCHANGED.has(key)) return;
  const property = getOwnPropertyDescriptor(real, key);
  if (property?.configurable === false) return void (property.writable === true && fixed.add(key));
  saved.set(key, property);
  const forwarding: PropertyDescriptor = {
    configurable: true,
    enumerable: property?.enumerable === true && key in inheritedGlobals(),
    get(): unknown {
      const globals = currentIfAny()?.globals;
      if (globals !== undefined) return globals[key];
      const plain = saved.get(key);
      return plain?.get === undefined ? plain?.value : unforwarded(() => real[key]);
    },
    set(this: object | undefined, value: unknown) {
      const owner = this === real || this === undefined ? currentIfAny()?.globals : this;
      if (owner === undefined) unforwarded(() => (real[key] = value));
      else defineProperty(owner, key, { value, writable: true, enumerable: true, configurable: true });
    },
  };
  /**
   * Runs `use` with the real global property in place, and saves the property afterwards, because Node's lazy getters replace
   * themselves.
   */
  function unforwarded(use: () => unknown): unknown {
    restore(saved.get(key), key);
    try {
      return use();
    } finally {
      saved.set(key, getOwnPropertyDescriptor(real, key));
      defineProperty(real, key, forwarding);
    }
  }
  defineProperty(real, key, forwarding);
}

function restore(property: PropertyDescriptor | undefined, key: Key): void {
  if (property === undefined) deleteProperty(real, key);
  else defineProperty(real, key, property);
}

/** Returns a function that restores the real globals. */
export function forwardGlobals(): () => void {
  const inherited = inheritedGlobals();
  share(inherited);
  added = additions();
  for (const key of new Set([...ownKeys(real), ...ownKeys(inherited), ...ownNames])) {
    const [ours = {}, theirs = {}] = [inherited, real].map((owner) => getOwnPropertyDescriptor(owner, key));
    if (ownNames.has(key) || !('value' in ours && 'value' in theirs && Object.is(ours.value, theirs.value)))
      forward(key);
  }
  const before = new Set(ownKeys(real));
  return () => {
    // Delete the globals that code from `eval` has left.
    for (const key of ownKeys(real))
      if (!before.has(key) && typeof key === 'string') deleteProperty(real, key);
    saved.forEach(restore);
    saved.clear();
  };
}

/** Gives a process its globals. It must be called in the process's first turn, before the program has patched anything. */
export function giveGlobals(process: Process, globals: Record<Key, unknown>): void {
  for (const key of ownKeys(globals)) {
    ownNames.add(key);
    forward(key);
  }
  process.globals = globals;
  for (const { owner, keys } of added) process.patches.hide(owner, keys);
  process.patches.set(
    real,
    new Map([...fixed].map((key) => [key, getOwnPropertyDescriptor(globals, key)?.value])),
  );
}
