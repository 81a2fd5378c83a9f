import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { explainFailure } from '../../../../runtime-node/service/sweep/explain.js';
import type { Finding } from '../../../../runtime-node/service/sweep/failure-files.js';
import { runSweep } from '../../../../runtime-node/service/sweep/sweep.js';
import type { AnySystem, Scenario } from '../../../../sim/index.js';
import { quiet, systemOf, type AnyActor } from '../../../sim/search/small-systems.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

const LIMIT_MS = 8_000;
const TICKER: AnyActor = {
  initial: { ticks: 0 },
  start: (_own, { after }) => after(1, { to: 'one', type: 'Tick' }),
  receive(own, message, { after }) {
    own.ticks += 1;
    after(1, message);
  },
};

/** Its steps only repeat, and it recovers after this many. */
function recoveringAfter(ticks: number): AnySystem {
  const system = systemOf(TICKER, {
    nodes: [1],
    paceMs: () => 10,
    properties: ({ eventually }) => [
      eventually('it recovers', ({ up }) => up.every(({ state }) => state.actors.one.ticks > ticks)),
    ],
  });
  const scenario = quiet(system, { calm: { atMs: 10, heal: 'all', limitMs: LIMIT_MS }, minimumMs: 10 });
  return { ...system, storm: () => scenario };
}

async function findingOf(system: AnySystem): Promise<Finding | undefined> {
  let finding: Finding | undefined;
  await runSweep(system, { from: 1, seeds: 1, quiet: true, onFinding: (each) => (finding = each) });
  return finding;
}

it('a slow recovery is no stall, although its steps only repeat', async () => {
  expect(await findingOf(recoveringAfter(3_000))).toBeUndefined();
});

it('the story of a stall ends when it only repeats, and its saved scenario keeps the whole limit', async () => {
  const system = recoveringAfter(Infinity);
  const finding = (await findingOf(system)) as Finding;
  const name = join(await temporaryFolder(), 'stall');

  const { report } = explainFailure(finding, system, { profile: 'all', quiet: true }, name);

  expect(finding.failure.atMs).toBeGreaterThanOrEqual(LIMIT_MS);
  expect(report.atMs).toBeLessThan(LIMIT_MS / 2);
  expect(report.detail.join()).toContain('when the steps only repeat');
  expect((JSON.parse(readFileSync(`${name}-small.json`, 'utf8')) as Scenario).calm).toEqual({
    atMs: expect.any(Number),
    heal: 'all',
    limitMs: LIMIT_MS,
  });
});
