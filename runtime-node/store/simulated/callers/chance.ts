/** The random choices of a simulated client. The simulator seeds their sources. */

import { randomUUID } from 'node:crypto';

export function below(count: number): number {
  return Math.floor(count * Math.random());
}

export function oneOf<Item>(items: readonly Item[]): Item {
  return items[below(items.length)] as Item;
}

/** Returns a function that gives the items in turn, from a random one on. A short run then uses each. */
export function inTurn<Item>(items: readonly Item[]): () => Item {
  let turn = below(items.length);
  return () => items[(turn += 1) % items.length] as Item;
}

export function unique(): string {
  return randomUUID().slice(0, 8);
}
