import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import type * as Catalog from '../../../../runtime-node/tools/gallery/catalog.js';
import { runSystem, type AnySystem, type Scenario } from '../../../../sim/index.js';
import { reportFailure } from '../../../../sim/story/report.js';
import { describeServices, SWEEPS } from './gallery-services.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

const DIST = new URL('../../../../dist/', import.meta.url);
const built = (path: string): Promise<unknown> => import(new URL(path, DIST).href);
const { lacksDriver, readCatalog } = (await built('runtime-node/tools/gallery/catalog.js')) as typeof Catalog;
const catalog = await readCatalog();

async function gallery(...args: string[]): Promise<{ code: unknown; text: string }> {
  const cwd = await temporaryFolder();
  const command = [fileURLToPath(new URL('runtime-node/cli/main.js', DIST)), 'gallery', ...args];
  return new Promise((resolve) =>
    execFile(process.execPath, command, { cwd }, (error, out, err) =>
      resolve({ code: error?.code ?? 0, text: out + err }),
    ),
  );
}

describeServices('Node');

describe.each(catalog.filter(({ reportFile }) => reportFile === undefined))(
  '$notes.id',
  ({ notes, variant, scenarioFile }) => {
    it('has code to show, and a saved scenario that fails only with the bug (`wavetank gallery --save` rewrites it)', async () => {
      const { system } = (await built(`examples/gallery/${notes.id.split('/')[0]}/system.js`)) as {
        system: AnySystem;
      };
      const { variant: saved, ...scenario } = JSON.parse(readFileSync(scenarioFile, 'utf8')) as Scenario;

      expect(notes.excerpts).not.toEqual([]);
      expect(saved).toBe(variant);
      expect(runSystem(system, { ...scenario, variant }).verdict).toBe('invalid');
      expect(runSystem(system, scenario).failure).toBeUndefined();
      const { rows = [], plot } =
        reportFailure(system, { ...scenario, variant }, { marksVariant: true }) ?? {};
      // A retry storm has no single wrong step, so its report plots the successes of both forms of the code.
      if (plot !== undefined)
        return expect([plot.successes.at(-1), plot.fixed?.at(-1) !== 0]).toEqual([0, true]);
      expect(scenario.schedule).toBeDefined();
      expect(rows.filter(({ mark }) => mark?.includes('the bug matters here'))).toHaveLength(1);
    });
  },
);

it('every service has a test', () => {
  const services = catalog.filter(({ reportFile }) => reportFile !== undefined);

  expect(services.map(({ variant }) => variant)).toEqual(Object.keys(SWEEPS));
});

it('only the services on Postgres lack their driver, and only in a project without it', async () => {
  const systemFile = join(await temporaryFolder(), 'system.ts');

  const lacking = catalog.filter((bug) => lacksDriver({ ...bug, systemFile }));

  expect(catalog.filter(lacksDriver)).toEqual([]);
  expect(lacking.map(({ variant }) => variant)).toEqual([
    'lost-update',
    'write-skew',
    'retried-commit',
    'half-transaction',
  ]);
});

it('each bug has two forms of its code, which differ and have no switch', () => {
  for (const { faulty, fixed } of catalog.flatMap(({ notes }) => notes.excerpts)) {
    expect(faulty).not.toEqual(fixed);
    expect([...faulty, ...fixed].map(({ text }) => text).join('\n')).not.toMatch(/\bbug\b|if \((true|false)/);
  }
});

it('the command lists all bugs, and refuses an unknown one', async () => {
  expect((await gallery()).text.match(/^\S+\/\S+/gm)).toHaveLength(21);
  expect(await gallery('raft/duplicate-vote')).toEqual({
    code: 2,
    text: expect.stringContaining('raft/duplicate-votes'),
  });
});
