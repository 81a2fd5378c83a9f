/**
 * A partition's part in a commit that several transactions share (`operations/members.ts`).
 *
 * The vote refuses each member that has a conflict here, and places the write intents of the others. A `Settle` may name only some
 * members, because the partitions of the others have not answered. The record keeps every decision, for the other participants.
 */

import { compareTimestamps, ZERO_TIMESTAMP, type Timestamp } from '../../clock/hybrid-clock.js';
import { EMPTY_LIST } from '../../collections/list.js';
import { assert } from '../../machine/assert.js';
import type { CommitRefusal } from '../../machine/commit-refusal.js';
import type { LogIndex, Revision } from '../../machine/units.js';
import {
  ABORT,
  addDecision,
  decisionAbout,
  forEachMember,
  type OpenDecisions,
} from '../../operations/members.js';
import {
  TransactionCode,
  type CommitMember,
  type Decision,
  type MemberDecision,
  type Observation,
  type PrepareOperation,
  type StagedWrite,
  type TransactionId,
  type TransactionOutcome,
} from '../../operations/transaction-command.js';
import { nextStamp, withChanges, type Change, type Contents } from '../contents.js';
import { servesCommit } from '../ranges/fence.js';
import { conflictOfCommit } from './observations.js';
import { promiseRevisions, publishPrepared, type Moment } from './publish.js';
import { decisionOutcome, voteOf, withClosed, withOpen } from './transaction-records.js';
import {
  forEachPrepared,
  newPrepared,
  preparedIn,
  withoutPrepared,
  withPrepared,
  type PreparedTransaction,
  type TransactionRecord,
  type Transactions,
} from './write-intents.js';

const DONE: TransactionOutcome = { family: 'transaction', code: TransactionCode.done };

/** Votes on each member of a commit of which this partition has no record yet. */
export function prepareMembers(
  contents: Contents,
  moment: Moment,
  operation: PrepareOperation,
  members: readonly CommitMember[],
): Change {
  const { transaction, anchor, writes } = operation;
  const { index, command } = moment;
  const refused = refusedMembers(contents, operation, members);
  const at = nextStamp(contents, command.stampedAt);
  const vote: TransactionRecord = {
    state: 'Undecided',
    at,
    participants: EMPTY_LIST,
    revisions: promiseRevisions(contents, writes),
    index,
    oneRound: true,
    members,
  };
  const pending = refused.length === 0 ? { members, writes } : undecidedPart(members, writes, refused);
  const record = refused.length === 0 ? vote : withDecisions(vote, refused, pending.members, index);
  let transactions = withRecords(contents.transactions, transaction, record, refused, index);
  if (pending.members.length > 0) {
    const prepared = { anchor, preparedAt: at, index, writes: pending.writes, members: pending.members };
    transactions = withPrepared(transactions, transaction, newPrepared(prepared, command));
  }
  return {
    contents: withChanges(contents, contents.keys, transactions, at),
    outcome: decisionOutcome(record),
  };
}

function refusedMembers(
  contents: Contents,
  { transaction, writes, reads, refused: byLeader }: PrepareOperation,
  members: readonly CommitMember[],
): readonly MemberDecision[] {
  const refused: OpenDecisions = [];
  forEachMember(members, (member, firstWrite, firstRead) => {
    const written = writes.slice(firstWrite, firstWrite + member.writes);
    const read = member.reads === 0 ? EMPTY_LIST : reads.slice(firstRead, firstRead + member.reads);
    const refusal =
      decisionAbout(byLeader, member.number)?.refusal ?? refusalOf(contents, transaction, written, read);
    if (refusal !== undefined) addDecision(refused, member.number, ABORT, refusal);
  });
  return refused;
}

function refusalOf(
  contents: Contents,
  transaction: TransactionId,
  writes: readonly StagedWrite[],
  reads: readonly Observation[],
): CommitRefusal | undefined {
  if (!servesCommit(contents, writes, reads)) return 'rangeQuiesced';
  const conflict = conflictOfCommit(contents, transaction, writes, reads);
  if (conflict === undefined) return undefined;
  return conflict.blocker === undefined ? 'stagedBaseMoved' : 'prepareExhausted';
}

/**
 * Publishes or drops the writes of the members that have a decision in `given`. Members that are settled stay as they are: a
 * resolver's decision about them may be wrong, because their other partitions may have forgotten the commit.
 */
export function settleMembers(
  contents: Contents,
  moment: Moment,
  transaction: TransactionId,
  given: readonly MemberDecision[],
): Change {
  const vote = voteOf(contents, transaction);
  const prepared = preparedIn(contents, transaction);
  if (vote?.members === undefined || prepared?.members === undefined) return { contents, outcome: DONE };
  const { decisions, writes, times, promised } = settledPart(vote, prepared, given);
  if (decisions.length === 0) return { contents, outcome: DONE };
  const pending = undecidedPart(prepared.members, prepared.writes, decisions);
  const record = withDecisions(vote, decisions, pending.members, moment.index);
  let transactions = withRecords(contents.transactions, transaction, record, decisions, moment.index);
  transactions = withoutPrepared(transactions, transaction, prepared);
  if (pending.members.length > 0)
    transactions = withPrepared(transactions, transaction, { ...prepared, ...pending });
  return publishPrepared(contents, moment, { prepared, writes, times, promised, transactions }, DONE);
}

interface Settled {
  readonly decisions: OpenDecisions;
  /** The writes of the committed members, each with its commit time and its promised revision. */
  readonly writes: StagedWrite[];
  readonly times: Timestamp[];
  readonly promised: Revision[];
}

function settledPart(
  { members = EMPTY_LIST, revisions, decisions: earlier }: TransactionRecord,
  prepared: PreparedTransaction,
  given: readonly MemberDecision[],
): Settled {
  const settled: Settled = { decisions: [], writes: [], times: [], promised: [] };
  let next = 0;
  forEachMember(members, ({ number, writes }, firstWrite) => {
    if (decisionAbout(earlier, number) !== undefined) return;
    const decision = decisionAbout(given, number)?.decision;
    if (decision !== undefined) addDecision(settled.decisions, number, decision);
    for (let i = 0; decision?.type === 'Commit' && i < writes; i += 1) {
      settled.writes.push(prepared.writes[next + i] as StagedWrite);
      settled.times.push(decision.at);
      settled.promised.push(revisions[firstWrite + i] as Revision);
    }
    next += writes;
  });
  assert(next === prepared.writes.length, () => 'the write intents of a shared commit do not match its vote');
  return settled;
}

/** The members without a decision in the list, and their writes. */
function undecidedPart(
  all: readonly CommitMember[],
  allWrites: readonly StagedWrite[],
  decisions: readonly MemberDecision[],
): { readonly members: readonly CommitMember[]; readonly writes: readonly StagedWrite[] } {
  const members: CommitMember[] = [];
  const writes: StagedWrite[] = [];
  forEachMember(all, (member, firstWrite) => {
    if (decisionAbout(decisions, member.number) !== undefined) return;
    members.push(member);
    for (let i = 0; i < member.writes; i += 1) writes.push(allWrites[firstWrite + i] as StagedWrite);
  });
  return { members, writes };
}

/** The record with further decisions. It stays a vote while any member is `pending`. */
function withDecisions(
  vote: TransactionRecord,
  added: readonly MemberDecision[],
  pending: readonly CommitMember[],
  index: LogIndex,
): TransactionRecord {
  const { at, participants, revisions, members = EMPTY_LIST } = vote;
  const decisions = vote.decisions === undefined ? added : [...vote.decisions, ...added];
  if (pending.length > 0) return { ...vote, decisions };
  return decisions.some(({ decision }) => decision.type === 'Commit')
    ? { state: 'Committed', at, participants, revisions, index, members, decisions }
    : {
        state: 'Aborted',
        at: ZERO_TIMESTAMP,
        participants,
        revisions: EMPTY_LIST,
        index,
        members,
        decisions,
      };
}

/**
 * Stores the record of the commit. It stays open while another participant may need it, which is never the case for an abort.
 * Each session that is decided now also gets a record under its own id in its anchor, where its client can ask for it.
 */
function withRecords(
  before: Transactions,
  transaction: TransactionId,
  record: TransactionRecord,
  decided: readonly MemberDecision[],
  index: LogIndex,
): Transactions {
  let transactions = (record.state === 'Aborted' ? withClosed : withOpen)(before, transaction, record);
  if (decided.length === 0) return transactions;
  for (const { number, session, isAnchor } of record.members ?? EMPTY_LIST) {
    const decision = isAnchor && decisionAbout(decided, number)?.decision;
    if (session !== undefined && decision !== undefined)
      transactions = withClosed(transactions, session, recordOfSession(decision, index));
  }
  return transactions;
}

function recordOfSession(decision: Decision, index: LogIndex): TransactionRecord {
  const [participants, revisions] = [EMPTY_LIST, EMPTY_LIST];
  return decision.type === 'Commit'
    ? { state: 'Committed', at: decision.at, participants, revisions, index }
    : { state: 'Aborted', at: ZERO_TIMESTAMP, participants, revisions, index };
}

/** The time of this partition's vote for a session that is an undecided member; undefined if no such session has this prefix. */
export function voteForSession(contents: Contents, prefix: string): Timestamp | undefined {
  let found: Timestamp | undefined;
  forEachPrepared(contents, (_, { members, preparedAt }) => {
    const isMember = members?.some(({ session }) => session?.startsWith(prefix)) === true;
    if (isMember && compareTimestamps(preparedAt, found ?? ZERO_TIMESTAMP) > 0) found = preparedAt;
  });
  return found;
}
