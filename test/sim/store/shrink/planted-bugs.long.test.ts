/** `npm run bench -- shrunk-store` measures more bugs. */

import { expect, it } from 'vitest';
import { run } from '../../../../sim/index.js';
import { shrinkPlanted } from './planted-minima.js';

it('a storm of the store shrinks to nothing where the bug needs nothing, and correct code passes that', () => {
  const { before, size, scenario } = shrinkPlanted('vote-before-durable');

  expect(before.faults).toBeGreaterThan(90);
  expect(size).toMatchObject({ faults: 0, operations: 0 });
  expect(run(scenario).failure).toBeUndefined();
});
