/**
 * The rules for how transactions are put into shared commits: a transaction is a member once, it is the same in all its partitions,
 * it has an id of its own, and it counts on locks only while their leader leads. `transaction-rules.ts` follows it from there.
 */

import type { TransactionOperation } from '../../../core/operations/transaction-command.js';
import { PropertyBroken } from '../../world/state.js';
import type { Reference } from './reference.js';
import { textOf } from './reference/members.js';
import { liesIn } from './reference/ownership.js';
import type { Effect } from './reference/state.js';
import { latest } from './reference/timeline.js';
import type { MemberFact } from './reference/transaction-facts.js';
import { writerOf, writerOfMember } from './reference/writers.js';

export interface MemberRules {
  /** Called for each operation of a transaction that takes effect, with the term of its entry. */
  executed(reference: Reference, effect: Effect, term: number, operation: TransactionOperation): void;
}

/** @param reach records a coverage point. */
export function createMemberRules(reach: (feature: string) => void): MemberRules {
  /** By member: what its first prepare has said of it. */
  const described = new Map<string, string>();
  /** By the id that watches show, and the run of its node: the transaction or member that has it. */
  const owners = new Map<string, string>();

  const claimId = (name: string, id: string, transaction: string): void => {
    const [, , , incarnation] = transaction.split('.');
    const place = `${id} ${incarnation}`;
    const owner = owners.get(place) ?? name;
    if (owner !== name)
      broken('transactions have ids of their own', name, `it has the id ${id}, like ${owner}`);
    owners.set(place, name);
  };

  const voted = (reference: Reference, term: number, commit: string, member: MemberFact): void => {
    const { number, groups, session, origin, refusal, writes, reads } = member;
    const name = `${commit}#${number}`;
    const words = `${session ?? 'a script'} of ${origin ?? 'no origin'} in the groups ${groups.join(', ')}`;
    const first = described.get(name) ?? words;
    if (first !== words) broken('members are whole', name, `it is ${words}, but it was ${first}`);
    described.set(name, words);
    claimId(name, textOf(writerOfMember(commit, member).id), commit);
    // Nothing but its write intents keeps the reads of a member valid until its commit time.
    if (!reads.every((read) => read.type === 'Key' && writes.some(({ key }) => key === read.key)))
      broken('members are whole', name, `it has read what it does not write in group ${reference.group}`);
    checkLocks(reference, term, name, member);
    if (session !== undefined) reach('a session was a member of a shared commit');
    if (member.lockTerm !== undefined) reach('a member had locks');
    if (refusal === undefined) return;
    reach('a member was refused');
    reach(`a member was refused: ${refusal}`);
    if (refusal === 'rangeQuiesced') reach('a member met the move of its range');
  };

  return {
    executed(reference, { members }, term, operation) {
      const { transaction } = operation;
      if (members === undefined) {
        const isLone =
          operation.type === 'CommitAtOnce' || (operation.type === 'Prepare' && !operation.members);
        if (isLone) claimId(transaction, textOf(writerOf(transaction, undefined).id), transaction);
      } else if (operation.type === 'Prepare') {
        reach('a commit had several members');
        for (const member of members) voted(reference, term, transaction, member);
        if (new Set(members.map(({ decision }) => decision?.type)).size > 1)
          reach('a vote refused only some members');
      } else if (operation.type === 'Settle') {
        if (operation.oneRound === true) reach('a resolver settled members');
        if (latest(reference.transactions.prepared, transaction) !== null)
          reach('a settle left some members prepared');
      }
    },
  };
}

/** Whether the entry at this index has frozen a range in which a member has a write intent. */
export function hasMemberInMove({ stages, transactions }: Reference, index: number): boolean {
  const stage = stages.at(-1);
  if (stage?.index !== index) return false;
  return [...transactions.intents.keys()].some((key) => {
    const holder = liesIn(stage.span, key) ? latest(transactions.intents, key) : undefined;
    return typeof holder === 'string' && latest(transactions.records, holder)?.shared !== undefined;
  });
}

/** Locks are lost with their leader, and when a range of keys leaves the partition. */
function checkLocks(
  { group, moves }: Reference,
  term: number,
  name: string,
  { lockTerm, refusal }: MemberFact,
): void {
  const isOtherLeader = lockTerm !== undefined && lockTerm !== term;
  const mayBeDisplaced = lockTerm !== undefined && moves.some(({ type }) => type === 'left');
  if (refusal === 'lostLock' ? isOtherLeader || mayBeDisplaced : !isOtherLeader) return;
  const locks = lockTerm === undefined ? 'no locks' : `locks of term ${lockTerm}`;
  const vote = refusal === undefined ? 'accepts it' : `refuses it with ${refusal}`;
  broken(
    'members are refused for lost locks',
    name,
    `it has ${locks}, and group ${group} ${vote} in term ${term}`,
  );
}

function broken(property: string, name: string, detail: string): never {
  throw new PropertyBroken(property, `transaction ${name}: ${detail}`);
}
