/**
 * The intent resolvers in the model of a one-round commit. A partition may have any number of them, because a deposed leader goes
 * on. So a resolver may count any vote that a partition has ever had, and its requests may arrive at any later time.
 */

import { settlesOf } from '../../../../../../core/actors/intent-resolver/resolver.js';
import { mapGet } from '../../../../../../core/collections/ordered-map.js';
import type { GroupId } from '../../../../../../core/machine/units.js';
import { ABORT } from '../../../../../../core/operations/members.js';
import type {
  Decision,
  TransactionOperation,
} from '../../../../../../core/operations/transaction-command.js';
import type { Member, OneRoundCommit } from '../../../../../../core/transactions/one-round/state.js';
import { decisionByVotes, voteIn, type Vote } from '../../../../../../core/transactions/votes.js';
import { execute, hasIntent, hasVotedFor } from './partitions.js';
import { cached, COMMIT, partOf, shared, table, union, type Part, type World } from './world.js';

type Votes = ReadonlyMap<GroupId, Vote | undefined>;

/** The requests that resolvers may have sent by now. */
export function requestsOfResolvers(world: World): readonly TransactionOperation[] {
  const { commit } = world.coordinator;
  const requests: TransactionOperation[] = [];
  for (const part of world.parts) {
    for (const member of commit.members) {
      if (!hasVotedFor(part, member.number)) continue;
      for (const group of member.groups)
        if (group !== part.group) requests.push(probeOf(partOf(world, group), undefined));
      for (const decision of decisionsIn(world, part, member))
        requests.push(settleOf(commit, part, member, decision));
    }
    const { settles, finish } = closingOf(part, undefined);
    requests.push(...settles);
    if (finish !== undefined && settles.every((settle) => execute(world, settle).world === world))
      requests.push(finish);
  }
  return requests;
}

/** The decisions about a member to which a resolver of this partition may come. */
export function decisionsIn(world: World, own: Part, member: Member): readonly Decision[] {
  const others = member.groups.filter((group) => group !== own.group).map((group) => partOf(world, group));
  const name = `${member.number} in ${own.id} with ${others.map(({ id }) => id).join()}`;
  if (!counted.has(name)) counted.set(name, countAll(member, own, others));
  return counted.get(name) as readonly Decision[];
}

const counted = table<string, readonly Decision[]>();

function countAll(member: Member, own: Part, others: readonly Part[]): readonly Decision[] {
  let choices: readonly Votes[] = [new Map([[own.group, own.placed?.vote]])];
  for (const { group, votes } of others)
    choices = choices.flatMap((known) => [known, ...votes.map((vote) => new Map([...known, [group, vote]]))]);
  return union(
    [],
    choices.flatMap((votes) => decisionByVotes(member, (group) => votes.get(group)) ?? []),
  );
}

/** Each partition with write intents of the member probes the member's other partitions, and settles it. */
export function resolve(before: World, member: Member): World {
  let world = before;
  for (const own of member.groups) {
    if (!hasIntent(partOf(world, own), member.number)) continue;
    const votes = new Map<GroupId, Vote | undefined>();
    for (const group of member.groups) {
      const probed = execute(world, probeOf(partOf(world, group), undefined));
      world = probed.world;
      votes.set(group, voteIn(probed.outcome));
    }
    const decision = decisionByVotes(member, (group) => votes.get(group));
    if (decision !== undefined)
      world = execute(world, settleOf(world.coordinator.commit, partOf(world, own), member, decision)).world;
  }
  return world;
}

const probeOf = cached(({ group }: Part) =>
  shared<TransactionOperation>({
    type: 'Decide',
    group,
    transaction: COMMIT,
    decision: ABORT,
    oneRound: true,
  }),
);

function settleOf(
  { members }: OneRoundCommit,
  { group }: Part,
  { number }: Member,
  own: Decision,
): TransactionOperation {
  const decision =
    members.length === 1
      ? own
      : ({ type: 'ByMember', decisions: [{ members: [number], decision: own }] } as const);
  return shared({ type: 'Settle', group, transaction: COMMIT, decision, oneRound: true });
}

/** A partition with the open record of a commit settles it in the other partitions, and then finishes the record. */
const closingOf = cached(({ group, state }: Part) => {
  const record = mapGet(state.transactions.open, COMMIT);
  if (record?.state !== 'Committed') return { settles: [], finish: undefined };
  const finish = shared<TransactionOperation>({ type: 'Finish', group, transaction: COMMIT });
  return { settles: settlesOf(COMMIT, record).map(shared), finish };
});
