/**
 * Replaces members of Node's bindings and internal modules by simulated ones, and asserts that these still fit the running Node.
 * A replaced name that Node no longer has is reported at once as a fault of Wavetank. A function that we have not replaced is
 * reported when it is called. A name that ends in `?` is optional, because only some versions of Node have it.
 */

import type { Module } from '../node/refusing.js';
import { noticeOwnError, ownFault } from '../own-fault.js';
import { sourceOf } from './internals.js';

type Call = (...args: unknown[]) => unknown;

export function assume(holds: boolean, assumption: string): asserts holds {
  if (!holds) ownFault(`It assumes that ${assumption}, but this Node differs`);
}

/** A member of an internal module or a binding, which must be there. */
export function memberOf(name: string, owner: object, key: string): unknown {
  assume(key in owner, `${name} has ${key}`);
  return Reflect.get(owner, key);
}

export function sourceText(id: string): string {
  const source = sourceOf(id);
  assume(source !== undefined, `there is a module ${id}`);
  return source;
}

/**
 * A module that inherits from the real one, except for the given members. It is for modules that otherwise have no side effects.
 * Unlike a spread, it calls no getter.
 */
export function withReplaced(name: string, real: object, members: Module): Module {
  return Object.create(real, Object.getOwnPropertyDescriptors(fitting(name, real, members))) as Module;
}

/**
 * A replacement for a binding or module whose functions use the real system. Only the real one's data and the functions that
 * match `pure` are passed on.
 */
export function imitation(name: string, real: Module, members: Module, pure?: RegExp): Module {
  const passed = Object.getOwnPropertyNames(real).map((key): [string, unknown] => [
    key,
    typeof real[key] === 'function' && pure?.test(key) !== true ? missing(`${name}.${key}`) : real[key],
  ]);
  const own = Object.entries(fitting(name, real, members)).map(([key, member]): [string, unknown] => [
    key,
    // A function with a prototype and a capitalized name is treated as a class.
    typeof member !== 'function'
      ? member
      : Object.hasOwn(member, 'prototype') && /^[A-Z]/.test(key)
        ? completed(key, member, real[key])
        : watched(member as Call),
  ]);
  return Object.fromEntries([...passed, ...own]);
}

const completedClasses = new WeakSet<object>();

/**
 * Completes a handle class: methods that only the native class has become stubs that report a fault, and our own are wrapped by
 * `watched`. Node calls some methods only if they exist.
 */
function completed(name: string, Own: object, Native: unknown): object {
  if (completedClasses.has(Own)) return Own;
  completedClasses.add(Own);
  const own = Reflect.get(Own, 'prototype') as Module;
  let native = Reflect.get(Object(Native), 'prototype') as object | null | undefined;
  const seen = new Set(['constructor']);
  // Walk the native prototype chain only up to `AsyncWrap`, whose methods for async ids are optional.
  for (
    ;
    native && !/^(AsyncWrap|Object)$/.test(native.constructor.name);
    native = Reflect.getPrototypeOf(native)
  ) {
    for (const [key, { value }] of Object.entries(Object.getOwnPropertyDescriptors(native))) {
      if (typeof value !== 'function' || seen.has(key) || own[key] === value) continue;
      seen.add(key);
      const method = key in own ? watched(own[key] as Call) : missing(`${name}.${key}`);
      Object.defineProperty(own, key, { value: method, writable: true, configurable: true });
    }
  }
  return Own;
}

function fitting(name: string, real: object, members: Module): Module {
  const entries = Object.entries(members).flatMap(([given, member]): [string, unknown][] => {
    const key = given.replace(/\?$/, '');
    assume(key !== given || key in real, `${name} has ${key}`);
    return key in real ? [[key, member]] : [];
  });
  return Object.fromEntries(entries);
}

/** A stub for an internal function of Node that we do not simulate. It is not an arrow function, because it may stand for a class. */
function missing(name: string): () => never {
  return function () {
    return ownFault(`Node has called its internal ${name}, which Wavetank does not imitate`);
  };
}

/**
 * Wraps a simulated internal function, so that its errors are reported as faults of Wavetank. Node has checked the program's
 * arguments by then, and would pass many such errors on as events that the program may ignore.
 */
function watched(call: Call): Call {
  return function (this: unknown, ...args) {
    try {
      return call.apply(this, args);
    } catch (error) {
      noticeOwnError(error);
      throw error;
    }
  };
}

/** An import or a binding through which a module gets at sockets, files or timers. */
const OUTSIDE =
  /\brequire\('(net|tls|https?|dns|fs|timers|internal\/(timers|fs\/[\w/]+))'\)|\binternalBinding\('(fs\w*|timers|(tcp|pipe|udp|tls|stream|cares)_wrap)'\)/;

/**
 * Whether an unknown internal module may use the real system, judged by its source. It must then be evaluated again over the
 * simulated bindings. Otherwise the real module is used.
 */
export function reachesOutside(id: string): boolean {
  return id.startsWith('internal/') && OUTSIDE.test(sourceText(id));
}

/**
 * The known internal modules, from all versions of Node that we have examined. The code for files and the network uses only their
 * pure parts.
 */
export const PURE_INTERNALS =
  /^internal\/(abort_controller|assert|async_hooks|blocklist|buffer|constants|crypto\/\w+|deps\/minimatch\/index|encoding|errors|event_target|events\/\w+|net|readline\/interface|socketaddress|streams\/\w+|url|util(\/\w+)?|v8\/startup_snapshot|validators|webstreams\/\w+|worker\/js_transferable)$/;
