import { expect } from 'vitest';
import { runs, standard } from '../../support/tiers.js';
import { checkModel } from '../../tools/workflow-model/agreement.js';

standard.it('generated workflows agree with the reference, and keep its laws', () => {
  expect(Object.keys(checkModel(runs(2_000, 300), 1))).toEqual(
    expect.arrayContaining(['resume', 'restore', 'erase', 'done', 'failed', 'cancelled', 'running']),
  );
});
