import { expect, it } from 'vitest';
import { dataCodec } from '../../../core/data/codec.js';
import { runSystem } from '../../../sim/index.js';
import { chooseProfile, scenarioOfSeed } from '../../../sim/system/choose-profile.js';
import { streamOf } from '../../../sim/world/chance.js';
import { createLateness } from '../../../sim/world/late-types.js';
import { observing, PINGS, seeds, systemOf, TELLER, type AnyActor } from './small-systems.js';

it('a held message is not overtaken by its repeats, but by other messages', () => {
  const lateness = createLateness({
    choice: 1,
    byLink: true,
    together: 'content',
    typeChance: 1_000_000,
    lateChance: 500_000,
    minMs: 50,
    maxMs: 100,
  });
  const link = { from: 1, to: 2, stream: streamOf(1, 'link') };
  const arrivals = (contentAt: (ms: number) => number): number[] =>
    seeds(1_000).map((ms) => ms * 1_000 + lateness('Note', link, ms * 1_000, 0, () => contentAt(ms)));
  const isOrdered = (times: readonly number[]): boolean =>
    times.every((time, i) => time >= (times[i - 1] ?? 0));

  expect(arrivals(() => 7).filter((time, i) => time > (i + 1) * 1_000).length).toBeGreaterThan(200);
  expect([isOrdered(arrivals(() => 7)), isOrdered(arrivals((ms) => ms % 2))]).toEqual([true, false]);
});

it('some bursts have no request after the faults', () => {
  const system = chooseProfile(systemOf(TELLER, PINGS), 'bursts');
  const finals = seeds(10).map((seed) => {
    let count = 0;
    const { verdict } = runSystem(system, system.storm(seed), {
      onOperation: (_, isFinal) => (count += Number(isFinal)),
    });
    return `${verdict} ${count > 0}`;
  });

  expect(new Set(finals)).toEqual(new Set(['valid true', 'valid false']));
});

it('a burst holds messages that are no plain data', () => {
  const sender: AnyActor = {
    initial: {},
    request: (_own, _request, _token, { nodes, sendToNode }) =>
      nodes.forEach((to) => sendToNode(to, { to: 'one', type: 'Seen', seen: new Map([[1, 0.5]]) })),
  };
  const system = chooseProfile(systemOf(sender, { ...PINGS, messageCodec: dataCodec() }), 'bursts');
  const reports = seeds(10).map((seed) => runSystem(system, system.storm(seed)));

  expect(reports.map(({ failure }) => failure)).toEqual(reports.map(() => undefined));
  expect(reports.some(({ felt }) => 'message late by type' in felt)).toBe(true);
});

it('a node restarts as a lasting load begins', () => {
  const system = systemOf(TELLER, {
    ...PINGS,
    paceMs: () => 10,
    properties: ({ eventually }) => [eventually('true', () => true, { underLoad: true })],
  });
  const scenario = seeds(20)
    .map((seed) => scenarioOfSeed(system, seed))
    .find(({ calm }) => calm.lasting?.condition.type === 'load');
  let crashes = 0;

  runSystem(
    system,
    scenario as never,
    observing((nowUs) => ({
      crashed: () => void (crashes += Number(nowUs() > (scenario?.calm.atMs ?? 0) * 1_000)),
    })),
  );

  expect(crashes).toBe(1);
});
