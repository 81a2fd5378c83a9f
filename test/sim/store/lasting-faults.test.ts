import { expect, it } from 'vitest';
import { parseScenario, run, scenarioOf } from '../../../sim/index.js';
import { long } from '../../support/tiers.js';

const FIRST = Array.from({ length: 60 }, (_, i) => scenarioOf('all', i + 1)).filter(
  ({ calm }) => calm.lasting,
);

it('the first 60 default seeds have a slow leader, a flapping one and a cut link', () => {
  expect(FIRST.map(({ calm }) => calm.lasting?.condition.type)).toEqual(['slow', 'flapping', 'cut link']);
  expect(FIRST.map((scenario) => parseScenario(JSON.parse(JSON.stringify(scenario))).ok)).not.toContain(
    false,
  );
});

long.it.each([
  [0, 'sick is no worse than dead'],
  [1, 'leaders settle'],
  [2, 'a healthy majority is ready'],
])('number %i of them needs the health of nodes for "%s"', (place, law) => {
  const scenario = FIRST[place] as (typeof FIRST)[number];
  const { settings } = scenario;

  const without = run({
    ...scenario,
    settings: { ...settings, node: { ...settings.node, ...{ sendsNoProbes: true } } },
  });

  expect(without.failure?.property).toBe(law);
  expect(run(scenario)).toMatchObject({ verdict: 'valid', judged: { [law]: 1 } });
});
