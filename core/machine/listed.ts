/** Lists in messages for operators. */

/** "1", "1 and 3", "1, 3 and 4". */
export function listed(items: readonly (number | string)[]): string {
  if (items.length <= 1) return `${items[0] ?? 'none'}`;
  return `${items.slice(0, -1).join(', ')} and ${items[items.length - 1] as number | string}`;
}

/** "node 1", "nodes 1 and 3", "nodes 1, 3 and 4". */
export function nodesInWords(nodes: readonly number[]): string {
  return `node${nodes.length === 1 ? '' : 's'} ${listed(nodes)}`;
}
