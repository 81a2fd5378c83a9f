import { expect, it } from 'vitest';
import { runtimeFlagsOf } from '../../../runtime-node/cli/sim/runtime-sweep.js';
import type { SimFlags } from '../../../runtime-node/cli/sim/sim-flags.js';
import { openWorkplace } from '../../guides/workplace.js';
import { long } from '../../support/tiers.js';

const SWEEP: SimFlags = { profile: 'all', from: 1, seeds: 250, jobs: 1, recheck: 2 };

it.each([
  [{}, { from: 1, seeds: 25, recheck: 2 }],
  [{ from: 251 }, { from: 26, seeds: 25 }],
  [
    { seeds: 20, jobs: 2 },
    { from: 1, seeds: 2, jobs: 1 },
  ],
  [
    { from: 10, seeds: 1 },
    { from: 1, seeds: 1 },
  ],
  [{ seconds: 100 }, { seconds: 20 }],
  [{ report: 'r.json' }, { report: 'r.json.runtime' }],
])('the runtime has one seed for every tenth of the store: %j', (flags, expected) => {
  expect(runtimeFlagsOf({ ...SWEEP, ...flags })).toMatchObject({ system: 'wavetank:runtime', ...expected });
});

it.each([
  { seeds: 9 },
  { system: 'mine.ts' },
  { profile: 'partitions' },
  { threads: 2 },
  { guided: true },
  { shard: { index: 26, of: 30 } },
])('a sweep with %j has no seeds of the runtime', (flags) => {
  expect(runtimeFlagsOf({ ...SWEEP, ...flags })).toBeUndefined();
});

const ONE_SEED = 'wavetank sim --from 10 --seeds 1';

long.it('the default sweep runs the runtime', async ({ onTestFinished }) => {
  const { run, close } = await openWorkplace();
  onTestFinished(close);

  const { output } = await run(`${ONE_SEED} --json`);

  expect(JSON.parse(output)).toMatchObject({
    verdict: 'valid',
    runtime: { verdict: 'valid', seeds: 1, checked: { judge: 1, 'watch.note': 1 } },
  });
});

long.it('the runtime needs no binary of esbuild', async ({ onTestFinished }) => {
  const { run, close } = await openWorkplace();
  onTestFinished(close);

  const printed = await run(`ESBUILD_BINARY_PATH=/bin/false ${ONE_SEED}`);

  expect(printed).toEqual({ code: 0, output: expect.stringContaining('runtime: valid') });
});

long.it('a sweep with a time reports the seeds that it ran, without a gap', async ({ onTestFinished }) => {
  const { run, close } = await openWorkplace();
  onTestFinished(close);

  const report = JSON.parse((await run('wavetank sim --seconds 1 --profile calm --jobs 2 --json')).output);
  const inShards = await run('wavetank sim --seconds 1 --shard 1/2');

  expect(report).toMatchObject({
    verdict: 'valid',
    count: report.seeds,
    done: [{ from: 1, count: report.seeds }],
  });
  expect(inShards).toEqual({ code: 2, output: expect.stringContaining('need --seeds') });
});

for (const [title, name] of [
  ['a node may use the number of a snapshot again whose chunk a crash has lost', 'lost-chunk'],
  ['a listing beyond the limit of the client port is an error', 'cut-listing'],
  ['a handle counts only the lease that it has got', 'two-live-handles'],
  ['a batch may be refused row by row', 'refused-rows'],
  ['a hold may be refused at a tiny limit', 'refused-hold'],
  ['a key whose write commits late may end by its date', 'key-ends-by-date'],
] as const)
  long.it(title, async ({ onTestFinished }) => {
    const { run, close } = await openWorkplace();
    onTestFinished(close);

    const printed = await run(
      `wavetank sim --system wavetank:runtime --scenario traces/runtime/${name}.json`,
    );

    expect(printed).toEqual({ code: 0, output: expect.stringMatching(/^verdict +valid$/m) });
  });
