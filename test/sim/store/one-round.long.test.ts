import { expect, it } from 'vitest';
import { run, scenarioOf } from '../../../sim/index.js';

/** The profile repeats its aims after this number of seeds. */
const AIMS = 7;

it.each([
  ['a resolver counted the votes: Commit', 22],
  ['an unsettled commit lost its coordinator', 31],
  ['an unsettled commit met a backup', 16],
  ['a partly prepared commit met a backup', 16],
  ['an unsettled commit met a change of replicas', 6],
  ['an unsettled commit met a snapshot read', 18],
  ['an unsettled commit met the move of a range', 17],
  ['partition moved with the vote of a one-round commit', 32],
])('the profile one-round reaches "%s"', (goal, known) => {
  const seeds = Array.from({ length: 20 }, (_, i) => known + AIMS * i);

  const isReached = seeds.some((seed) => {
    const { verdict, failure, reached } = run(scenarioOf('one-round', seed));
    expect(verdict, `seed ${seed}: ${failure?.detail}`).toBe('valid');
    return goal in reached;
  });

  expect(isReached).toBe(true);
});
