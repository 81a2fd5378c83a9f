import fc from 'fast-check';
import { expect, it } from 'vitest';
import { redis } from '../../../../runtime-node/processes/index.js';
import { runComparison } from '../../../../runtime-node/tester/comparison/sweep/comparison.js';
import { createPool } from '../../../../runtime-node/service/sweep/pool.js';
import { beginSweep } from '../../../../sim/sweep/report.js';
import { useFolder } from '../programs/support.js';
import { ASK, systemOf } from './support.js';

const folder = useFolder();
const lostUpdate = (key: string) => `ask('SET', '${key}', Number(await ask('GET', '${key}')) + 1)`;
const body = fc.constantFrom(
  lostUpdate('n:b'),
  "ask('INCR', 'n:a')",
  "ask('SET', 'n:a', 7)",
  "ask('SET', 'n:b', Math.random())",
);

it('--jobs changes no finding', { timeout: 600_000 }, async () => {
  const hosts = { cache: await redis({ faults: [] }) };

  await fc.assert(
    fc.asyncProperty(fc.tuple(body, body), fc.integer({ min: 2, max: 8 }), async (others, jobs) => {
      const bodies = [lostUpdate('n:a'), ...others];
      const code = `${ASK} serve({ ${bodies.map((each, place) => `'POST /r${place}': async () => ${each}`).join(',\n')} });`;
      const system = await systemOf(folder, {
        hosts,
        code,
        lines: bodies.map((_, place) => ({ method: 'POST', path: `/r${place}` })),
      });
      const sweep = {
        version: '',
        system: '',
        profile: 'all',
        from: 1,
        count: 0,
        shard: { index: 1, of: 1 },
        sometimes: [],
      };
      const compare = (count: number) =>
        runComparison(system, beginSweep(sweep), {
          ...{ jobs: count, keepGoing: true, quiet: true, seconds: Infinity, isResumable: false },
          createPool: () => createPool(1, undefined, {} as never, system),
          onFinding: () => undefined,
          onProgress: () => undefined,
        });

      const alone = await compare(1);

      expect(alone.failures.length).toBeGreaterThan(0);
      expect(await compare(jobs)).toEqual(alone);
    }),
    { numRuns: 2, endOnFailure: true },
  );
});
