/** Values that are small in the heap, and far beyond any limit when they are encoded. */

export const MANY = 4_000;

/** `MANY` records with the same part, and how many times a part was read. */
export function counted(part: unknown): { readonly items: readonly object[]; readonly visits: () => number } {
  let visits = 0;
  const items = Array.from({ length: MANY }, () => ({
    get part(): unknown {
      visits += 1;
      return part;
    },
  }));
  return { items, visits: () => visits };
}

export function doubled(times: number): unknown {
  let value: unknown = [];
  for (let i = 0; i < times; i += 1) value = [value, value];
  return value;
}
