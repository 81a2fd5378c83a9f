/** The built commands on a service with made-up secrets. */

import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { defineProcesses } from '../../../../runtime-node/processes/index.js';
import { exportedRun } from '../../../../runtime-node/tools/page/exported-page.js';
import { inOwnTask } from '../../../../runtime-node/adapter/support/own-task.js';
import type { AnySystem } from '../../../../sim/index.js';
import { STORE_VIEWS } from '../../../../sim/page/store-views.js';
import { programIn, writeProject } from './projects.js';
import { ROOT } from './support.js';

const OF_SHELL = 'Ue74GfJ1oA58wQ2kTz6B';
const OF_FILE = 'hY3nC8vR5dM0xS7aLq9E';
const FOLDER = 'wavetank-failure-files';

function project(more: Readonly<Record<string, string>> = {}) {
  const cwd = writeProject({
    ...more,
    '.env': `DOOR=${OF_FILE}`,
    '.gitignore': '.env\nnode_modules',
    'node_modules/wavetank': `-> ${ROOT}`,
    'server.cjs': `process.loadEnvFile();
      let count = 0;
      require('node:http').createServer((request, response) => {
        require('node:fs').appendFileSync('log', process.env.DOOR, { flush: true });
        console.log('got', request.headers.key);
        const bytes = Buffer.from(request.headers.key);
        if (count === 19) console.log({ bytes, list: new Uint8Array(bytes) }, JSON.stringify(bytes));
        if (++count === 20) throw new Error('the keys are ' + request.headers.key + ' and ' + process.env.DOOR);
        response.end(process.env.DOOR);
      }).listen(80);`,
    'client.cjs': `setInterval(() => fetch('http://server/', { headers: { key: process.env.KEY } }).then((r) => r.text()).catch(() => {}), 50);`,
    'wavetank.system.mjs': `import { defineProcesses, program } from 'wavetank/processes';
      export const system = defineProcesses({ name: 'shop', processes: {
        server: await program('server.cjs', { faults: [] }),
        client: await program('client.cjs', { env: { KEY: process.env.API_KEY ?? 'none' }, faults: [] }),
      } });`,
    'shop.test.mjs': `import { test } from 'node:test';
      import { check } from 'wavetank/test';
      import { system } from './wavetank.system.mjs';
      test('the shop', () => check(system, { seeds: 1, shrinkSeconds: 0 }));
      test('an error', () => check({ ...system, storm() { throw new Error('no ' + process.env.API_KEY); } }, { seeds: 1 }));`,
  });
  const node = (args: readonly string[], env: object = { API_KEY: OF_SHELL }) => {
    const { stdout, stderr } = spawnSync(process.execPath, args, {
      cwd,
      encoding: 'utf8',
      env: { ...process.env, ...env },
    });
    return stdout + stderr;
  };
  const wavetank = (line: string, env?: object) =>
    node([join(ROOT, 'dist/runtime-node/cli/main.js'), ...line.split(' ')], env);
  const read = (file: string) => readFileSync(join(cwd, file), 'utf8');
  return { cwd, node, wavetank, read };
}

/** Pieces of the secrets, also in base64 and as bytes. */
function leaksIn(text: string): readonly string[] {
  return [OF_SHELL, OF_FILE]
    .flatMap((secret) => Array.from({ length: secret.length - 8 }, (_, from) => secret.slice(from, from + 9)))
    .flatMap((piece) => [
      piece,
      btoa(piece),
      Buffer.from(piece).toString('hex').replace(/..\B/g, '$& '),
      Buffer.from(piece).join(),
      Buffer.from(piece).subarray(0, 4).join(', '),
    ])
    .filter((piece) => text.includes(piece));
}

it('no report and no file has a private value, and a replay fills the marks in', () => {
  const { cwd, wavetank, read } = project();
  const sweep = 'sim --seeds 1 --jobs 1 --shrink-seconds 0';
  const trace = `${FOLDER}/1.jsonl`;

  const printed = [
    wavetank(`${sweep} --sarif all.sarif --report report.json`),
    wavetank(`${sweep} --json`),
    wavetank(`replay ${trace} --state`),
    wavetank(`replay ${trace} --export perfetto --out perfetto.json`),
    wavetank(`view ${trace} --export page.html`),
  ];

  const files = [
    'all.sarif',
    'report.json',
    'perfetto.json',
    'page.html',
    ...readdirSync(join(cwd, FOLDER)).map((name) => `${FOLDER}/${name}`),
  ];
  expect(printed[0]).toContain('the keys are <private:KEY> and <private:DOOR>');
  expect(printed[2]).toMatch(/^matches/m);
  expect(printed.flatMap(leaksIn)).toEqual([]);
  expect(files.filter((file) => leaksIn(read(file)).length > 0)).toEqual([]);
  expect(read('page.html')).toContain('private:DOOR');

  copyFileSync(join(cwd, trace), join(cwd, 'downloaded.jsonl'));
  expect(wavetank('replay downloaded.jsonl')).toMatch(/^matches/m);
  rmSync(join(cwd, '.env'));
  expect(wavetank(`replay ${trace}`, {})).toMatch(/lacks (KEY, DOOR|DOOR, KEY)\. Set each such variable/);
});

it("a test's JUnit report has no private value, and git ignores its files", () => {
  const { cwd, node } = project();
  execFileSync('git', ['init', '--quiet'], { cwd });

  const report = node(['--test', '--test-reporter=junit', 'shop.test.mjs']);

  expect(report).toMatch(/the keys are \S*private:KEY[^]*no \S*private:KEY/);
  expect(leaksIn(report)).toEqual([]);
  expect(readdirSync(join(cwd, FOLDER))).toContain('1.jsonl');
  expect(execFileSync('git', ['status', '--short'], { cwd, encoding: 'utf8' })).not.toContain(FOLDER);
});

it('an export warns of a .env whose values are not hidden', async () => {
  const app = await programIn({
    'main.js': `require('fs').readFileSync('config/.env');`,
    'config/.env': 'KEY=1',
  });
  const system = defineProcesses({ name: 'shop', processes: { app } }) as unknown as AnySystem;
  const files = [{ name: 'run.json', bytes: Buffer.from(JSON.stringify(system.storm(1))) }];
  const warnings: string[] = [];

  await inOwnTask(() =>
    exportedRun(files, system, () => STORE_VIEWS, { warn: (text) => warnings.push(text) }),
  );

  expect(warnings.join()).toMatch(/reads the real file config\/\.env.*before you share it/);
});

it.each([
  ['its .env', '.env', 'node --env-file=.env server.mjs', []],
  ['its .env, in JSON', '.env', 'node --env-file=.env server.mjs', ['--json']],
  ['a file that only the trial knows', '.env.staging', 'node server.mjs', []],
])('init hides what a failing service prints of %s', (_, file, start, flags) => {
  const cwd = writeProject({
    [file]: `API_KEY=${OF_FILE}\nSTORE=mysql://ann:w0.rd!x9@db.example.com/shop`,
    'package.json': JSON.stringify({ type: 'module', scripts: { start } }),
    'server.mjs': `process.loadEnvFile('${file}');
      const { API_KEY, STORE } = process.env;
      throw new Error(['bad key', API_KEY, STORE, STORE.slice(0, 25)].join(' '));`,
  });

  const { stdout, stderr } = spawnSync(
    process.execPath,
    [join(ROOT, 'dist/runtime-node/cli/main.js'), 'init', '--no-record', ...flags],
    { cwd, encoding: 'utf8' },
  );

  const written = readdirSync(cwd).flatMap((name) =>
    name.startsWith('wavetank.') ? readFileSync(join(cwd, name), 'utf8') : [],
  );
  const all = [stdout, stderr, ...written].join();
  expect(stdout).toContain('bad key <private:API_KEY> <private:STORE>');
  expect(leaksIn(all)).toEqual([]);
  expect(all).not.toContain('w0.rd!x9');
});

const SYSTEMS_WITH_SHELL = {
  'the headers of clients': `import { defineProcesses, httpClients, program } from 'wavetank/processes';
    export const system = defineProcesses({ name: 'shop', processes: {
      server: await program('echo.cjs'),
      clients: httpClients({ url: 'http://server', requests: { get: { path: '/', headers: { key: 'Bearer ' + process.env.API_KEY } } } }),
    }, always: { refused: ({ exchanges }) => !exchanges.some(({ status }) => status === 200) } });`,
  'a closure of an entity': `import fc from 'fast-check';
    import { defineEntity } from 'wavetank';
    const key = process.env.API_KEY;
    export const door = defineEntity({ name: 'door', initial: { keys: [] }, messages: fc.constant('open'),
      receive(state, _, { reply }) { state.keys.push(key); reply(key); },
      always: { closed: ({ keys }) => keys.length === 0 } });`,
};

it.each(Object.entries(SYSTEMS_WITH_SHELL))('a secret of the shell in %s is hidden', (_, text) => {
  const { cwd, node, wavetank, read } = project({
    'node_modules/fast-check': `-> ${join(ROOT, 'node_modules/fast-check')}`,
    'echo.cjs': `require('node:http').createServer((request, response) => response.end(request.headers.key)).listen(80);`,
    'own.mjs': text,
    'own.test.mjs': `import { check } from 'wavetank/test';
      import * as own from './own.mjs';
      await check(own.system ?? own.door, { seeds: 2, shrinkSeconds: 0 });`,
  });
  const files = () => readdirSync(join(cwd, FOLDER)).map((name) => read(`${FOLDER}/${name}`));

  const ofTest = [node(['own.test.mjs']), ...files()];
  const printed = [
    wavetank('sim --system own.mjs --seed 2 --shrink-seconds 0 --trace run.jsonl'),
    wavetank('replay run.jsonl --state'),
    wavetank('view run.jsonl --export page.html'),
  ];

  expect(ofTest.join()).toContain('<private:API_KEY');
  expect(read('run.jsonl')).toContain('<private');
  expect(printed[1]).toMatch(/^matches/m);
  expect([...ofTest, ...printed, ...files(), read('run.jsonl'), read('page.html')].flatMap(leaksIn)).toEqual(
    [],
  );
  expect(wavetank('replay run.jsonl', {})).toMatch(/lacks API_KEY\. Set each/);
});
