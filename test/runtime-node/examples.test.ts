import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import {
  APPLICATIONS,
  EXAMPLES,
  PROGRAMS_EXAMPLE,
  projectFiles,
  type Example,
} from '../../runtime-node/cli/sim/new-files.js';
import { openWorkplace } from '../guides/workplace.js';
import { long } from '../support/tiers.js';
import { recordedOf } from '../tools/planted/recorded.js';

const MAX_LINES: Readonly<Record<string, number>> = {
  'replicated-queue': 60,
  'replicated-registry': 79,
  'sharded-bank': 400,
};

it.each(Object.keys(EXAMPLES).filter((name) => !APPLICATIONS.includes(name)))(
  'the example %s is short',
  (name) => {
    const source = readFileSync(new URL(`../../runtime-node/examples/${name}.ts`, import.meta.url), 'utf8');

    expect(source.split('\n').length).toBeLessThan(MAX_LINES[name] ?? 100);
  },
);

/** One entity and one machine. Shrinking all failures twice would take minutes. */
const SHRUNK: readonly Example[] = ['job-queue', 'primary-backup-log'];

/** The bank gets the bug that the guide plants, and the orders a payment service that ignores keys. One failure is enough. */
function planted(source: string): string {
  return source
    .replace('keepGoing: true', 'keepGoing: false')
    .replace('boolean = false', 'boolean = true')
    .replace(' && message.result.value', '')
    .replace('charges.set(key, order)', 'charges.set(`${charges.size}`, order)');
}

/** The part of the output from the seed to the last step. */
function storyIn(output: string): string | undefined {
  return /^seed +\d+[^\n]*\nbroken .*?(?=^again )/ms.exec(output)?.[0];
}

for (const example of [...Object.keys(EXAMPLES), PROGRAMS_EXAMPLE] as Example[]) {
  long.it(
    `the test of a new ${example} finds its planted bug, with the seed and story of the command`,
    async ({ onTestFinished }) => {
      // All ports are simulated.
      const { save, run, close } = await openWorkplace({ movesPorts: false });
      onTestFinished(close);
      const sources = Object.entries(projectFiles('new', example, '*')).filter(([name]) =>
        name.endsWith('.ts'),
      );
      const module = example === PROGRAMS_EXAMPLE ? 'system' : 'service';
      const system = APPLICATIONS.includes(example) ? 'system' : module;
      const [option, flag] = SHRUNK.includes(example)
        ? ['', '']
        : ['shrinkSeconds: 0,', '--shrink-seconds 0'];
      // Each seed of programs takes seconds.
      const from = example === PROGRAMS_EXAMPLE ? recordedOf(example).first : 1;
      for (const [name, text] of sources)
        save(name, planted(text).replace('{ seeds:', `{ ${option} from: ${from}, seeds:`));

      const test = await run(`npx vitest run ${module}.test.ts`);
      for (const [name, text] of sources) save(name, text);
      const fixed = await run(
        `wavetank sim --scenario ${/^look +npx wavetank view (.*)$/m.exec(test.output)?.[1]}`,
      );
      for (const [name, text] of sources) save(name, planted(text));
      const sim = await run(`wavetank sim --system ${system}.ts --from ${from} --seeds 100 --jobs 1 ${flag}`);

      expect([test.code, sim.code, fixed.code], test.output + fixed.output).toEqual([1, 1, 0]);
      expect(storyIn(sim.output)).toBeDefined();
      expect(storyIn(test.output)).toBe(storyIn(sim.output));
    },
  );
}

it('the guide to Postgres shows the code of its template', () => {
  const flat = (text: string) => text.replaceAll(/\s+/g, ' ').trim();
  const guide = readFileSync(new URL('../../sim/docs/postgres.md', import.meta.url), 'utf8');
  const blocks = [...guide.matchAll(/^```ts\n(.*?)^```/gms)].map(([, code = '']) => flat(code));

  expect(blocks).toHaveLength(2);
  for (const block of blocks)
    expect(flat(Object.values(projectFiles('a', 'postgres', '*')).join())).toContain(block);
});
