/** The guides on an HTTP service and on Postgres, with the package as users get it. Other packages are links, so no network is needed. */

import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { blocksOf, commandsIn, fileOf, isAsShown } from '../guides/blocks.js';
import { needPostgres } from './programs.js';

const ROOT = join(import.meta.dirname, '../..');
const MAIN = 'dist/runtime-node/cli/main.js';
const folder = mkdtempSync(join(tmpdir(), 'wavetank-packed-'));
const accounts = join(folder, 'accounts');
const guide = (name: string): string => readFileSync(join(ROOT, 'sim/docs', name), 'utf8');
const manifestOf = (place: string) => JSON.parse(readFileSync(join(place, 'package.json'), 'utf8'));

function run(cwd: string, command: string, variables: Readonly<Record<string, string>> = {}) {
  const PATH = [dirname(process.execPath), dirname(needPostgres('15')), process.env['PATH']].join(delimiter);
  const env = { ...process.env, PATH, NO_COLOR: '1', npm_config_offline: 'true', ...variables };
  const { status, stdout, stderr } = spawnSync('sh', ['-c', `exec 2>&1; ${command}`], {
    cwd,
    env,
    encoding: 'utf8',
  });
  // Whether a sweep shows its progress depends on the speed of the computer.
  return {
    status,
    output: (stdout + stderr).replaceAll(
      /^(sweeping|shrinking) .*\n|^found: .* Its report follows\..*\n/gm,
      '',
    ),
  };
}

/** Stands in for `npm install`. */
function install(project: string): void {
  const modules = join(project, 'node_modules');
  const made = manifestOf(accounts);
  const { wavetank: packed } = { ...made.dependencies, ...made.devDependencies };
  const tarball = join(accounts, packed.replace('file:', ''));
  for (const name of ['wavetank', '.bin']) mkdirSync(join(modules, name), { recursive: true });
  execFileSync('tar', ['-xzf', tarball, '--strip-components', '1'], { cwd: join(modules, 'wavetank') });
  const { dependencies, devDependencies } = manifestOf(project);
  const { wavetank: _, ...others } = {
    ...manifestOf(join(modules, 'wavetank')).dependencies,
    ...dependencies,
    ...devDependencies,
  };
  for (const name of Object.keys(others)) {
    mkdirSync(dirname(join(modules, name)), { recursive: true });
    symlinkSync(join(ROOT, 'node_modules', name), join(modules, name));
  }
  for (const [name, file] of Object.entries({
    wavetank: `wavetank/${MAIN}`,
    vitest: 'vitest/vitest.mjs',
    tsc: 'typescript/bin/tsc',
  })) {
    const script = `#!/bin/sh\nexec node ${JSON.stringify(join(modules, file))} "$@"\n`;
    writeFileSync(join(modules, '.bin', name), script, { mode: 0o755 });
  }
}

/** Runs the examples of a guide, and returns the number of its commands. */
function follow(project: string, name: string, variables: Readonly<Record<string, string>> = {}): number {
  let commands = 0;
  for (const block of blocksOf(guide(name))) {
    const file = block.language === 'ts' ? fileOf(block) : undefined;
    if (file !== undefined) writeFileSync(join(project, file), block.text);
    for (const { text, shown } of block.language === 'console' ? commandsIn(block) : []) {
      const { status, output } = run(project, text, variables);
      commands += 1;
      if (shown === '') expect(status, `${text}: ${output}`).toBe(0);
      else if (!isAsShown(shown, output)) expect(output.trim(), text).toBe(shown);
    }
  }
  return commands;
}

// The command packs Wavetank for the new project.
beforeAll(() => {
  const [, rest] = /^npx wavetank (new accounts .*)/m.exec(guide('postgres.md')) ?? [];
  expect(run(folder, `node ${JSON.stringify(join(ROOT, MAIN))} ${rest}`)).toMatchObject({ status: 0 });
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

it('the guide on an HTTP service prints what it shows', () => {
  const project = join(folder, 'notes');
  const devDependencies = { 'fast-check': '*', vitest: '*' };
  mkdirSync(project);
  writeFileSync(
    join(project, 'package.json'),
    JSON.stringify({ type: 'module', dependencies: { fastify: '*' }, devDependencies }),
  );
  install(project);

  expect(follow(project, 'http-service.md')).toBeGreaterThanOrEqual(5);
});

it('the guide on two commands finds the race of its template, and none after the fix', () => {
  const [, rest] = /^npx wavetank (new tickets .*)/m.exec(guide('two-commands.md')) ?? [];
  const project = join(folder, 'tickets');
  run(folder, `node ${JSON.stringify(join(ROOT, MAIN))} ${rest} --wavetank '*'`);
  install(project);

  expect(manifestOf(project).dependencies).toHaveProperty('light-my-request', expect.stringMatching(/^~/));
  expect(follow(project, 'two-commands.md', { DATABASE_URL: '' })).toBe(4);
});

it('the guide on Postgres finds the lost update, and none after the fix', () => {
  install(accounts);
  const server = join(accounts, 'server.ts');
  const correct = readFileSync(server, 'utf8');
  const [, property = 'no report'] = /^(broken +always .*), at /m.exec(guide('postgres.md')) ?? [];

  writeFileSync(server, correct.replace(/(PLANTED_BUG.*= )false/, '$1true'));
  const planted = run(accounts, 'npm test');
  writeFileSync(server, correct);
  const fixed = run(accounts, 'npm run sim -- --seeds 3 --jobs 1');

  expect(planted).toEqual({ status: 1, output: expect.stringContaining(property) });
  expect(planted.output).toMatch(/server#\d +\| update "accounts" .* at server\.ts:\d+/);
  expect(fixed).toEqual({ status: 0, output: expect.stringMatching(/^valid: 3 seeds/m) });
});
