/** Builds a one-round commit, with the `Prepare` of each partition, from the transactions that are its members. */

import type { GroupId } from '../../machine/units.js';
import type {
  CommitMember,
  Observation,
  PrepareOperation,
  Since,
  StagedWrite,
  TransactionId,
} from '../../operations/transaction-command.js';
import { anchorOf } from '../commit-requests.js';
import type { Part } from '../commit-state.js';
import type { Member, OneRoundCommit, Ready, Voter } from './state.js';

/** The writes and reads of all members in one partition. */
interface Gathered {
  readonly numbers: number[];
  readonly members: CommitMember[];
  readonly writes: StagedWrite[];
  readonly reads: Observation[];
}

/**
 * @param transaction for a single member with a session, the id of that session.
 * @param ready no two of them write the same key.
 */
export function newOneRound(
  transaction: TransactionId,
  ready: readonly Ready[],
  sinceOf: (group: GroupId) => Since,
): OneRoundCommit {
  const byGroup = new Map<GroupId, Gathered>();
  const members = ready.map((one, index) => addMember(byGroup, one, index + 1));
  const lone = ready.length === 1 ? ready[0] : undefined;
  const voters: Voter[] = [];
  for (const [group, { numbers, members: own, writes, reads }] of byGroup) {
    const since = sinceOf(group);
    const prepare: PrepareOperation =
      lone === undefined
        ? {
            type: 'Prepare',
            group,
            transaction,
            anchor: group,
            writes,
            reads,
            since,
            oneRound: true,
            members: own,
          }
        : prepareOfOne(transaction, lone, voters.length, since);
    voters.push(newVoter(prepare, numbers));
  }
  const results = members.map(() => undefined);
  const waitsFor = lone?.waitsFor ?? 'nothing';
  const hasSession = ready.some(({ session }) => session !== undefined);
  return { transaction, members, results, voters, waitsFor, hasSession, lost: 0, slowAt: undefined };
}

function addMember(byGroup: Map<GroupId, Gathered>, ready: Ready, number: number): Member {
  const groups = ready.parts.map(({ participant }) => participant.group);
  let shown: Member['shown'];
  for (const part of ready.parts) {
    const { group } = part.participant;
    let gathered = byGroup.get(group);
    if (gathered === undefined)
      byGroup.set(group, (gathered = { numbers: [], members: [], writes: [], reads: [] }));
    gathered.numbers.push(number);
    gathered.members.push(memberIn(part, ready, number, groups));
    for (const write of part.writes) {
      if (write.key === ready.shownKey) shown = { group, write: gathered.writes.length };
      gathered.writes.push(write);
    }
    for (const read of part.reads) gathered.reads.push(read);
  }
  return { number, groups, shown };
}

function memberIn(
  { writes, reads, record, lockTerm }: Part,
  { session, origin }: Ready,
  number: number,
  groups: readonly GroupId[],
): CommitMember {
  const member = { number, groups, writes: writes.length, reads: reads.length };
  if (session === undefined) return member;
  return {
    ...member,
    session,
    ...(record && { isAnchor: true }),
    ...(lockTerm !== undefined && { lockTerm }),
    ...(origin !== undefined && { origin }),
  };
}

/** With one member, the `Prepare` itself has the member's fields. */
function prepareOfOne(
  transaction: TransactionId,
  { parts, origin }: Ready,
  place: number,
  since: Since,
): PrepareOperation {
  const { participant, writes, reads, lockTerm } = parts[place] as Part;
  const prepare = {
    type: 'Prepare',
    group: participant.group,
    transaction,
    anchor: anchorOf({ transaction, parts }),
    writes,
    reads,
    participants: parts.map((part) => part.participant),
    since,
    oneRound: true,
  } as const;
  if (lockTerm === undefined && origin === undefined) return prepare;
  return { ...prepare, ...(lockTerm !== undefined && { lockTerm }), ...(origin !== undefined && { origin }) };
}

function newVoter(prepare: PrepareOperation, numbers: readonly number[]): Voter {
  return {
    group: prepare.group,
    prepare,
    numbers,
    request: undefined,
    attempt: 0,
    retryAt: undefined,
    isTried: false,
    vote: undefined,
    revisions: undefined,
    failure: undefined,
    isBlocked: false,
    lostAs: 0,
    askedAfter: 0,
    heardAfter: 0,
    settled: 0,
    givenUp: undefined,
  };
}
