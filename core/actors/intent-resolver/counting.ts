/**
 * Resolves the write intents of a one-round commit: asks the other participants for their votes, and settles each member that those
 * decide (`transactions/votes.ts`). After `intentGraceMs` it probes the participants instead, which aborts what has no vote.
 *
 * It waits only briefly for all answers, so a partition that does not answer keeps only its own members unsettled.
 */

import { EMPTY_LIST } from '../../collections/list.js';
import { present } from '../../machine/assert.js';
import { monotonicMs, type GroupId } from '../../machine/units.js';
import type { ClientAnswer, Operation } from '../../operations/command.js';
import { ABORT, addDecision, forEachMember, groupsOf, type OpenDecisions } from '../../operations/members.js';
import type { CommitMember, Decision } from '../../operations/transaction-command.js';
import { decisionOutcome, voteOf } from '../../partition/transactions/transaction-records.js';
import { preparedIn } from '../../partition/transactions/write-intents.js';
import { decisionByVotes, voteIn } from '../../transactions/votes.js';
import type { Turn } from '../turn.js';
import {
  ASK_AGAIN_MS,
  askAgainInGrace,
  endOfGrace,
  later,
  put,
  request,
  type IntentResolver,
} from './state.js';
import type { Counting, UnresolvedItem } from './unresolved.js';

/** How long decided members wait for the answers about others, so that one `Settle` serves all. */
const SLOW_MS = 50;

const NOT_BEGUN: Counting = { votes: EMPTY_LIST, asked: EMPTY_LIST, needed: EMPTY_LIST };

type Member = Pick<CommitMember, 'number' | 'groups'>;

interface Count {
  readonly decisions: OpenDecisions;
  /** The participants whose votes are needed, and that are not being asked. */
  readonly missing: readonly GroupId[];
}

/**
 * Other work waits for the member that writes `key`, or for any. The coordinator is in no hurry (`gateway/riders.ts`), so this
 * counts the votes at once, unless it has just done so for that member.
 */
export function needMember(
  turn: Turn,
  own: IntentResolver,
  item: UnresolvedItem,
  key: string | undefined,
): void {
  const { counting = NOT_BEGUN } = item;
  const number = key === undefined ? undefined : memberWriting(own, item, key);
  const { needed: before } = counting;
  if (before === 'all' || (number !== undefined && before.includes(number))) {
    const at = monotonicMs(Math.max(turn.now.monotonic, (item.askedAt ?? -Infinity) + ASK_AGAIN_MS));
    if (at < (item.at ?? at)) put(own, { ...item, at });
    return;
  }
  const needed = number === undefined ? 'all' : [...before, number];
  put(own, { ...item, at: turn.now.monotonic, counting: { ...counting, needed } });
}

function memberWriting({ group }: IntentResolver, item: UnresolvedItem, key: string): number | undefined {
  const { members = EMPTY_LIST, writes = EMPTY_LIST } = preparedIn(group.partition, item.transaction) ?? {};
  const place = writes.findIndex((write) => write.key === key);
  let number: number | undefined;
  forEachMember(members, (member, firstWrite) => {
    if (firstWrite <= place) number = member.number;
  });
  return number;
}

/** Settles the members that the known votes decide, and asks for the missing votes. */
export function countVotes(turn: Turn, own: IntentResolver, known: UnresolvedItem): void {
  // A new leader finds the item due without knowing which key is needed.
  const { transaction, counting: before = { ...NOT_BEGUN, needed: 'all' } } = known;
  const isOver = turn.now.monotonic >= endOfGrace(turn, known.since);
  const { decisions, missing } = count(own, known, before, isOver);
  const counting = { ...before, asked: [...before.asked, ...missing] };
  const item = { ...known, counting, askedAt: turn.now.monotonic };
  for (const group of missing) {
    const question: Operation = isOver
      ? { type: 'Decide', group, transaction, decision: ABORT, oneRound: true }
      : { type: 'GetDecision', group, transaction };
    request(turn, own, item, question);
  }
  if (decisions.length > 0) settle(turn, own, item, decisions);
  else if (isOver) later(turn, own, item);
  else put(own, { ...item, at: endOfGrace(turn, item.since) });
}

/** Handles the answer to any request about the item. */
export function voteHeard(
  turn: Turn,
  own: IntentResolver,
  known: UnresolvedItem,
  operation: Operation,
  answer: ClientAnswer,
): void {
  const isQuestion = operation.type === 'GetDecision' || operation.type === 'Decide';
  if (!isQuestion || voteOf(own.group.partition, known.transaction) === undefined) return;
  const { votes, asked, needed } = known.counting as Counting;
  const { group } = operation;
  const vote = voteIn(answer);
  const counting = {
    votes: vote === undefined ? votes : [...votes, { group, vote }],
    asked: asked.filter((other) => other !== group),
    needed,
  };
  const item = { ...known, counting };
  const now = turn.now.monotonic;
  const isOver = now >= endOfGrace(turn, item.since);
  const { decisions, missing } = count(own, item, counting, isOver);
  if (vote !== undefined && decisions.length > 0) {
    if (counting.asked.length === 0) return settle(turn, own, item, decisions);
    put(own, { ...item, at: monotonicMs(Math.min(item.at ?? Infinity, now + SLOW_MS)) });
  } else if (missing.length === 0 || decisions.length > 0 || isOver) put(own, item);
  else askAgainInGrace(turn, own, item);
}

function count(
  own: IntentResolver,
  { transaction }: UnresolvedItem,
  { votes, asked, needed }: Counting,
  needsAll: boolean,
): Count {
  const { partition, raft } = own.group;
  const record = present(voteOf(partition, transaction), () => `${transaction} has no vote here`);
  const ownVote = decisionOutcome(record);
  const voteFrom = (group: GroupId) =>
    group === raft.group ? ownVote : votes.find((one) => one.group === group)?.vote;
  const members: readonly Member[] = preparedIn(partition, transaction)?.members ?? [
    { number: 1, groups: record.participants.map(({ group }) => group) },
  ];
  const decisions: OpenDecisions = [];
  const open = members.filter((member) => {
    const decision = decisionByVotes(member, voteFrom);
    if (decision !== undefined) addDecision(decisions, member.number, decision);
    return decision === undefined && (needsAll || needed === 'all' || needed.includes(member.number));
  });
  const missing = groupsOf(open).filter((group) => voteFrom(group) === undefined && !asked.includes(group));
  return { decisions, missing };
}

/** The item goes when its last member is settled. Until then it comes due again, in case the request fails. */
function settle(turn: Turn, own: IntentResolver, item: UnresolvedItem, decisions: OpenDecisions): void {
  const { transaction } = item;
  const { group } = own.group.raft;
  const members = preparedIn(own.group.partition, transaction)?.members;
  const decision =
    members === undefined ? (decisions[0]?.decision as Decision) : ({ type: 'ByMember', decisions } as const);
  // Each request that takes effect leaves fewer members, so no later one has the same numbers.
  const decided = decisions.reduce((sum, one) => sum + one.members.length, 0);
  const variant = members === undefined ? '' : `-${decided}-of-${members.length}`;
  request(turn, own, item, { type: 'Settle', group, transaction, decision, oneRound: true }, variant);
  later(turn, own, item);
}
