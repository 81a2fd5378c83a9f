import { expect, it } from 'vitest';

import { run, scenarioOf } from '../../../../sim/index.js';

// A short run. `npm run bank -- --category backups` shows that its checks can fail.
it('backups under faults restore to the store at their time, and at times between', () => {
  const { verdict, failure, reached } = run(scenarioOf('backups', 6));

  expect(failure ?? verdict).toBe('valid');
  expect(Object.keys(reached)).toEqual(
    expect.arrayContaining([
      'full backup',
      'incremental backup',
      'key changed during a cut',
      'restore to a time',
    ]),
  );
});

it('backups restore to the store while ranges are split, also from a node that lacks partitions', () => {
  const { verdict, failure, reached } = run(scenarioOf('range-backups', 3));

  expect(failure ?? verdict).toBe('valid');
  expect(Object.keys(reached)).toEqual(
    expect.arrayContaining(['backup of split ranges', 'backup by a node that lacks partitions']),
  );
});
