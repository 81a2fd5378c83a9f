/**
 * The model of a partition's part in a shared commit. Each member is judged as if it were a transaction of its own: it is refused
 * exactly when it has a conflict, and it is settled once, at its own commit time.
 */

import type { Timestamp } from '../../../../core/clock/hybrid-clock.js';
import type { CommitRefusal } from '../../../../core/machine/commit-refusal.js';
import type { Revision } from '../../../../core/machine/units.js';
import {
  TransactionCode,
  type CommitMember,
  type Decision,
  type MemberDecision,
  type PrepareOperation,
  type TransactionOutcome,
} from '../../../../core/operations/transaction-command.js';
import { conflictOf, isServed } from './conflicts.js';
import { latest, put } from './timeline.js';
import type { Course, Done, HasFacts, MemberFact, SharedFact } from './transaction-facts.js';
import { promisedRevision, publishWrites, UNPROMISED, writerOfMember } from './writers.js';

const DONE: TransactionOutcome = { family: 'transaction', code: TransactionCode.done };

/** Votes on the members in their order. So a member also conflicts with an earlier one that writes its key. */
export function voteOnMembers(
  facts: HasFacts,
  course: Course,
  operation: PrepareOperation,
  given: readonly CommitMember[],
): Done {
  const { transaction, anchor, refused = [] } = operation;
  const { index, floors, stampedAt, isUndated } = course;
  const [allWrites, allReads] = [[...operation.writes], [...operation.reads]];
  const members = given.map((member): MemberFact => {
    const [writes, reads] = [allWrites.splice(0, member.writes), allReads.splice(0, member.reads)];
    const byLeader = refused.find((one) => one.members.includes(member.number))?.refusal;
    const refusal: CommitRefusal | undefined =
      byLeader ??
      (isServed(facts, index, writes, reads) ? conflictOf(facts, index, '', writes, reads) : 'rangeQuiesced');
    const known = { ...member, writes, reads };
    if (refusal !== undefined)
      return { ...known, revisions: writes.map(() => UNPROMISED), decision: { type: 'Abort' }, refusal };
    for (const { key } of writes) put(facts.transactions.intents, key, index, transaction);
    return { ...known, revisions: writes.map((write) => promisedRevision(facts, floors, write)) };
  });
  const shared = { at: course.stamp(), members };
  const writes = pendingWrites(members);
  if (writes.length > 0) {
    const leases = course.startsLeases && { leasesFrom: { index, stampedAt, isUndated } };
    put(facts.transactions.prepared, transaction, index, {
      at: shared.at,
      anchor,
      writes,
      floors,
      ...leases,
    });
  }
  const sessions = record(facts, index, transaction, shared, members);
  return { outcome: outcomeOfVote(shared), wrote: [], members, sessions };
}

/** Applies the decisions about the members that have none here yet. The others keep their write intents. */
export function settleMembers(
  facts: HasFacts,
  course: Course,
  transaction: string,
  decisions: readonly MemberDecision[],
): Done {
  const { prepared, intents, records } = facts.transactions;
  const { index } = course;
  const part = latest(prepared, transaction) ?? undefined;
  const before = latest(records, transaction)?.shared;
  if (part === undefined || before === undefined) return { outcome: DONE, wrote: [] };
  const all = before.members.map((member) => {
    const decision = decisions.find((one) => one.members.includes(member.number))?.decision;
    return member.decision !== undefined || decision === undefined ? member : { ...member, decision };
  });
  const members = all.filter((member) => !before.members.includes(member));
  if (members.length === 0) return { outcome: DONE, wrote: [] };
  const wrote = members.flatMap((member) => {
    const { writes, decision } = member;
    for (const { key } of writes) put(intents, key, index, null);
    if (decision?.type !== 'Commit') return [];
    return publishWrites(
      facts,
      course,
      { ...part, writes },
      decision.at,
      writerOfMember(transaction, member),
    );
  });
  const writes = pendingWrites(all);
  put(prepared, transaction, index, writes.length === 0 ? null : { ...part, writes });
  const sessions = record(facts, index, transaction, { ...before, members: all }, members);
  return { outcome: DONE, wrote, settled: part, members, sessions };
}

function pendingWrites(members: readonly MemberFact[]): MemberFact['writes'] {
  return members.flatMap(({ decision, writes }) => (decision === undefined ? writes : []));
}

/**
 * Stores the record of the commit. Each decided session among `changed` gets a closed record of its own, if this partition is its
 * anchor. Returns the ids of all sessions among them.
 */
function record(
  { transactions: { records } }: HasFacts,
  index: number,
  transaction: string,
  shared: SharedFact,
  changed: readonly MemberFact[],
): readonly string[] {
  const state = stateOf(shared);
  const closed = state === 'aborted';
  const at = closed ? undefined : shared.at;
  put(records, transaction, index, {
    state,
    at,
    participants: [],
    closed,
    closedAt: closed ? index : 0,
    shared,
  });
  for (const { session, isAnchor, decision } of changed) {
    if (session === undefined || isAnchor !== true || decision === undefined) continue;
    put(records, session, index, {
      state: decision.type === 'Commit' ? 'committed' : 'aborted',
      at: decision.type === 'Commit' ? decision.at : undefined,
      participants: [],
      closed: true,
      closedAt: index,
    });
  }
  return changed.flatMap(({ session }) => session ?? []);
}

function stateOf({ members }: SharedFact): 'voted' | 'committed' | 'aborted' {
  if (members.some(({ decision }) => decision === undefined)) return 'voted';
  return members.some(({ decision }) => decision?.type === 'Commit') ? 'committed' : 'aborted';
}

/** What the partition answers to every question about the commit, while it has the record. */
export function outcomeOfVote(shared: SharedFact): TransactionOutcome {
  const state = stateOf(shared);
  const family = 'transaction';
  const decisions = decisionsOf(shared);
  if (state === 'aborted') return { family, code: TransactionCode.aborted, decisions };
  const code = state === 'voted' ? TransactionCode.prepared : TransactionCode.committed;
  const revisions = shared.members.flatMap((member) => member.revisions) as Revision[];
  return { family, code, at: shared.at, revisions, decisions };
}

export function decisionsOf({ members }: SharedFact): readonly MemberDecision[] {
  return members.flatMap(({ number, decision, refusal }) =>
    decision === undefined ? [] : { members: [number], decision, ...(refusal && { refusal }) },
  );
}

/** The same text for all lists with the same meaning. */
export function describeDecisions(decisions: readonly MemberDecision[] = []): string {
  return decisions
    .flatMap(({ members, decision, refusal }) =>
      members.map((number) => ({ number, words: refusal ?? describeDecision(decision) })),
    )
    .sort((a, b) => a.number - b.number)
    .map(({ number, words }) => `, member ${number} ${words}`)
    .join('');
}

function describeDecision(decision: Decision): string {
  return decision.type === 'Abort' ? 'aborted' : `committed at ${textOf(decision.at)}`;
}

export function textOf({ wall, counter, node }: Timestamp): string {
  return `${wall}.${counter}.${node}`;
}
