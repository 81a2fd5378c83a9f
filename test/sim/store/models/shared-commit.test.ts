import { afterAll, describe, expect, it } from 'vitest';
import { explore } from '../../../../sim/index.js';
import { long } from '../../../support/tiers.js';
import { oneRoundModel, type MemberBound, type OneRoundBound } from './support/one-round.js';
import { clearTables } from './support/one-round/world.js';

const SCRIPT: MemberBound = { groups: [1, 2] };
const SESSION: MemberBound = { groups: [2, 3], isSession: true };
const THIRD: MemberBound = { groups: [3, 1] };

const MIXED = ['it commits, and another member is aborted', 'a partition has settled only some members'];
const LATE = [...MIXED, 'it is forgotten', 'a late resolver takes a commit for an abort'];

type Case = [name: string, bound: OneRoundBound, goals: readonly string[]];

function exploreAll(_: string, bound: OneRoundBound, goals: readonly string[]): void {
  const { verdict, breach, reached } = explore(oneRoundModel(bound), {
    order: 'breadth',
    maxStates: 1_000_000,
  });

  expect([verdict, breach]).toEqual(['holds', undefined]);
  expect(reached).toEqual(expect.arrayContaining([...goals]));
}

afterAll(clearTables);

describe('each member of a shared commit keeps its invariants in every state', () => {
  it.each<Case>([
    ['over three partitions', { members: [SCRIPT, SESSION], faults: 0, forgetful: [] }, MIXED],
    [
      'with a conflict, and a partition that forgets',
      { members: [SCRIPT, { ...SESSION, staleIn: 3 }], faults: 0, forgetful: [1] },
      LATE,
    ],
  ])('%s', exploreAll);

  long.it.each<Case>([
    ['if all partitions forget', { members: [SCRIPT, { ...SESSION, staleIn: 3 }], faults: 0 }, LATE],
    [
      'with a lock and a fault',
      { members: [SCRIPT, { ...SESSION, lockedIn: 2 }], faults: 1, forgetful: [] },
      [...MIXED, 'it commits after a refusal'],
    ],
    [
      'with two faults in two partitions',
      { members: [SCRIPT, { groups: [2, 1], isSession: true, staleIn: 1 }], faults: 2 },
      LATE,
    ],
    [
      'with three members',
      { members: [SCRIPT, { ...SESSION, staleIn: 3 }, THIRD], faults: 0, forgetful: [1] },
      MIXED,
    ],
  ])('%s', exploreAll);
});
