import { execFileSync } from 'node:child_process';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { containerFiles, containerNotes } from '../../../runtime-node/cli/sim/container-files.js';
import { packageManagerOf } from '../../../runtime-node/service/modules/package-manager.js';
import { writeProject } from '../tester/programs/projects.js';

const filesAt = (folder: string, node?: string) =>
  containerFiles(folder, packageManagerOf(folder), 'npm test', node);

it.each([
  [{ 'pnpm-lock.yaml': '', 'pnpm-workspace.yaml': '' }, 'pnpm add --save-dev -w'],
  [{ 'yarn.lock': '' }, 'yarn add --dev'],
  [{ 'package.json': '{ "packageManager": "yarn@4.1.0", "workspaces": [] }' }, 'yarn add --dev'],
  [{ 'bun.lock': '' }, 'bun add --dev'],
  [{}, 'npm install --save-dev'],
])('a project with %j adds packages by %s', (files, add) => {
  expect(packageManagerOf(writeProject(files)).add).toBe(add);
});

it.each([
  ['22.13.0', 22],
  ['25.1.0', 24],
])('under Node %s the image has a tested Node %i', (own, major) => {
  expect(filesAt(writeProject({}), own)['wavetank.Dockerfile']).toMatch(
    new RegExp(`^FROM node:${major}\\.\\d+\\.\\d+-`, 'm'),
  );
});

it('each package of a workspace has its own modules in the container', () => {
  const root = writeProject({
    'package.json': '{ "workspaces": ["*/*"] }',
    'apps/$a: b/package.json': '{}',
    'libs/c/package.json': '{}',
  });

  const { services, volumes } = parse(filesAt(join(root, 'libs/c'))['wavetank.compose.yaml'] ?? '');

  expect(services.test).toMatchObject({
    working_dir: '/app/libs/c',
    volumes: [
      '../..:/app',
      'modules:/app/node_modules',
      'modules1:/app/libs/c/node_modules',
      'modules2:/app/apps/$$a: b/node_modules',
      'cache:/cache',
    ],
  });
  expect(Object.keys(volumes)).toEqual(['modules', 'modules1', 'modules2', 'cache']);
});

it('a package outside the project is named', () => {
  const folder = writeProject({
    'package.json': '{ "devDependencies": { "a": "file:vendor/a.tgz", "b": "file:../b.tgz", "c": "~1.0" } }',
  });

  expect(containerNotes(folder, packageManagerOf(folder))).toEqual([
    expect.stringContaining('b at ../b.tgz'),
  ]);
});

it('the entry point installs only when the packages have changed, and passes its arguments on', () => {
  const cwd = writeProject({ 'node_modules/old': '', 'bin/npm': '#!/bin/sh\necho "npm $*"' });
  chmodSync(join(cwd, 'bin/npm'), 0o755);
  const step = /^RUN (printf[^]*?)\nENTRYPOINT/m.exec(filesAt(cwd)['wavetank.Dockerfile'] ?? '')?.[1] ?? '';
  execFileSync('sh', ['-c', step.replaceAll('/usr/local/bin/', './').replace('cd /app', 'cd .')], { cwd });
  const env = { ...process.env, PATH: `${join(cwd, 'bin')}:${process.env['PATH']}` };
  const run = () => execFileSync('./with-packages', ['echo', 'a  b'], { cwd, env, encoding: 'utf8' });

  const outputs = [run(), run()];
  writeFileSync(join(cwd, 'package-lock.json'), 'changed');

  expect([...outputs, run()]).toEqual(['npm ci\na  b\n', 'a  b\n', 'npm ci\na  b\n']);
  expect(() => readFileSync(join(cwd, 'node_modules/old'))).toThrow('ENOENT');
});
