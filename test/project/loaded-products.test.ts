/** The commands load only the product that their system needs. A hook lists what Node loads, in every thread and child. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished } from 'vitest';
import { freePorts } from '../support/free-ports.js';
import { productOf, type Product } from './folders.js';
import { ROOT, smallProject } from './small-project.js';
import { FAILURE_FOLDER } from '../../runtime-node/adapter/support/ignored-folder.js';

const MAIN = join(ROOT, 'dist/runtime-node/cli/main.js');
const example = (name: string): string => readFileSync(join(ROOT, 'runtime-node/examples', name), 'utf8');

const FILES = {
  'package.json': '{ "type": "module" }',
  'list.mjs': "import { register } from 'node:module'; register('./hook.mjs', import.meta.url);",
  'hook.mjs': `import { appendFileSync } from 'node:fs';
    export function load(url, context, next) {
      appendFileSync(new URL('loaded.txt', import.meta.url), url + '\\n');
      return next(url, context);
    }`,
  'machine.ts': example('quorum-register.ts'),
  'service.ts': example('replicated-queue.ts'),
  'host.js': 'setInterval(() => undefined, 1000);',
  'programs.js': `import { defineProcesses, program } from 'wavetank/processes';
    export const system = defineProcesses({ name: 'idle', processes: { a: await program(new URL('./host.js', import.meta.url)) } });`,
};

/** The source files that a built file has the code of. */
function sourcesOf(file: string): readonly string[] {
  if (!file.endsWith('.bundle.js')) return [relative(join(ROOT, 'dist'), file).replace(/\.js$/, '.ts')];
  const { sources } = JSON.parse(readFileSync(`${file}.map`, 'utf8')) as { sources: string[] };
  return sources.map((source) => relative(ROOT, join(dirname(file), source)));
}

function openProject() {
  const project = smallProject('wavetank', 'fast-check');
  project.write(FILES);
  const list = join(project.folder, 'loaded.txt');
  const start = (...args: readonly string[]) => {
    project.write({ 'loaded.txt': '' });
    const env = {
      ...process.env,
      NODE_OPTIONS: `--import ${JSON.stringify(join(project.folder, 'list.mjs'))}`,
    };
    const child = spawn(process.execPath, [MAIN, ...args], { cwd: project.folder, env });
    onTestFinished(() => void child.kill('SIGKILL'));
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += String(text)));
    return { child, output: () => output };
  };
  /** The loaded source files of these products. */
  const loaded = (...products: readonly Product[]): readonly string[] => {
    const urls = readFileSync(list, 'utf8').split('\n');
    const files = urls.filter((url) => url.startsWith('file:')).map((url) => fileURLToPath(url));
    const sources = files
      .filter((file) => file.startsWith(join(ROOT, 'dist')) && existsSync(file))
      .flatMap(sourcesOf);
    return [...new Set(sources)].filter((source) => products.includes(productOf(source))).sort();
  };
  const run = async (...args: readonly string[]) => {
    const { child, output } = start(...args);
    const [code] = (await once(child, 'close')) as [number];
    expect([0, 1, 3], output()).toContain(code);
  };
  const shrunk = () =>
    readdirSync(join(project.folder, FAILURE_FOLDER))
      .map((name) => `${FAILURE_FOLDER}/${name}`)
      .sort()
      .find((name) => name.endsWith('-small.json')) ?? 'none';
  return { start, run, loaded, shrunk };
}

/** The examples have a bug for the reader to find. The later commands take its shrunk run, which is short. */
describe.each(['machine.ts', 'service.ts'])('for %s', (file) => {
  it('the simulator loads neither the store nor the tester', async () => {
    const { run, loaded, shrunk } = openProject();
    const expectOnlyFramework = async (...command: readonly string[]) => {
      await run(...command);
      expect(loaded('framework')).toContain('sim/world/state.ts');
      expect(loaded('store', 'tester'), command.join(' ')).toEqual([]);
    };

    await expectOnlyFramework('sim', '--system', file, '--seeds', '4', '--jobs', '2');
    await expectOnlyFramework('sim', '--system', file, '--scenario', shrunk(), '--trace', 'run.jsonl');
    await expectOnlyFramework('replay', 'run.jsonl');
    await expectOnlyFramework('view', 'run.jsonl', '--export', 'run.html');
    await expectOnlyFramework('explore', '--system', file, '--max-states', '50');
  });
});

/** `serve` has one table of flags and settings for all systems, and checks them before it loads the system. */
const TABLES_OF_FLAGS = [
  'core/messages/thread-post.ts',
  'core/operations/default-bounds.ts',
  'core/settings/removed.ts',
  'core/settings/tuning.ts',
  'runtime-node/store/backups/options.ts',
  'runtime-node/store/kahuna-limits.ts',
  'runtime-node/store/threads/options.ts',
];

/** Backups of a replicated service use the store's jobs, routes and formats. */
const BACKUPS = 'runtime-node/store/replicated/backups.ts';

async function loadedByNode(file: string, ...flags: readonly string[]) {
  const { start, loaded } = openProject();
  const [client, peer] = await freePorts(2);
  const addresses = ['--client', `127.0.0.1:${client}`, '--peers', `1=127.0.0.1:${peer}`];
  start('serve', '--system', file, '--id', '1', ...addresses, ...flags);
  await expect.poll(() => fetch(`http://127.0.0.1:${client}/`).then(() => true)).toBe(true);
  return loaded;
}

it('the node of a machine loads only the tables of flags from the other products', async () => {
  const loaded = await loadedByNode('machine.ts');

  expect(loaded('store', 'tester')).toEqual(TABLES_OF_FLAGS);
});

it("the node of a replicated service loads the store's backups, but not its server", async () => {
  const loaded = await loadedByNode('service.ts');

  expect(loaded('store')).toContain(BACKUPS);
  expect(loaded('store')).not.toContain('runtime-node/store/server.ts');
  expect(loaded('tester')).toEqual([]);
});

it('a run of programs loads the tester, and not the store', async () => {
  const { run, loaded } = openProject();

  await run('sim', '--system', 'programs.js', '--seed', '1');

  expect(loaded('tester')).toContain('runtime-node/tester/programs/define.ts');
  expect(loaded('store')).toEqual([]);
});

it("a run of the store loads the store's code", async () => {
  const { run, loaded } = openProject();

  await run('sim', '--scenario', join(ROOT, 'traces/scenarios/repeated-proposals.json'));

  expect(loaded('store')).toContain('core/node/node.ts');
  expect(loaded('tester')).toEqual([]);
});
