/** Drives the core's coordinator in the model of a one-round commit. Its clock stands still, and its timers fire in any order. */

import { monotonicMs } from '../../../../../../core/machine/units.js';
import type { Outcome } from '../../../../../../core/operations/command.js';
import {
  TransactionCode,
  type TransactionOperation,
} from '../../../../../../core/operations/transaction-command.js';
import {
  oneRoundDue,
  startOneRound,
  voterAnswered,
} from '../../../../../../core/transactions/one-round/commit.js';
import {
  changeVoter,
  openOneRound,
  type OneRoundCommit,
  type OneRoundTurn,
  type Voter,
} from '../../../../../../core/transactions/one-round/state.js';
import { execute } from './partitions.js';
import { cached, COMMIT, interning, numberOf, shared, union, type Coordinator, type World } from './world.js';

const NOW = monotonicMs(0);

const intern = interning<Omit<Coordinator, 'id'>>(({ commit, told, asked, sent }) => {
  const isGone = commit.voters.every(({ request }) => request === undefined);
  // `sent` has every `Prepare`.
  const voters = commit.voters.map(({ prepare: _, ...voter }) =>
    isGone ? [voter.givenUp, voter.failure] : voter,
  );
  const pending = commit.voters.map(({ request }, place) => request && numberOf(asked[place] as object));
  return [
    isGone || [commit.results, commit.lost, commit.slowAt],
    voters,
    pending,
    told,
    sent.map(numberOf),
    commit.members,
  ];
});

export function newCoordinator(commit: OneRoundCommit): Coordinator {
  return step(
    { id: 0, commit, told: commit.members.map(() => undefined), asked: [], sent: [] },
    startOneRound,
  );
}

export const isUnanswered = ({ request, retryAt }: Voter) => request !== undefined && retryAt === undefined;

/** The participant at this place executes the coordinator's request, and its answer is on the way. */
export function delayAnswer(before: World, place: number): World {
  const { world, outcome } = execute(before, before.coordinator.asked[place] as TransactionOperation);
  return { ...world, delayed: world.delayed.with(place, outcome) };
}

/** The coordinator gets the answer of the participant at this place. */
export function answer(before: World, place: number): World {
  const world = before.delayed[place] === undefined ? delayAnswer(before, place) : before;
  return hear(world, place, world.delayed[place]);
}

/** @param outcome undefined if the answer is lost. */
export function hear(world: World, place: number, outcome: Outcome | undefined): World {
  const coordinator = hearing(world.coordinator, place)(world.coordinator, outcome);
  return { ...world, coordinator, delayed: world.delayed.with(place, undefined) };
}

const hearing = cached((_: Coordinator, place: number) =>
  cached((before: Coordinator, outcome: Outcome | undefined) => {
    const isByPartition = outcome?.code === TransactionCode.mustRetry;
    return step(before, (turn) => voterAnswered(turn, place, { outcome, reason: '', isByPartition }));
  }),
);

/** A pause ends: that of the participant at this place, or the wait for the votes on other members. */
export function fire(world: World, timer: number | 'slow'): World {
  return { ...world, coordinator: fired(world.coordinator, timer) };
}

const fired = cached((before: Coordinator, timer: number | 'slow') =>
  step(before, (turn) => {
    if (timer === 'slow') turn.commit.slowAt = NOW;
    else changeVoter(turn, timer, { retryAt: NOW });
    oneRoundDue(turn);
  }),
);

export const isSlowDue = ({ commit: { slowAt } }: Coordinator) => slowAt !== undefined && slowAt > NOW;

/** All answers of the participant at this place are lost, until the coordinator has no more requests for it. */
export function silence(world: World, place: number): World {
  const coordinator = silenced(world.coordinator, place);
  return { ...world, coordinator, delayed: world.delayed.with(place, undefined) };
}

const silenced = cached((before: Coordinator, place: number) =>
  step(before, (turn) => {
    const voter = () => turn.commit.voters[place] as Voter;
    while (voter().request !== undefined) {
      if (isUnanswered(voter()))
        voterAnswered(turn, place, { outcome: undefined, reason: '', isByPartition: false });
      else {
        changeVoter(turn, place, { retryAt: NOW });
        oneRoundDue(turn);
      }
    }
  }),
);

function step(before: Coordinator, change: (turn: OneRoundTurn) => void): Coordinator {
  const turn = openOneRound(before.commit, NOW);
  change(turn);
  const [told, asked] = [[...before.told], [...before.asked]];
  const sent: TransactionOperation[] = [];
  for (const effect of turn.effects) {
    if (effect.type === 'Ask') sent.push((asked[effect.voter] = shared(effect.operation)));
    if (effect.type === 'Settled') sent.push({ type: 'Finish', group: effect.group, transaction: COMMIT });
    if (effect.type !== 'Ended') continue;
    if (told[effect.number - 1] !== undefined) throw new Error(`member ${effect.number} is told twice`);
    told[effect.number - 1] = effect.verdict;
  }
  return intern({ commit: turn.commit, told, asked, sent: union(before.sent, sent) });
}
