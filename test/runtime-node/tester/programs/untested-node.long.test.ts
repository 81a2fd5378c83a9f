/** A preloaded file gives this Node an unknown version. With `BROKEN`, it also changes Node's streams: every write counts as done at once. */

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { TESTED_NODES } from '../../../../runtime-node/tester/programs/node-internals/tested-versions.js';
import { ROOT, smallProject, type SmallProject } from '../../../project/small-project.js';
import { FAILURE_FOLDER } from '../../../../runtime-node/adapter/support/ignored-folder.js';

const MAIN = join(ROOT, 'dist/runtime-node/cli/main.js');
const SIM = [MAIN, 'sim', '--system', 'system.mjs', '--seeds', '2'];

const OTHER_NODE = `
Object.defineProperty(process.versions, 'node', { value: parseInt(process.versions.node) + '.999.0' });
const vm = require('node:vm');
const { compileFunction } = vm;
const head = 'function writeGeneric(self, data, encoding, cb) {';
if (process.env.BROKEN) vm.compileFunction = (text, ...rest) => compileFunction(text.replace(head, head + 'process.nextTick(cb); cb = () => {};'), ...rest);
require('node:module').syncBuiltinESMExports();`;

const system = (load: string): string => `${load}
const make = async () => defineProcesses({ name: 'idle', processes: { a: await program('app.cjs') }, watch: () => ({ logLine: () => process.env.FAILS }) });`;
const ESM = system(`import { defineProcesses, program } from 'wavetank/processes';`);
const TEST = `test('a', async () => void (await check(await make(), { seeds: 2 })));`;

function projectOnOtherNode(): SmallProject {
  const project = smallProject('wavetank', 'fast-check', 'vitest', 'jest');
  const check = `import { check } from 'wavetank/test'; ${ESM} ${TEST}`;
  project.write({
    'other-node.cjs': OTHER_NODE,
    'app.cjs': 'console.log("up")',
    'system.mjs': `${ESM} export const system = await make();`,
    'run.mjs': `import { runSystem } from 'wavetank'; import { system } from './system.mjs';
      console.log(runSystem(system, system.profiles[0].storm(1)).verdict);`,
    'node.mjs': `import { test } from 'node:test'; ${check}`,
    'vite.test.mjs': `import { test } from 'vitest'; ${check}`,
    'jest.spec.js': `const { check } = require('wavetank/test');
      ${system(`const { defineProcesses, program } = require('wavetank/processes');`)} ${TEST}`,
  });
  vi.stubEnv('NODE_OPTIONS', `--require ${JSON.stringify(join(project.folder, 'other-node.cjs'))}`);
  vi.stubEnv('XDG_CACHE_HOME', join(project.folder, 'cache'));
  return project;
}

afterEach(() => void vi.unstubAllEnvs());

function expectNoVerdict(output: string): void {
  expect(output).toContain('no verdict: this is a fault of Wavetank, not of your program.');
  expect(output).toContain('Its self-test fails at "back-pressure".');
  expect(output).toContain(`Use one of ${TESTED_NODES.join(', ')}`);
  expect(output).not.toMatch(/^(in)?valid|^broken|the system in/m);
}

it.each([
  ['sim', [...SIM, '--jobs', '1'], 3],
  ['sim with jobs', [...SIM, '--profile', 'calm', '--jobs', '2'], 3],
  ['runSystem', ['run.mjs'], 1],
  ['node:test', ['node.mjs'], 1],
  ['Vitest', ['node_modules/vitest/vitest.mjs', 'run', 'vite.test'], 1],
  [
    'Jest',
    ['node_modules/jest/bin/jest.js', '--transform={}', '--no-watchman', '--cacheDirectory=kept', 'spec'],
    1,
  ],
])('%s gives no verdict if the self-test fails', (_, args, status) => {
  const project = projectOnOtherNode();
  vi.stubEnv('BROKEN', '1');

  const ended = project.node(...args);

  expectNoVerdict(ended.output);
  expect(ended.status).toBe(status);
});

it('a pass is kept, and without one a replay gives no verdict', () => {
  const project = projectOnOtherNode();
  vi.stubEnv('FAILS', 'it is silent');
  expect(project.node(...SIM, '--jobs', '1', '--shrink-seconds', '0').status).toBe(1);
  const trace =
    readdirSync(join(project.folder, FAILURE_FOLDER))
      .map((name) => `${FAILURE_FOLDER}/${name}`)
      .find((name) => name.endsWith('.jsonl')) ?? 'no trace';
  vi.stubEnv('BROKEN', '1');

  const withPass = project.node('run.mjs');
  vi.stubEnv('XDG_CACHE_HOME', join(project.folder, 'empty'));
  const without = project.node(MAIN, 'replay', trace);

  expect(withPass).toEqual({ status: 0, output: 'invalid\n' });
  expectNoVerdict(without.output);
  expect(without.status).toBe(3);
});

it('a cache that cannot be written changes nothing', () => {
  const project = projectOnOtherNode();
  project.write({ cache: 'a file', 'node_modules/.cache': 'a file' });

  expect(project.node('run.mjs')).toEqual({ status: 0, output: 'valid\n' });
});

it('a system without programs needs no self-test', () => {
  const project = projectOnOtherNode();
  vi.stubEnv('BROKEN', '1');

  expect(
    project.node(
      MAIN,
      'sim',
      '--system',
      'wavetank:store',
      '--seeds',
      '1',
      '--profile',
      'calm',
      '--jobs',
      '1',
    ).output,
  ).toMatch(/^valid/m);
  expect(existsSync(join(project.folder, 'cache'))).toBe(false);
});
