/**
 * Copies a user's object together with its code and the variables that this code closes over. A call of the copy computes what
 * the original would, but changes no variable of the user, and reaches nothing outside.
 *
 * Each function is compiled again in a scope that copies a variable at its first use. What cannot be copied, such as a function
 * of Node or of a package, is replaced by a stand-in that does nothing.
 */

import { types } from 'node:util';
import { compileFunction } from 'node:vm';
import type { Detach } from '../../../sim/tester/processes/refusals.js';
import { isInPackage } from '../../service/modules/local-imports.js';
import { withScopes, type Scope, type ScopesOf } from '../../adapter/support/closure-scopes.js';

/** Further objects get the stand-in. */
export const MAX_COPIES = 100_000;
const MAX_DEPTH = 200;
const MAX_USES = 1_000_000;
/** These only compute, so the copy shares them. */
const PURE: readonly object[] = [
  ...[
    Object,
    Function,
    Array,
    Map,
    Set,
    String,
    Number,
    Boolean,
    BigInt,
    Symbol,
    RegExp,
    Date,
    Error,
    TypeError,
  ],
  ...[JSON, Math, Reflect, URL, URLSearchParams, parseInt, parseFloat, isNaN, structuredClone],
];
const SHARED = new Set<unknown>(PURE.flatMap((each) => [each, Reflect.get(each, 'prototype') as unknown]));

export const withDetachedCopy: Detach = (original, work) =>
  withScopes((scopesOf) => {
    const copier = new Copier(scopesOf);
    return work(copier.copy(original) as typeof original, () => copier.isExact);
  });

class Copier {
  /** False once the copy has used a stand-in, or has missed an assignment. */
  isExact = true;
  readonly #copies = new Map<unknown, unknown>([[console, standIn(() => undefined)]]);
  readonly #standIn = standIn(() => (this.isExact = false));
  /** By the name of a variable: the function that has assigned it last. Each function has its own copy of a variable. */
  readonly #writers = new Map<string | symbol, object>();

  constructor(readonly scopesOf: ScopesOf) {}

  copy(value: unknown, depth: number = 0): unknown {
    if (Object(value) !== value || SHARED.has(value)) return value;
    if (this.#copies.has(value)) return this.#copies.get(value);
    const isOutside = value === globalThis || types.isProxy(value);
    if (isOutside || depth > MAX_DEPTH || this.#copies.size >= MAX_COPIES) return this.#standIn;
    const inner = (part: unknown): unknown => this.copy(part, depth + 1);
    const made = typeof value === 'function' ? this.#compile(value) : emptyLike(value as object, inner);
    this.#copies.set(value, made);
    if (made !== this.#standIn) fill(made, value as object, inner);
    return made;
  }

  #variablesOf(scopes: readonly Scope[]): object {
    const valueOf = (name: string): unknown => {
      for (const scope of scopes) {
        const found = scope.read((each) => each === name);
        if (found.has(name)) return found.get(name);
      }
      return Reflect.get(globalThis, name);
    };
    return new Proxy(Object.create(null) as Record<string, unknown>, {
      has: () => true,
      get: (known, name) => {
        if (typeof name === 'symbol') return undefined;
        if ((this.#writers.get(name) ?? known) !== known) this.isExact = false;
        if (!(name in known)) known[name] = this.copy(valueOf(name));
        return known[name];
      },
      set: (known, name, value) => {
        this.#writers.set(name, known);
        return Reflect.set(known, name, value);
      },
    });
  }

  #compile(code: object): object {
    const { url, scopes } = this.scopesOf(code);
    if (url.startsWith('node:') || isInPackage(url)) return this.#standIn;
    const variables = this.#variablesOf(scopes);
    const source = Function.prototype.toString.call(code);
    // Only a method lacks the syntax of an expression.
    for (const member of [`code: ${source}`, source]) {
      try {
        const make = compileFunction(
          `with (variables) return function () { 'use strict'; return { ${member} }; };`,
          ['variables'],
        );
        const holder = (make as (given: object) => () => object)(variables).call(this.#standIn);
        const [made = {}] = Object.values(Object.getOwnPropertyDescriptors(holder));
        return Object.values(made).find((each) => typeof each === 'function') as object;
      } catch {
        // Native code has no source, and a method with private fields compiles only within its class.
      }
    }
    return this.#standIn;
  }
}

function emptyLike(value: object, copy: (part: unknown) => unknown): object {
  if (Array.isArray(value)) return [];
  if (types.isMap(value)) return new Map();
  if (types.isSet(value)) return new Set();
  if (types.isRegExp(value) || types.isDate(value) || ArrayBuffer.isView(value))
    return structuredClone(value);
  return Object.create(copy(Object.getPrototypeOf(value)) as object | null) as object;
}

function fill(made: object, original: object, copy: (part: unknown) => unknown): void {
  if (ArrayBuffer.isView(original)) return;
  if (types.isMap(made) && types.isMap(original))
    for (const [key, item] of original) made.set(copy(key), copy(item));
  if (types.isSet(made) && types.isSet(original)) for (const item of original) made.add(copy(item));
  for (const key of Reflect.ownKeys(original).filter((each) => !Object.hasOwn(made, each))) {
    const parts = Object.entries(Object.getOwnPropertyDescriptor(original, key) ?? {});
    Reflect.defineProperty(made, key, Object.fromEntries(parts.map(([name, part]) => [name, copy(part)])));
  }
}

/** It is each of its members, and the result of each call. It throws in the end, because a loop may wait for another result. */
function standIn(onUse: () => unknown): object {
  let uses = 0;
  const use = (): object => {
    onUse();
    uses += 1;
    if (uses > MAX_USES) throw new RangeError(`a stand-in was used more than ${MAX_USES} times`);
    return self;
  };
  const asText = (): string => {
    use();
    return '';
  };
  const self: object = new Proxy(function () {}, {
    get: (_, key) => (key === Symbol.toPrimitive ? asText : use()),
    construct: use,
    apply: use,
  });
  return self;
}
