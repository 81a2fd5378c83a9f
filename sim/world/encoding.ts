/** Carries a machine's messages and records as a host does: through bytes and back. */

import { dataCodec } from '../../core/data/codec.js';
import type { Decoded } from '../../core/data/decoded.js';
import { copyPlainData } from './plain-data.js';

/** The codec that the host of `wavetank/runtime-node` is given. */
export interface Codec<Value> {
  encode(value: Value): Uint8Array;
  decode(bytes: Uint8Array): Decoded<Value>;
}

/** Returns a value as its receiver would get it. Throws if it cannot be carried. */
export type Carrier = (value: unknown, path: string) => unknown;

/**
 * Returns a function that passes a value through `codec` and back. Without a codec, the function copies plain data, and throws
 * for anything else.
 */
export function carrierOf<Value>(codec: Codec<Value> | undefined): Carrier {
  if (codec === undefined) return copyPlainData;
  const isDefault = (codec as unknown) === dataCodec();
  return (value) => {
    const copy = isDefault ? copySimple(value, 0) : NOT_SIMPLE;
    if (copy !== NOT_SIMPLE) return copy;
    const decoded = codec.decode(codec.encode(value as Value));
    if (!decoded.ok) throw new Error(`its own encoding cannot be read: ${decoded.reason}`);
    return decoded.value;
  };
}

/** Whether plain data arrives unchanged. A user's own codec may change it. */
export function keepsPlainData(codec: unknown): boolean {
  return codec === undefined || codec === dataCodec();
}

/** What arrives unchanged: plain data, or also `Map`, `Set` and `undefined`. Undefined for a user's own codec. */
export function dataKeptBy(codec: unknown): 'plain' | 'with collections' | undefined {
  if (!keepsPlainData(codec)) return undefined;
  return codec === undefined ? 'plain' : 'with collections';
}

const NOT_SIMPLE = Symbol('not simple');
const DEEPEST = 32;

/**
 * A fast path: a frozen copy of plain objects, arrays and scalars, equal to the default codec's result. Encoding to bytes would
 * take most of a run's time.
 */
function copySimple(value: unknown, depth: number): unknown {
  if (typeof value !== 'object')
    return typeof value === 'function' || typeof value === 'symbol' || typeof value === 'bigint'
      ? NOT_SIMPLE
      : value;
  if (value === null) return null;
  if (depth > DEEPEST) return NOT_SIMPLE;
  if (Array.isArray(value)) {
    const list: unknown[] = [];
    for (let i = 0; i < value.length; i += 1) {
      const item = copySimple(value[i], depth + 1);
      if (item === NOT_SIMPLE) return NOT_SIMPLE;
      list.push(item);
    }
    return Object.freeze(list);
  }
  if (Object.getPrototypeOf(value) !== Object.prototype) return NOT_SIMPLE;
  const record: Record<string, unknown> = {};
  for (const name of Object.keys(value)) {
    const field = copySimple((value as Record<string, unknown>)[name], depth + 1);
    if (field === NOT_SIMPLE || name === '__proto__') return NOT_SIMPLE;
    record[name] = field;
  }
  return Object.freeze(record);
}
