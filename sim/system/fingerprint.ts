/**
 * A hash of any value that a user's machine may keep in its state: plain data, and also fractions, `Map`, `Set` and instances of
 * classes. Unlike `hashValue` it caches only the hashes of deeply frozen objects, so it notices a value that was changed in
 * place.
 */

import { finish, mixBytes, mixNumber, mixText, mixWord } from '../../core/data/digest.js';

const DEEPEST = 200;

/** A 32-bit hash: equal contents in equal order give equal hashes. */
export function fingerprint(value: unknown, depth = 0): number {
  if (typeof value !== 'object' || value === null) return hashOf(value, depth);
  const known = remembered.get(value);
  if (known !== undefined) return known;
  const isFixed =
    Object.isFrozen(value) &&
    (Array.isArray(value) || (Object.getPrototypeOf(value) === Object.prototype && !('toJSON' in value)));
  if (!isFixed || depth > DEEPEST) changeable += 1;
  const before = changeable;
  const hash = hashOf(value, depth);
  if (isFixed && depth <= DEEPEST && changeable === before) remembered.set(value, hash);
  return hash;
}

/** The cached hashes of deeply frozen objects. Successive states share most objects, so only their new parts are hashed. */
const remembered = new WeakMap<object, number>();
/** Counts the mutable objects that have been hashed. */
let changeable = 0;

function hashOf(value: unknown, depth: number): number {
  if (typeof value === 'number' && Number.isSafeInteger(value)) return finish(mixNumber(1, value));
  if (typeof value === 'function') return finish(2);
  if (typeof value !== 'object' || value === null)
    return finish(mixText(3, `${typeof value} ${String(value)}`));
  // Stop at a fixed depth, because the value may contain itself.
  if (depth > DEEPEST) return finish(4);
  if (value instanceof Uint8Array) return finish(mixBytes(5, value));
  let hash: number;
  if (value instanceof Map) hash = mixAll(6, [...value.entries()].flat(), depth);
  else if (value instanceof Set) hash = mixAll(7, [...value], depth);
  else if (Array.isArray(value)) hash = mixAll(8, value, depth);
  else if ('toJSON' in value && typeof value.toJSON === 'function') {
    // Use `toJSON` for objects such as a date, or a persistent collection with its own caches.
    hash = mixWord(9, fingerprint((value.toJSON as () => unknown)(), depth + 1));
  } else {
    hash = 10;
    for (const name of Object.keys(value)) {
      hash = mixWord(mixText(hash, name), fingerprint((value as Record<string, unknown>)[name], depth + 1));
    }
  }
  return finish(hash);
}

function mixAll(kind: number, items: readonly unknown[], depth: number): number {
  let hash = mixWord(kind, items.length);
  // V8 copies a frozen list much faster than it reads its items.
  const all = [...items];
  for (let i = 0; i < all.length; i += 1) hash = mixWord(hash, fingerprint(all[i], depth + 1));
  return hash;
}
