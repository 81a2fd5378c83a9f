/** Reads the timestamp in transaction ids. */

import type { Timestamp } from '../clock/hybrid-clock.js';
import { nodeId, wallMs } from '../machine/units.js';
import type { TransactionId } from '../operations/transaction-command.js';

/** The timestamp in the id of a transaction; undefined for an invalid id. */
export function timestampOf(transaction: TransactionId): Timestamp | undefined {
  const parts = transaction.split('.', 3).map(Number);
  const [node = 0, wall = 0, counter = 0] = parts;
  if (parts.length < 3 || !parts.every((part) => Number.isSafeInteger(part) && part >= 0)) return undefined;
  return node === 0 ? undefined : { node: nodeId(node), wall: wallMs(wall), counter };
}
