/** The check that a node's state does not grow with the number of requests. */

import { dataCodec } from 'wavetank';
import type { Cluster } from 'wavetank/sim';

/** A run that waits for a small state asks after each step, and most steps change few fields. */
const known = new WeakMap<object, number>();

function bytesOf(value: unknown): number {
  const measure = (): number => dataCodec().encode(value ?? null).length;
  if (typeof value !== 'object' || value === null) return measure();
  const bytes = known.get(value) ?? measure();
  known.set(value, bytes);
  return bytes;
}

/** @param fieldsOf gives the fields that count, by their names. */
export function isSmall(
  { up }: Cluster<unknown, unknown>,
  maxBytes: number,
  fieldsOf: (state: unknown) => object,
): true | string {
  for (const { id, state } of up) {
    const sizes = Object.entries<unknown>({ ...fieldsOf(state) })
      .map(([name, value]) => ({ name, bytes: bytesOf(value) }))
      .sort((a, b) => b.bytes - a.bytes);
    const total = sizes.reduce((sum, { bytes }) => sum + bytes, 0);
    if (total > maxBytes)
      return `Node ${id} holds ${total} bytes at the end, but may hold ${maxBytes}. The largest part is \`${sizes[0]?.name}\`, with ${sizes[0]?.bytes}`;
  }
  return true;
}
