/**
 * The transactions that a leader has seen end. A late duplicate of such a transaction's lock request must be refused: if the
 * answer were lost, nobody would release that lock. Only the most recent transactions are kept; for older transactions the
 * coordinator releases the lock (`coordinator/late-locks.ts`).
 */

import { emptyOrderedMap, mapGet, mapSet, type OrderedMap } from '../../collections/ordered-map.js';
import type { TransactionId } from '../../operations/transaction-command.js';

/** A bounded set in two generations. When `newer` is full it replaces `older`, whose entries are dropped all at once. */
export interface EndedTransactions {
  readonly newer: OrderedMap<true>;
  readonly older: OrderedMap<true>;
}

const NONE: EndedTransactions = { newer: emptyOrderedMap(), older: emptyOrderedMap() };

export function withEnded(
  ended: EndedTransactions | undefined,
  transaction: TransactionId,
  generationSize: number,
): EndedTransactions {
  const { newer, older } = ended ?? NONE;
  const added = mapSet(newer, transaction, true);
  return added.size < generationSize ? { newer: added, older } : { newer: emptyOrderedMap(), older: added };
}

export function hasEnded(ended: EndedTransactions | undefined, transaction: TransactionId): boolean {
  const { newer, older } = ended ?? NONE;
  return mapGet(newer, transaction) ?? mapGet(older, transaction) ?? false;
}
