/**
 * A model of a one-round commit, with one member or several. It runs the core's coordinator, its rule for votes and its partitions.
 *
 * A request that was sent may be executed at any later time, and any number of times. The coordinator may stop for ever, because no
 * path needs its steps. A resolver may go on long after its partition has settled, as a deposed leader does. The retry window of a
 * partition may pass at any time.
 */

import { groupId, logIndex, revision } from '../../../../../core/machine/units.js';
import { ABORT } from '../../../../../core/operations/members.js';
import {
  TransactionCode,
  type TransactionId,
  type TransactionOperation,
} from '../../../../../core/operations/transaction-command.js';
import { newOneRound } from '../../../../../core/transactions/one-round/forming.js';
import type { OneRoundCommit, Ready } from '../../../../../core/transactions/one-round/state.js';
import { put, putText } from '../../../../../sim/explore/fingerprint.js';
import type { StateModel } from '../../../../../sim/explore/model.js';
import {
  answer,
  delayAnswer,
  fire,
  hear,
  isSlowDue,
  isUnanswered,
  newCoordinator,
  silence,
} from './one-round/coordinator.js';
import { execute, forget, newPart } from './one-round/partitions.js';
import { PROPERTIES } from './one-round/properties.js';
import { requestsOfResolvers } from './one-round/resolvers.js';
import { COMMIT, keyOf, numberOf, shared, textOf, type World } from './one-round/world.js';

export interface OneRoundBound {
  /** One to three. */
  readonly members: readonly MemberBound[];
  /**
   * The most faults that the coordinator meets on one path. An answer is delayed or lost, a partition is silent until the coordinator
   * gives it up, or one copy of a `Prepare` is refused and another may still take effect.
   */
  readonly faults: number;
  /** The partitions whose retry window may pass; all if absent. */
  readonly forgetful?: readonly number[];
}

export interface MemberBound {
  /** Its partitions. The first is its anchor. */
  readonly groups: readonly number[];
  readonly isSession?: true;
  /** The partition in which the key has changed since the member read it. */
  readonly staleIn?: number;
  /** The partition whose leader refuses the member in one copy of the `Prepare`, because of a lock. */
  readonly lockedIn?: number;
}

type Action = readonly [name: string, next: () => World];

const REFUSAL = shared({ family: 'transaction', code: TransactionCode.aborted } as const);

export function oneRoundModel({ members, faults, forgetful }: OneRoundBound): StateModel<World, Action> {
  const commit = newOneRound(COMMIT, members.map(readyOf), () => logIndex(0));
  const copies = copiesUnderLocks(commit, members);
  const parts = commit.voters.map((_, place) => newPart(groupId(place + 1)));
  return {
    initial: [{ coordinator: newCoordinator(commit), parts, delayed: parts.map(() => undefined), faults }],
    actions: (world) =>
      world.broken === undefined
        ? [...actionsOf(world, copies, forgetful ?? parts.map(({ group }) => group))]
        : [],
    next(world, [, next]) {
      try {
        const after = next();
        return after === world ? undefined : after;
      } catch (problem) {
        return { ...world, broken: String(problem) };
      }
    },
    describe: ([name]) => name,
    fingerprint(world, into) {
      for (const { id } of [world.coordinator, ...world.parts]) put(into, id);
      for (const outcome of world.delayed) put(into, outcome === undefined ? -1 : numberOf(outcome));
      put(into, world.faults);
      putText(into, world.broken ?? '');
    },
    properties: PROPERTIES,
  };
}

function readyOf({ groups, isSession, staleIn }: MemberBound, index: number): Ready {
  const keyIn = (group: number) => keyOf(index + 1, group);
  return {
    parts: groups.map((group, place) => ({
      participant: { group: groupId(group) },
      // Each member gets another revision, so that no caller can be told that of another member unnoticed.
      writes: [{ type: 'Set', key: keyIn(group), value: null, revisions: index + 1 }],
      reads:
        group === staleIn ? [{ type: 'Key', key: keyIn(group), exists: true, revision: revision(7) }] : [],
      since: logIndex(0),
      record: place === 0 ? true : undefined,
    })),
    waitsFor: 'nothing',
    shownKey: keyIn(groups[0] as number),
    origin: undefined,
    session: isSession && (`2.${index + 1}.0.run` as TransactionId),
  };
}

function copiesUnderLocks(
  { voters }: OneRoundCommit,
  members: readonly MemberBound[],
): readonly TransactionOperation[] {
  return members.flatMap(({ lockedIn }, index) => {
    const refused = [{ members: [index + 1], decision: ABORT, refusal: 'prepareExhausted' } as const];
    return voters
      .filter(({ group }) => group === lockedIn)
      .map(({ prepare }) => shared({ ...prepare, refused }));
  });
}

function* actionsOf(
  world: World,
  copies: readonly TransactionOperation[],
  forgetful: readonly number[],
): Generator<Action> {
  const { coordinator, delayed, faults } = world;
  for (const request of new Set([...coordinator.sent, ...copies, ...requestsOfResolvers(world)]))
    yield [textOf(request), () => execute(world, request).world];
  for (const group of forgetful) yield [`${group} forgets`, () => forget(world, groupId(group))];
  const { voters } = coordinator.commit;
  if (isSlowDue(coordinator) && voters.some(({ request }) => request !== undefined))
    yield ['the wait for other members ends', () => fire(world, 'slow')];
  const faulty = { ...world, faults: faults - 1 };
  for (const [place, voter] of voters.entries()) {
    const { group, request, retryAt } = voter;
    if (retryAt !== undefined) yield [`${group} is asked again`, () => fire(world, place)];
    if (!isUnanswered(voter)) continue;
    yield [`${group} answers`, () => answer(world, place)];
    if (faults === 0 || delayed[place] !== undefined) continue;
    yield [`the answer of ${group} is delayed`, () => delayAnswer(faulty, place)];
    yield [`the answer of ${group} is lost`, () => hear(faulty, place, undefined)];
    yield [`${group} is silent`, () => silence(faulty, place)];
    if (request === 'Prepare') yield [`${group} refuses one copy`, () => hear(faulty, place, REFUSAL)];
  }
}
