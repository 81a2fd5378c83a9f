/** What a user waits for with the two commands, on the template `tickets`. It needs an installed Postgres. */

import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { withTemplate } from '../databases/template.js';
import type { Section } from './table.js';

const MAIN = join(import.meta.dirname, '../../../runtime-node/cli/main.js');
const MORE_SEEDS = 40;

export function benchService(): Promise<Section> {
  return withTemplate((cwd) => Promise.resolve(measure(cwd)), 'tickets');
}

function measure(cwd: string): Section {
  function secondsOf(command: string, exitCode: number = 0): number {
    const startedAt = performance.now();
    const { status, stdout, stderr } = spawnSync(process.execPath, [MAIN, ...command.split(' ')], {
      cwd,
      env: {
        ...process.env,
        DATABASE_URL: undefined,
        XDG_CACHE_HOME: join(cwd, 'node_modules/.empty-cache'),
      },
      encoding: 'utf8',
    });
    if (status !== exitCode) throw new Error(`wavetank ${command} ended with ${status}: ${stdout}${stderr}`);
    return (performance.now() - startedAt) / 1_000;
  }

  const init = secondsOf('init --record');
  const race = secondsOf('sim --seeds 1 --jobs 1', 1);
  const app = join(cwd, 'app.ts');
  writeFileSync(app, readFileSync(app, 'utf8').replace('boolean = true', 'boolean = false'));
  const fixed = secondsOf('sim --seeds 1 --jobs 1');
  const longer = secondsOf(`sim --seeds ${1 + MORE_SEEDS} --jobs 1`);
  return {
    title: 'The two commands on the template `tickets`, with one job',
    columns: ['', 'seconds'],
    rows: [
      ['init --record, with empty caches', init.toFixed(1)],
      ['the comparison and one seed, with the race', race.toFixed(1)],
      ['the same after the fix', fixed.toFixed(1)],
      ['each further seed', ((longer - fixed) / MORE_SEEDS).toFixed(2)],
    ],
    notes: [],
  };
}
