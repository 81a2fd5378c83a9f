/** Copies the bytes that pass between a program and the machine's state: states are immutable, but a program may change its bytes. */

/** The fields in which operations and outcomes carry bytes. */
const BYTES = ['value', 'compareValue', 'owner', 'message'] as const;

/** A copy of the record with its byte arrays copied too. */
export function withOwnBytes<T extends object>(record: T): T {
  const fields = record as Readonly<Record<string, unknown>>;
  const own: Record<string, unknown> = { ...fields };
  for (const name of BYTES) {
    const value = fields[name];
    // The copy is a plain `Uint8Array` and never a `Buffer`, because `Buffer.slice` shares memory.
    if (value instanceof Uint8Array) own[name] = new Uint8Array(value);
  }
  const { items, conditions } = fields;
  if (conditions !== undefined) own['conditions'] = withOwnBytes(conditions as object);
  if (Array.isArray(items)) own['items'] = (items as readonly object[]).map(withOwnBytes);
  return own as T;
}
