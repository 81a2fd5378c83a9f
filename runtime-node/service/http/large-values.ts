/** Large values that were read from a request. Nothing else uses their buffers, so these may be transferred to another thread. */

export const LARGE_VALUE_BYTES = 16 << 10;

const owned = new WeakSet<Uint8Array>();

/** Marks a value as transferable. The caller must have just allocated it, and must use it for one operation only. */
export function ownValue(value: Uint8Array): Uint8Array {
  // Node allocates smaller buffers from a shared pool.
  if (value.length >= LARGE_VALUE_BYTES && value.length >= Buffer.poolSize) owned.add(value);
  return value;
}

/** Returns the buffer of a value that `ownValue` marked, at most once. The caller may detach it. */
export function takeBuffer(value: Uint8Array | null): ArrayBuffer | undefined {
  if (value === null || value.length < LARGE_VALUE_BYTES || !owned.delete(value)) return undefined;
  return value.buffer as ArrayBuffer;
}
