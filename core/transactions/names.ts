/** Reads the timestamp in transaction ids, and names the members of a shared commit. */

import { timestampAfter, type Timestamp } from '../clock/hybrid-clock.js';
import { nodeId, wallMs } from '../machine/units.js';
import { transactionIdOf, type CommitMember, type TransactionId } from '../operations/transaction-command.js';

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

/** The id of a member of a shared commit: that of its session, or that of the commit with the member's timestamp. */
export function idOfMember(
  commit: TransactionId,
  member: Pick<CommitMember, 'number' | 'session'>,
): TransactionId {
  if (member.session !== undefined) return member.session;
  const ofCommit = timestampOf(commit);
  const own = ofCommit && timestampOfMember(ofCommit, member);
  return own === undefined
    ? (`${commit}.${member.number}` as TransactionId)
    : transactionIdOf(own, commit.replace(NAME, ''));
}
