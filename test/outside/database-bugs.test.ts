/** The default seeds find the classic bugs, and the tools explain them. `npm run bench -- database-bugs` measures all of it. */

import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { ROOT } from '../runtime-node/tester/programs/support.js';
import { BUGS, systemWith } from '../tools/databases/bugs.js';
import { failuresIn } from '../tools/databases/runs.js';
import { withTemplate } from '../tools/databases/template.js';
import { POSTGRES } from './databases.js';

it.each(Object.entries(BUGS))(
  '%s is found within 10 seeds, and its fix passes that seed',
  async (name, { breaks }) => {
    const [found] = await failuresIn(await systemWith(name, false, POSTGRES.newest), 10);

    expect(found?.property).toMatch(breaks);
    expect(await failuresIn(await systemWith(name, true, POSTGRES.newest), found?.seed ?? 0)).toEqual([]);
  },
);

it(
  'the template passes, finds its planted bug, and its trace opens without a server',
  { timeout: 900_000 },
  () =>
    withTemplate(async (cwd) => {
      const run = (words: string, PATH = `${dirname(POSTGRES['15'])}:${process.env['PATH']}`, input = '') =>
        new Promise<string>((done) => {
          const env = { ...process.env, PATH, NO_COLOR: '1' };
          const all = words
            .replace(/^wavetank/, join('node_modules/wavetank/dist/runtime-node/cli/main.js'))
            .split(' ');
          execFile(process.execPath, all, { cwd, env }, (error, out, err) =>
            done(`${out}${err}exit ${error?.code ?? 0}`),
          ).stdin?.end(input);
        });
      const edit = (name: string, from: string, to: string) =>
        writeFileSync(join(cwd, name), readFileSync(join(cwd, name), 'utf8').replace(from, to));
      const TEST = 'node_modules/vitest/vitest.mjs run system.test.ts';
      const SMALL = 'wavetank-failure-files/1-small';

      expect(await run('node_modules/typescript/bin/tsc')).toBe('exit 0');
      expect(await run(TEST)).toMatch(/1 passed.*exit 0$/s);
      edit('server.ts', 'boolean = false', 'boolean = true');
      const report = await run(TEST);
      expect(report).toMatch(
        /broken +always no update is lost.*server#1 .*at server\.ts:\d+.*server#2 .*commit.*exit 1$/s,
      );
      expect(report.match(/\bat server\.ts/g)?.length).toBeLessThanOrEqual(25);
      expect(await run(`wavetank why ${SMALL}.json --system system.ts --runs 4`)).toMatch(
        /How often it still fails.*exit 0$/s,
      );

      edit('system.ts', 'postgres({', `postgres({ server: ${JSON.stringify(join(ROOT, 'none'))},`);
      expect(await run(`wavetank replay ${SMALL}.jsonl`, '')).toMatch(
        /server +db: PostgreSQL 15\..*matches.*exit 0$/s,
      );
      expect(
        await run(`wavetank replay ${SMALL}.jsonl --debug`, '', 'goto end\nback 3\nnext 3\nstate 1\n'),
      ).toMatch(/commit.*exit 0$/s);
      expect(await run(`wavetank sim --system system.ts --seeds 1`)).toMatch(
        /finds no postgres.*apt-get install.*exit 2$/s,
      );
      edit('system.ts', 'coalesce(sum(amount), 0)', 'sum(amount)');
      expect(await run(`wavetank replay ${SMALL}.jsonl`, '')).toMatch(
        /parts .*another input than in the trace.*exit 1$/s,
      );
    }),
);
