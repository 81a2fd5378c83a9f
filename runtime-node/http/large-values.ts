/** Large values that were read from a request. Nothing else uses their buffers, so these may be transferred to another thread. */

export const LARGE_VALUE_BYTES = 16 << 10;

const owned = new WeakSet<Uint8Array>();

/** For bytes that the caller has just allocated, and uses for one operation only. */
export function ownValue(value: Uint8Array): Uint8Array {
  // Node takes smaller ones from a pool.
  if (value.length >= LARGE_VALUE_BYTES && value.length >= Buffer.poolSize) owned.add(value);
  return value;
}

/** The buffer of such a value, once. Whoever takes it may detach it. */
export function takeBuffer(value: Uint8Array | null): ArrayBuffer | undefined {
  if (value === null || value.length < LARGE_VALUE_BYTES || !owned.delete(value)) return undefined;
  return value.buffer as ArrayBuffer;
}
