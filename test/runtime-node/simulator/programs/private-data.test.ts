import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { STORE_VIEWS } from '../../../../sim/page/store-views.js';
import { exportedPage } from '../../../../runtime-node/page/exported-page.js';
import { defineProcesses } from '../../../../runtime-node/processes/index.js';
import { cautionAboutGit } from '../../../../runtime-node/simulator/sweep/private-data.js';
import { inOwnTask } from '../../../../runtime-node/support/own-task.js';
import type { AnySystem } from '../../../../sim/index.js';
import { programIn, writeProject } from './projects.js';

async function readerOfSecrets(): Promise<AnySystem> {
  const app = await programIn({ 'main.js': `require('fs').readFileSync('.env');`, '.env': 'KEY=1' });
  return defineProcesses({ name: 'shop', processes: { app } }) as unknown as AnySystem;
}

it('the files of a failure get a caution only where git would commit them', async () => {
  const [cwd, system] = [writeProject({}), await readerOfSecrets()];
  const caution = () => cautionAboutGit(join(cwd, 'wavetank-failure-1.jsonl'), system);

  expect(caution()).toEqual([]);
  execFileSync('git', ['init', '--quiet'], { cwd });
  expect(caution()).toMatchObject([{ label: 'caution' }]);
  writeFileSync(join(cwd, '.gitignore'), 'wavetank-failure-*');
  expect(caution()).toEqual([]);
});

it('an export warns that a program has read secrets', async () => {
  const system = await readerOfSecrets();
  const files = [{ name: 'run.json', bytes: Buffer.from(JSON.stringify(system.storm(1))) }];
  const warnings: string[] = [];

  await inOwnTask(() =>
    exportedPage(
      files,
      system,
      () => STORE_VIEWS,
      (text) => warnings.push(text),
    ),
  );

  expect(warnings.join()).toMatch(/reads the real file \.env.*before you share it/);
});
