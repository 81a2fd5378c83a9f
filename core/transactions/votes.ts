/**
 * The rule of a one-round commit: a transaction is committed exactly when all its participants are prepared, at the latest of
 * their prepare times. No partition decides it, so its coordinator and the intent resolvers each count the votes.
 *
 * A prepared participant never takes its vote back. Any other may still get its `Prepare`, until it is _probed_ with a request to
 * abort. From then on it refuses the `Prepare`: first by its record, and later for its age (`Since`).
 */

import { compareTimestamps, type Timestamp } from '../clock/hybrid-clock.js';
import type { GroupId } from '../machine/units.js';
import type { Outcome } from '../operations/command.js';
import { TransactionCode, type Decision } from '../operations/transaction-command.js';
import type { TransactionRecord } from '../partition/transactions/write-intents.js';

export interface Votes {
  /** The participants that are not known to be prepared. */
  readonly missing: readonly GroupId[];
  /** The latest prepare time of the others. */
  readonly at: Timestamp;
  /** Undefined while the answers so far allow both results. */
  readonly decision?: Decision;
}

/** The votes that a prepared participant knows from its own record. */
export function ownVote(own: GroupId, { participants, at }: TransactionRecord): Votes {
  return { missing: participants.map(({ group }) => group).filter((group) => group !== own), at };
}

/** Counts a participant's answer to a probe or to `GetDecision`. */
export function withVote(votes: Votes, from: GroupId, answer: Outcome): Votes {
  if (votes.decision !== undefined || answer.family !== 'transaction') return votes;
  const decision = decisionIn(answer);
  if (decision !== undefined) return { ...votes, decision };
  if (answer.code !== TransactionCode.prepared || answer.at === undefined) return votes;
  const missing = votes.missing.filter((group) => group !== from);
  const at = compareTimestamps(answer.at, votes.at) > 0 ? answer.at : votes.at;
  return missing.length > 0 ? { missing, at } : { missing, at, decision: { type: 'Commit', at } };
}

/** The commit or abort decision in an answer; undefined if the answer has none, or is not about a transaction. */
export function decisionIn(answer: Outcome): Decision | undefined {
  if (answer.family !== 'transaction') return undefined;
  if (answer.code === TransactionCode.aborted) return { type: 'Abort' };
  if (answer.code !== TransactionCode.committed || answer.at === undefined) return undefined;
  return { type: 'Commit', at: answer.at };
}
