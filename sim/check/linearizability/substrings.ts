/** Finds many texts in many others at once, with a trie of the wanted texts. */

const CODES = 0x1_0000;

/** Those of the non-empty `wanted` texts that occur in one of `texts`. */
export function occurringIn(texts: Iterable<string>, wanted: Iterable<string>): ReadonlySet<string> {
  /** By node and character: the next node. The root is node 0. */
  const edges = new Map<number, number>();
  const endingAt = new Map<number, string>();
  for (const text of wanted) {
    let node = 0;
    for (let at = 0; at < text.length; at++) {
      const edge = node * CODES + text.charCodeAt(at);
      if (!edges.has(edge)) edges.set(edge, edges.size + 1);
      node = edges.get(edge) as number;
    }
    endingAt.set(node, text);
  }

  const found = new Set<string>();
  for (const text of texts) {
    for (let start = 0; start < text.length; start++) {
      for (let at = start, node: number | undefined = 0; at < text.length; at++) {
        node = edges.get(node * CODES + text.charCodeAt(at));
        if (node === undefined) break;
        const ended = endingAt.get(node);
        if (ended !== undefined) found.add(ended);
      }
    }
  }
  return found;
}
