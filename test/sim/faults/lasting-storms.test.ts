import { expect, it } from 'vitest';
import type { Assumptions } from '../../../sim/index.js';
import { LASTING_FAULTS, withoutLasting } from '../../../sim/scenario/lasting.js';
import { chooseProfile, scenarioOfSeed } from '../../../sim/system/choose-profile.js';
import { ECHO, PINGS, seeds, systemOf, type Rest } from '../search/small-systems.js';

function lastingOf(rest: Rest, count = 20) {
  const system = systemOf(ECHO, { ...PINGS, ...rest });
  return seeds(count).flatMap((seed) => scenarioOfSeed(system, seed).calm.lasting ?? []);
}

function faultsUnder(assumes: Assumptions, rest: Rest = {}): string[] {
  const system = chooseProfile(systemOf(ECHO, { ...PINGS, ...rest, assumes }), 'lasting');
  const names = seeds(200).flatMap((seed) => {
    const { condition } = system.storm(seed).calm.lasting ?? {};
    return condition === undefined ? [] : 'by' in condition ? condition.by : condition.type;
  });
  return [...new Set(names)].sort();
}

it('the first 20 seeds have nearly every lasting fault, at leaders and followers', () => {
  const all = lastingOf({});

  expect(new Set(all.map(({ condition }) => condition.type))).toEqual(
    new Set(LASTING_FAULTS.filter((type) => type !== 'slow disk')),
  );
  expect(new Set(all.map(({ aim }) => aim))).toEqual(new Set(['leader', 'follower']));
});

it('a seed keeps its storm, and `storm` has no lasting condition', () => {
  const system = systemOf(ECHO, PINGS);

  for (const seed of seeds(48)) {
    expect(withoutLasting(scenarioOfSeed(system, seed))).toEqual(system.storm(seed));
  }
});

it('only a system with a marked check gets plain load', () => {
  const properties: Rest['properties'] = ({ eventually }) => [
    eventually('x', () => true, { underLoad: true, staysForPaces: 30 }),
  ];
  const loads = lastingOf({ properties }).filter(({ condition }) => condition.type === 'load');

  expect(loads.length).toBeGreaterThan(2);
  expect(loads[0]?.measureMs).toBe(6_000);
  expect(faultsUnder({ lastingFaults: false }, { properties })).toEqual(['load']);
});

it('clients with a fixed number of operations work on only if the author asks for it', () => {
  const clients = { ask: () => 1, workload: { operationsPerClient: 3 } };

  expect(lastingOf({ clients })[0]).not.toHaveProperty('thinkMs');
  expect(lastingOf({ clients, assumes: { lastingFaults: true } })[0]).toHaveProperty('thinkMs');
});

it.each<[Assumptions, string[]]>([
  [{ lastingFaults: false }, []],
  [{ lastingFaults: ['mute', 'deaf'] }, ['deaf', 'mute']],
  [{ lastingFaults: ['spike'] }, ['spike']],
  [{ maxDown: 0 }, ['slow', 'slow disk', 'spike']],
  [{ topology: 'ring' }, ['slow', 'slow disk', 'spike']],
  [{ linksLose: false }, ['crash', 'down', 'pause', 'slow', 'slow disk', 'spike', 'stuck disk']],
  [{ linksLose: false, linkMs: 10 }, ['crash', 'down']],
])('the conditions keep to %j', (assumes, faults) => {
  expect(faultsUnder(assumes)).toEqual(faults);
});

it('two nodes get no lasting fault, because one of them is no minority', () => {
  expect(faultsUnder({}, { nodes: [2] })).toEqual(['spike']);
});

it('a fixed number of clients gets a spike only if the author asks for it', () => {
  const clients = { ask: () => 1, workload: { clients: 2 } };

  expect(faultsUnder({}, { clients })).not.toContain('spike');
  expect(faultsUnder({ lastingFaults: true }, { clients })).toContain('spike');
});

it('an unknown fault is refused', () => {
  expect(() => faultsUnder({ lastingFaults: ['deff' as never] })).toThrow(/lastingFaults\[0\] is "deff"/);
});
