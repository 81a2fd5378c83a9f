import { expect, it } from 'vitest';
import type { Failing } from '../../../../sim/tester/comparison/experiment.js';
import { staleReadsOf } from '../../../../sim/tester/comparison/stale-reads.js';

/** Both requests read `login` and `user`. Only the answer to `user` varies. */
const outcomeOf = (secondStatus: number, digest: number) => ({
  answers: [{ status: 200 }, { status: secondStatus }],
  statements: [0, 1].flatMap((call) => [
    { call, shape: 'login', digest: 0 },
    { call, shape: 'user', digest },
  ]),
});

it.each([
  [200, [['user'], ['user']]],
  [401, [[], ['user']]],
])('if B gets %i after A, the stale reads are %j', (status, stale) => {
  const failing = {
    trial: { type: 'overlap' },
    outcome: outcomeOf(200, 1),
    references: [
      { name: 'A then B', outcome: outcomeOf(status, 2) },
      { name: 'B then A', outcome: outcomeOf(200, 2) },
    ],
  };

  expect(staleReadsOf(failing as unknown as Failing)).toEqual(stale);
});
