/** `process.env`. It turns every value into a string, which takes a proxy. */

import { types } from 'node:util';

const { structuredClone: realClone } = globalThis;
const variablesOf = new WeakMap<object, object>();

function textOf(value: unknown): string {
  if (typeof value === 'symbol') throw new TypeError('Cannot convert a Symbol value to a string');
  return String(value);
}

/** Converts names and values to strings. The `defineProperty` trap also handles assignments. */
const AS_STRINGS: ProxyHandler<object> = {
  defineProperty: (variables, name, { value }) => Reflect.set(variables, textOf(name), textOf(value)),
};

export function createEnvironment(first: Readonly<Record<string, string>>): object {
  const variables = { ...first };
  const env = new Proxy(variables, AS_STRINGS);
  variablesOf.set(env, variables);
  return env;
}

/** The real `structuredClone` accepts the real `process.env`, but not a proxy. */
export function structuredClone(...args: Parameters<typeof realClone>): unknown {
  try {
    return realClone(...args);
  } catch (error) {
    if (!(error instanceof DOMException)) throw error;
    return realClone(withoutProxy(args[0], new Map()), args[1]);
  }
}

function withoutProxy(value: unknown, copies: Map<object, object>): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const known = variablesOf.get(value) ?? copies.get(value);
  if (known !== undefined) return known;
  if (types.isProxy(value) || !(Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype))
    return value;
  const copy = Array.isArray(value) ? [] : {};
  copies.set(value, copy);
  for (const [key, member] of Object.entries(value)) Reflect.set(copy, key, withoutProxy(member, copies));
  return copy;
}
