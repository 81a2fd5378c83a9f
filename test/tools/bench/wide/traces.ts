/** The simulator's commands and its page, with runs of 10,000 and 100,000 steps. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

import { launch, settled, visit } from '../../../browser/driving.js';
import { MAIN } from '../../../integration/real-cluster.js';
import { TIMEOUT_MS, wavetank } from './processes.js';
import type { Row, Suite } from './row.js';
import { scenarioOf } from './tickets.js';

const SYSTEM = join(import.meta.dirname, 'tickets.js');
const STEPS_OF_A_TICKET = 3;
/** An export takes up to 20,000 steps. */
const EXPORTED_STEPS = 1_800;

function row(name: string, run: Row<string>['run'], size = 10_000): Row<string> {
  return { name, via: 'command line', size, job: 'linear', startsCold: true, run };
}

function scenarioFile(folder: string, steps: number): string {
  const file = join(folder, `${steps}.json`);
  writeFileSync(file, JSON.stringify(scenarioOf(steps / STEPS_OF_A_TICKET)));
  return file;
}

async function simulate(folder: string, steps: number, ...flags: readonly string[]): Promise<void> {
  const report = await wavetank(
    'sim',
    '--system',
    SYSTEM,
    '--scenario',
    scenarioFile(folder, steps),
    ...flags,
  );
  assert.match(report, /^verdict +valid/m);
}

async function traceFile(folder: string, steps: number): Promise<string> {
  const file = join(folder, `${steps}.jsonl`);
  if (!existsSync(file)) await simulate(folder, steps, '--trace', file);
  return file;
}

export const TRACES: Suite<string> = {
  open: (folder) => folder,
  rows: [
    row('sim of N steps', ({ size, timed }, folder) => timed(() => simulate(folder, size))),
    row('sim --trace of N steps', ({ size, timed }, folder) =>
      timed(() => simulate(folder, size, '--trace', join(folder, `${size}.jsonl`))),
    ),
    row('replay of N steps', async ({ size, timed }, folder) => {
      const trace = await traceFile(folder, size);
      const report = await timed(() => wavetank('replay', trace));
      assert(Number(/^matches +(\d+)/m.exec(report)?.[1]) >= size, report);
    }),
    row(
      'view --export of N steps',
      async ({ size, id, timed }, folder) => {
        const [trace, page] = [await traceFile(folder, size), join(folder, `${id}.html`)];
        await timed(() => wavetank('view', trace, '--export', page));
        assert(statSync(page).size > 10 * size);
      },
      EXPORTED_STEPS,
    ),
    {
      ...row('view of N steps, to the last state', async ({ size, timed }, folder) => {
        const trace = await traceFile(folder, size);
        await using browser = await launch();
        const page = await browser.newPage();
        page.setDefaultTimeout(TIMEOUT_MS);
        await timed(async () => {
          const view = spawn(process.execPath, [MAIN, 'view', trace]);
          try {
            let said = '';
            while (!/^Open \S+ /m.test(said)) said += String(await once(view.stdout, 'data'));
            await visit(page, /^Open (\S+) /m.exec(said)?.[1] ?? '');
            await page.keyboard.press('End');
            await settled(page);
            assert.match(await page.locator('.place').innerText(), /\b(\d+) of \1\b/);
          } finally {
            view.kill();
          }
        });
      }),
      via: 'page',
    },
    row(
      '20 runs of shrink, for a failure that needs N requests',
      async ({ size, id, timed }, folder) => {
        const file = join(folder, `${id}.mjs`);
        const source = `import { ticketSystem } from '${pathToFileURL(SYSTEM).href}';`;
        writeFileSync(file, `${source} export const system = ticketSystem('nothing', ${size - 1});`);
        const scenario = scenarioFile(folder, 2 * size * STEPS_OF_A_TICKET);
        assert.match(
          await timed(() => wavetank('shrink', scenario, '--system', file, '--max-runs', 20)),
          /not too many are sold/,
        );
      },
      100,
    ),
    row('explore N states', async ({ size, timed }) => {
      const words = [
        'explore',
        '--system',
        SYSTEM,
        '--requests',
        8,
        '--clients',
        4,
        '--max-states',
        size,
        '--json',
      ];
      // The limit of states ends the search with the exit code 3.
      const report = await timed(() => wavetank(...words).catch((error: { stdout: string }) => error.stdout));
      assert((JSON.parse(report) as { states: number }).states >= size, report);
    }),
  ],
};
