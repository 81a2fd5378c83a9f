/** A copy of data whose objects have their fields in order, so that equal data has one encoding. */
export function withSortedFields(data: unknown): unknown {
  if (typeof data !== 'object' || data === null) return data;
  if (Array.isArray(data)) return data.map(withSortedFields);
  if (data instanceof Set) return new Set([...data].map(withSortedFields));
  if (data instanceof Map) return new Map(withSortedFields([...data]) as [unknown, unknown][]);
  const prototype: unknown = Object.getPrototypeOf(data);
  if (prototype !== null && Object.getPrototypeOf(prototype) !== null) return data;
  const fields = Object.entries(data).sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(fields.map(([name, value]) => [name, withSortedFields(value)]));
}
