/** The properties of the model of a one-round commit. Each must hold for every member. */

import { compareTimestamps } from '../../../../../../core/clock/hybrid-clock.js';
import { mapGet } from '../../../../../../core/collections/ordered-map.js';
import { decisionAbout } from '../../../../../../core/operations/members.js';
import type {
  PrepareOperation,
  TransactionId,
} from '../../../../../../core/operations/transaction-command.js';
import { decisionOf } from '../../../../../../core/partition/transactions/transaction-records.js';
import { voterOf, type Member } from '../../../../../../core/transactions/one-round/state.js';
import { alwaysHolds, type Property } from '../../../../../../sim/explore/model.js';
import { answer, fire, isSlowDue, isUnanswered } from './coordinator.js';
import { apply, executeIn, hasIntent, hasVotedFor, versionOf } from './partitions.js';
import { decisionsIn, resolve } from './resolvers.js';
import { cached, COMMIT, partOf, shared, timeIn, type Part, type World } from './world.js';

/** A member in one state of the model, with its partitions. */
interface View {
  readonly world: World;
  readonly member: Member;
  readonly number: number;
  readonly parts: readonly Part[];
  readonly told: World['coordinator']['told'][number];
}

const viewOf = (world: World, member: Member): View => ({
  world,
  member,
  number: member.number,
  parts: member.groups.map((group) => partOf(world, group)),
  told: world.coordinator.told[member.number - 1],
});

const viewsOf = (world: World) => world.coordinator.commit.members.map((member) => viewOf(world, member));

function always(name: string, holds: (view: View) => boolean): Property<World> {
  return {
    type: 'Always',
    name,
    breach(world) {
      const broken = viewsOf(world).find((view) => !holds(view));
      return broken && { property: name, detail: `it does not hold for member ${broken.number}` };
    },
  };
}

/** Whether a state is reached depends on the bound, so each test names those that it needs. */
const sometimes = (name: string, holds: (view: View) => boolean): Property<World> => ({
  type: 'Sometimes',
  name,
  optional: true,
  holds: (world) => viewsOf(world).some(holds),
});

export const PROPERTIES: readonly Property<World>[] = [
  {
    type: 'Always',
    name: 'assertions hold',
    breach: ({ broken }) =>
      broken === undefined ? undefined : { property: 'assertions hold', detail: broken },
  },
  always('an abort needs a lasting refusal', (view) => !isAborted(view) || isRefused(view)),
  always('a commit has all votes, and the latest of their times', (view) => {
    const { member, number, parts, told } = view;
    const times = parts.flatMap((part) => versionOf(part, number)?.lastModified ?? []);
    if (told?.type === 'Committed') times.push(told.at ?? timeIn(0));
    const latest = timeIn(Math.max(...member.groups));
    return times.every(
      (at) => parts.every((part) => hasVotedFor(part, number)) && compareTimestamps(at, latest) === 0,
    );
  }),
  always('the caller is told the revision of its key', ({ world, member, number, told }) => {
    const version = member.shown && versionOf(partOf(world, member.shown.group), number);
    return told?.type !== 'Committed' || version === undefined || told.revision === version.revision;
  }),
  always('the record of a session has its result', (view) => {
    const { world, number, parts } = view;
    return parts.every(({ group, state }) => {
      const { members } = voterOf(world.coordinator.commit, group).prepare;
      const session = members?.find((one) => one.number === number)?.session;
      const record = session === undefined ? undefined : decisionOf(state, session);
      return record === undefined || (record.state === 'Committed' ? isPublished(view) : isRefused(view));
    });
  }),
  always(
    'the record of a commit is open until all have settled',
    (view) =>
      !isPending(view) ||
      view.parts.every(
        (part) =>
          versionOf(part, view.number) === undefined ||
          mapGet(part.state.transactions.open, COMMIT) !== undefined,
      ),
  ),
  always('a late request changes no result', ({ number, parts }) =>
    parts.every((part) => {
      if (versionOf(part, number) === undefined) return true;
      const record = decisionOf(part.state, COMMIT);
      const isDenied =
        record?.state === 'Aborted' || decisionAbout(record?.decisions, number)?.decision.type === 'Abort';
      return !hasIntent(part, number) && !isDenied;
    }),
  ),
  alwaysHolds('a postponed write changes nothing', ({ coordinator, parts }) =>
    parts.every((part) => !part.isOld || keepsRecords(part, voterOf(coordinator.commit, part.group).prepare)),
  ),
  always(
    'the resolvers of its own partitions end it',
    ({ world, member }) => !isPending(viewOf(resolve(world, member), member)),
  ),
  always('the coordinator ends it, although no other partition answers', ({ world, member }) => {
    const after = viewOf(withOwnAnswers(world, member), member);
    return (
      after.told !== undefined && (after.told.type !== 'Committed' || isGivenUp(after) || !isPending(after))
    );
  }),
  always(
    'no result is given up while a participant is prepared',
    (view) => view.told?.type !== 'Unknown' || isGivenUp(view) || !isPending(view),
  ),
  sometimes(
    'it commits after a refusal',
    ({ world, member, told }) =>
      told?.type === 'Committed' &&
      member.groups.some((group) => voterOf(world.coordinator.commit, group).failure !== undefined),
  ),
  sometimes('it is forgotten', (view) => view.told?.type === 'Unknown' && !isGivenUp(view)),
  sometimes('a late resolver takes a commit for an abort', ({ world, member, number, parts }) =>
    parts.some(
      (part) =>
        versionOf(part, number) !== undefined &&
        decisionsIn(world, part, member).some(({ type }) => type === 'Abort'),
    ),
  ),
  sometimes(
    'it commits, and another member is aborted',
    ({ world, told }) =>
      told?.type === 'Committed' && world.coordinator.told.some((other) => other?.type === 'Aborted'),
  ),
  sometimes('a partition has settled only some members', ({ number, parts }) =>
    parts.some((part) => versionOf(part, number) !== undefined && part.state.transactions.intents.size > 0),
  ),
];

const isPending = ({ number, parts }: View) => parts.some((part) => hasIntent(part, number));
const isPublished = ({ number, parts }: View) => parts.some((part) => versionOf(part, number) !== undefined);
const isRefused = (view: View) => view.parts.some((part) => refuses(view, part));

const isGivenUp = ({ world, member }: View) =>
  member.groups.some((group) => voterOf(world.coordinator.commit, group).givenUp !== undefined);

function isAborted({ number, parts, told }: View): boolean {
  const hasDropped = (part: Part) =>
    hasVotedFor(part, number) && !hasIntent(part, number) && versionOf(part, number) === undefined;
  return told?.type === 'Aborted' || parts.some(hasDropped);
}

/** Whether the partition has not voted for the member, and would not if it got the `Prepare` now. */
function refuses({ world, number }: View, part: Part): boolean {
  const { prepare } = voterOf(world.coordinator.commit, part.group);
  return !hasVotedFor(executeIn(part, shared(prepare)).part, number);
}

/** Whether the open records stay, if the next commit's `Prepare` would finish one but is refused for its age. */
const keepsRecords = cached((part: Part, prepare: PrepareOperation) => {
  const operation = { ...prepare, transaction: 'next' as TransactionId, finishes: COMMIT };
  const after = apply(part, { type: 'Batch', group: part.group, operations: [{ operation }] });
  return after.state.transactions.open.size === part.state.transactions.open.size;
});

/** Runs the coordinator for as long as it can go on with the answers of the member's partitions. */
function withOwnAnswers(before: World, { groups }: Member): World {
  for (let world = before; ;) {
    const { voters } = world.coordinator.commit;
    const place = voters.findIndex(({ group, request }) => request !== undefined && groups.includes(group));
    const voter = voters[place];
    if (voter !== undefined) world = isUnanswered(voter) ? answer(world, place) : fire(world, place);
    else if (isSlowDue(world.coordinator) && voters.some(({ request }) => request !== undefined))
      world = fire(world, 'slow');
    else return world;
  }
}
