/**
 * Remembers password hashes, because each run checks the same passwords again. A program cannot tell: it gets its own copy of the
 * result, after the same simulated time.
 */

import { createHash, type webcrypto } from 'node:crypto';
import { types } from 'node:util';
import { outside } from '../process.js';
import { callSubtle } from './subtle-thread.js';

export const MAX_REMEMBERED = 1_000;
export const MAX_RESULT_BYTES = 1_024;
const MAX_DEPTH = 2;

/** `hash` must depend only on its arguments. It gives a `Buffer` or an `ArrayBuffer`. */
export function remembering<Args extends unknown[]>(
  hash: (...args: Args) => unknown,
): (...args: Args) => unknown {
  const known = new Map<string, Buffer | ArrayBuffer>();
  return (...args) => {
    const key = outside(() => keyOf(args, 0));
    if (key === undefined) return hash(...args);
    const result = outside(() => known.get(key)) ?? (hash(...args) as Buffer | ArrayBuffer);
    return outside(() => {
      // The first key is the least recently used.
      known.delete(key);
      if (result.byteLength <= MAX_RESULT_BYTES) known.set(key, result);
      if (known.size > MAX_REMEMBERED) known.delete(known.keys().next().value ?? key);
      return Buffer.isBuffer(result) ? Buffer.from(new Uint8Array(result).buffer) : result.slice(0);
    });
  };
}

const digestOf = (data: string | NodeJS.ArrayBufferView): string =>
  createHash('sha256').update(data).digest('base64');

function keyOf(values: readonly unknown[], depth: number): string | undefined {
  const parts = values.map((value) => partOf(value, depth));
  return parts.includes(undefined) ? undefined : digestOf(JSON.stringify(parts));
}

/** Undefined unless the value is plain data. A getter or a proxy would show the program whether the hash is computed. */
function partOf(value: unknown, depth: number): string | undefined {
  if (
    typeof value === 'string' ||
    typeof value === 'number' ||
    typeof value === 'boolean' ||
    value === undefined ||
    value === null
  )
    return `${typeof value} ${value}`;
  if (typeof value !== 'object' || types.isProxy(value)) return undefined;
  if (types.isArrayBufferView(value)) return `view ${digestOf(value)}`;
  if (types.isArrayBuffer(value) && value.byteLength > 0) return `buffer ${digestOf(new Uint8Array(value))}`;
  if (Object.getPrototypeOf(value) !== Object.prototype)
    return types.isCryptoKey(value) ? partOfKey(value as webcrypto.CryptoKey) : undefined;
  const fields = Object.entries(Object.getOwnPropertyDescriptors(value));
  return depth < MAX_DEPTH && fields.every(([, field]) => 'value' in field && field.enumerable === true)
    ? keyOf(
        fields.flatMap(([name, field]): unknown[] => [name, field.value]),
        depth + 1,
      )
    : undefined;
}

/** A password cannot be exported, so a single iteration identifies it. Under one hash alone, a long password equals its digest. */
function partOfKey(key: webcrypto.CryptoKey): string | undefined {
  if (key.algorithm.name !== 'PBKDF2' || !key.usages.includes('deriveBits')) return undefined;
  const samples = ['SHA-256', 'SHA-512'].map((hash) =>
    callSubtle('deriveBits', { name: 'PBKDF2', hash, salt: Uint8Array.of(0), iterations: 1 }, key, 256),
  );
  return `key ${keyOf(samples, 0)}`;
}
