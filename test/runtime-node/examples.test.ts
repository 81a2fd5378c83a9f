import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { APPLICATION, EXAMPLES } from '../../runtime-node/cli/sim/new-files.js';
import { openWorkplace } from '../guides/workplace.js';
import { long } from '../tiers.js';

// The applications have their own tests, in `test/sim/entities/applications.long.test.ts`.
describe.each(Object.keys(EXAMPLES).filter((name) => name !== APPLICATION))('the example %s', (name) => {
  const source = readFileSync(new URL(`../../runtime-node/examples/${name}.ts`, import.meta.url), 'utf8');

  it('has fewer than 100 lines', () => {
    expect(source.split('\n').length).toBeLessThan(100);
  });

  long.it(
    'fails within 100 seeds, and passes the same scenario without its planted bug',
    async ({ onTestFinished }) => {
      const { save, run, close } = await openWorkplace();
      onTestFinished(close);
      save('service.ts', source);

      const planted = await run('wavetank sim --system service.ts --seeds 100 --jobs 1 --json');
      save('service.ts', source.replace('boolean = true', 'boolean = false'));
      const fixed = await run('wavetank sim --system service.ts --scenario wavetank-failure-*.json --json');

      expect([planted, fixed].map(({ output }) => JSON.parse(output).verdict)).toEqual(['invalid', 'valid']);
    },
  );
});
