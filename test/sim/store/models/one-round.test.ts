import { afterAll, expect, it } from 'vitest';
import { explore } from '../../../../sim/index.js';
import { long } from '../../../support/tiers.js';
import { oneRoundModel } from './support/one-round.js';
import { clearTables } from './support/one-round/world.js';

afterAll(clearTables);

it('a one-round commit over two partitions keeps its invariants in every state', () => {
  const model = oneRoundModel({ members: [{ groups: [1, 2] }], faults: 2 });

  const { verdict, breach, reached } = explore(model, { order: 'breadth', maxStates: 200_000 });

  expect([verdict, breach]).toEqual(['holds', undefined]);
  expect(reached).toEqual([
    'it commits after a refusal',
    'it is forgotten',
    'a late resolver takes a commit for an abort',
  ]);
});

long.it('one over three partitions keeps them as far as this looks', () => {
  const model = oneRoundModel({ members: [{ groups: [1, 2, 3] }], faults: 3 });

  const { verdict, breach } = explore(model, { order: 'depth', maxStates: 50_000 });

  expect([verdict, breach]).toEqual(['unknown', undefined]);
});
