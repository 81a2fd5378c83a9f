/** `test/project/release/requests` is a project with the files that `init` of release 0.4.0 wrote there. Those of later releases are in the folders of their commits. After the upgrade step, they keep their verdicts. */

import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { writeProject } from '../runtime-node/tester/programs/projects.js';
import { ROOT } from '../runtime-node/tester/programs/support.js';

const MAIN = join(ROOT, 'dist/runtime-node/cli/main.js');
const SWEEP = 'sim --seeds 1 --jobs 1 --shrink-seconds 0'.split(' ');

const RELEASES = [
  { release: '0.4.0', files: '.' },
  { release: '0.5.0', files: '3321292d' },
  { release: '0.6.0', files: '29f694c0' },
  { release: '0.7.0', files: 'edcd616c' },
  { release: '0.8.0', files: 'a8a5c439' },
];

function sweep({
  files,
  hasRace,
  isUpgraded = true,
}: {
  readonly files: string;
  readonly hasRace: boolean;
  readonly isUpgraded?: boolean;
}): SpawnSyncReturns<string> {
  const cwd = writeProject({
    'node_modules/wavetank': `-> ${ROOT}`,
    'node_modules/pg': `-> ${join(ROOT, 'node_modules/pg')}`,
  });
  for (const folder of ['.', files])
    cpSync(join(ROOT, 'test/project/release/requests', folder), cwd, { recursive: true });
  const app = join(cwd, 'app.js');
  writeFileSync(app, readFileSync(app, 'utf8').replace('HAS_RACE = false', `HAS_RACE = ${hasRace}`));
  const system = join(cwd, 'wavetank.system.mjs');
  if (isUpgraded)
    writeFileSync(system, readFileSync(system, 'utf8').replace(/^ *(strict|failOn): .*\n/gm, ''));
  return spawnSync(process.execPath, [MAIN, ...SWEEP], { cwd, encoding: 'utf8' });
}

it.each(RELEASES)(
  'the files of release $release pass a correct service, and compare both of its routes',
  ({ files }) => {
    const { status, stdout, stderr } = sweep({ files, hasRace: false });

    expect(status, stdout + stderr).toBe(0);
    expect(stdout).toMatch(/^valid\b/m);
    expect(stdout).toMatch(/(?<!of )\b2 (of 2 )?routes that write/);
  },
);

it.each(RELEASES)('the files of release $release find a race', ({ files }) => {
  const { status, stdout, stderr } = sweep({ files, hasRace: true });

  expect(status, stdout + stderr).toBe(1);
  expect(stdout).toContain('race: POST /orders');
});

it('the files of release 0.7.0 are refused with their upgrade step', () => {
  const { status, stderr } = sweep({ files: 'edcd616c', hasRace: false, isUpgraded: false });

  expect(status).not.toBe(0);
  expect(stderr).toContain('httpClients: delete `strict` and `failOn` from its options');
});
