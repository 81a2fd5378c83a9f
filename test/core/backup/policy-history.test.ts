import { expect, it } from 'vitest';

import { policiesAt } from '../../../core/backup/policy-history.js';

it('a restore takes the policies of its time, and says when a version is missing there', () => {
  const versions = [0, 0, 1, 5].map((revision) => ({
    revision,
    sinceMs: 100 + revision * 10,
    policies: [{ prefix: `${revision}`, keepRevisions: 0, keepMs: 0, removeAfterMs: 0 }],
  }));

  const found = [99, 100, 149, 150].map((ms) => policiesAt(versions, ms));

  expect(found.map(({ policies }) => policies[0]?.prefix)).toEqual([undefined, '0', '1', '5']);
  expect(found.map(({ mayLackPolicies }) => mayLackPolicies)).toEqual([false, false, true, false]);
});
