import { expect, it } from 'vitest';

import { run } from '../../../sim/index.js';
import { withTinyLimit } from '../../../sim/store/limits/tiny-limits.js';
import { profileScenario } from '../../../sim/store/profiles/services.js';
import { addSideClients } from '../../../sim/store/side-clients/scenarios.js';

it('finds whole listings and refused ones under a tiny limit', () => {
  const scenario = addSideClients(profileScenario('calm', 1, 30), ['listings']);

  const { verdict, reached } = run(withTinyLimit(scenario, 'listingRows', 2));

  expect(verdict).toBe('valid');
  expect(Object.keys(reached)).toEqual(
    expect.arrayContaining([
      'a listing had exactly the keys of its bucket',
      'a script was refused a long listing',
    ]),
  );
});
