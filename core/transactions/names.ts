/** Reads the timestamp in transaction ids. */

import { timestampAfter, type Timestamp } from '../clock/hybrid-clock.js';
import { nodeId, wallMs } from '../machine/units.js';
import type { CommitMember, TransactionId } from '../operations/transaction-command.js';

const NAME = /^(\d+)\.(\d+)\.(\d+)(?:\.|$)/;

/** The timestamp in the id of a transaction; undefined for an invalid id. */
export function timestampOf(transaction: TransactionId): Timestamp | undefined {
  const parts = NAME.exec(transaction);
  if (parts === null) return undefined;
  const [node, wall, counter] = [Number(parts[1]), Number(parts[2]), Number(parts[3])];
  const isValid = node > 0 && Math.max(node, wall, counter) <= Number.MAX_SAFE_INTEGER;
  return isValid ? { node: nodeId(node), wall: wallMs(wall), counter } : undefined;
}

/**
 * The timestamp that identifies a member of a shared commit. A session has its own. For the scripts, the coordinator has reserved
 * the timestamps after that of the commit.
 */
export function timestampOfMember(
  commit: Timestamp,
  { number, session }: Pick<CommitMember, 'number' | 'session'>,
): Timestamp | undefined {
  return session === undefined ? timestampAfter(commit, number) : timestampOf(session);
}
