import { spawnSync } from 'node:child_process';
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { writeProject, type Files } from '../tester/programs/projects.js';
import { ROOT } from '../tester/programs/support.js';

const MAIN = join(ROOT, 'dist/runtime-node/cli/main.js');
const SYSTEM = ['--system', 'wavetank.system.mjs'];

function project(test: string, files: Files = {}, flags = ['--no-trial']) {
  const cwd = writeProject({
    'package.json': JSON.stringify({ scripts: { start: 'node --env-file=.env server.js', test } }),
    '.env': 'PORT=4000',
    'server.js': `const ids = new Set();
      require('http').createServer(({ url, method }, response) => {
        if (method === 'POST') ids.add('/items/' + (ids.size + 1));
        response.writeHead(url.startsWith('/items/') && !ids.has(url) ? 404 : 200, { 'content-type': 'application/json' });
        response.end(JSON.stringify({ id: ids.size }));
      }).listen(process.env.PORT);`,
    'node_modules/wavetank': `-> ${ROOT}`,
    ...Object.fromEntries(
      ['fast-check', 'vitest', 'jest'].map((name) => [
        `node_modules/${name}`,
        `-> ${join(ROOT, 'node_modules', name)}`,
      ]),
    ),
    ...files,
  });
  function node(...args: string[]) {
    const env = { ...process.env, WAVETANK_SEEDS: '2' };
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd, env, encoding: 'utf8' });
    return { status, text: stdout + stderr };
  }
  return { cwd, node, init: node(MAIN, 'init', ...flags) };
}

it.each([
  ['node', ['--test', 'wavetank.test.mjs']],
  ['vitest', ['node_modules/vitest/vitest.mjs', 'run']],
  // Jest would translate a linked package.
  ['jest', ['node_modules/jest/bin/jest.js', '--transform={}']],
])('the test of init passes under %s', (runner, args) => {
  const { status, text } = project(runner).node(...args);

  expect(text).toMatch(/[1-9]\d* of \d+ requests succeeded/);
  expect(status).toBe(0);
});

it('a project without Wavetank is told to install a tarball, and not a name of the registry', () => {
  const cwd = writeProject({
    'package.json': '{}',
    'server.js': "require('http').createServer().listen(4000);",
  });

  const { stdout } = spawnSync(process.execPath, [MAIN, 'init', '--no-trial'], { cwd, encoding: 'utf8' });

  expect(stdout).toMatch(/npm pack \S.*\n +npm install --save-dev \.\/wavetank-[\d.]+\.tgz fast-check@4\n/);
});

it('init overwrites nothing', () => {
  const { cwd, init } = project('', { 'wavetank.test.mjs': 'mine' });

  expect(init.status).toBe(1);
  expect(readFileSync(join(cwd, 'wavetank.test.mjs'), 'utf8')).toBe('mine');
  expect(existsSync(join(cwd, 'wavetank.system.mjs'))).toBe(false);
});

it('init again replaces only the requests, and --force all files', () => {
  const { cwd, node } = project('exit 1', { 'a.http': 'POST /items', 'b.http': 'POST /other' }, [
    '--no-trial',
    '--from',
    'a.http',
  ]);
  const read = (name: string) => readFileSync(join(cwd, name), 'utf8');
  writeFileSync(join(cwd, 'wavetank.system.mjs'), 'mine');

  expect(node(MAIN, 'init', '--from', 'b.http').text).toMatch(
    /does not use it yet.*wavetank init --force\n.*wavetank sim$/ms,
  );
  expect(node(MAIN, 'init', '--test-command', 'exit 3')).toMatchObject({
    status: 1,
    text: expect.stringMatching(/no request was recorded.*exit code 3.*Nothing was changed/s),
  });
  expect(node(MAIN, 'init', '--force', '--no-trial').status).toBe(0);

  expect(
    [
      'wavetank.requests.jsonl.old',
      'wavetank.requests.jsonl',
      'wavetank.system.mjs.old',
      'wavetank.system.mjs',
    ].map(read),
  ).toEqual(
    ['/items', '/other', 'mine', 'recordedEnv(recorded)'].map((text) => expect.stringContaining(text)),
  );
});

it('counts and warnings are the same with workers and merged shards', () => {
  const { cwd, node } = project('', { 'config/.env': 'A=1' });
  appendFileSync(join(cwd, 'server.js'), "require('fs').readFileSync('config/.env');");
  const sweep = [MAIN, 'sim', ...SYSTEM, '--seeds', '4', '--json'];
  for (const part of ['1', '2']) node(...sweep, '--jobs', '1', '--shard', `${part}/2`, '--report', part);

  const { requests, warnings } = JSON.parse(node(...sweep, '--jobs', '2').text) as Record<string, unknown>;

  expect(warnings).toEqual([expect.stringContaining('.env')]);
  expect(JSON.parse(node(MAIN, 'merge', '1', '2', '--json').text)).toMatchObject({ requests, warnings });
});

it('the lines in comments find a bug, whose scenario and trace repeat it', () => {
  const { cwd, node } = project('');
  const file = join(cwd, 'wavetank.system.mjs');
  writeFileSync(file, readFileSync(file, 'utf8').replace(/(?<=\n *)\/\/ (?!`)/g, ''));

  const { text } = node(MAIN, 'sim', ...SYSTEM, '--seeds', '10', '--jobs', '1', '--shrink-seconds', '2');
  const [small] = /wavetank-failure-files\/\d+-small/.exec(text) ?? [];

  expect(node(MAIN, 'sim', ...SYSTEM, '--scenario', `${small}.json`).text).toMatch(
    /^broken +no item is lost/m,
  );
  expect(node(MAIN, 'replay', `${small}.jsonl`)).toMatchObject({ status: 0 });
});

it('init corrects what only a run shows, and copies no secret', () => {
  const { cwd, node, init } = project(
    '',
    {
      'package.json': '{ "scripts": { "start": "hidden" }, "dependencies": { "hidden": "1" } }',
      '.env': 'SESSION_SECRET=do-not-commit',
      'node_modules/hidden/package.json': '{ "bin": "cli.js", "name": "hidden" }',
      'node_modules/hidden/cli.js': `const { SESSION_SECRET, HIDDEN_REDIS_HOST } = process.env;
        if (!SESSION_SECRET) throw new Error('SESSION_SECRET is required');
        require('net').connect(6379, HIDDEN_REDIS_HOST).on('error', () => {});
        require('net').connect(587, 'smtp.example').on('error', () => {}).resume();
        require('https').get('https://rates.example/').on('error', () => {});
        require('http').createServer(({ url }, response) => response.writeHead(url === '/health' ? 200 : 404).end()).listen(1 + 4710);`,
    },
    [],
  );

  expect(init.text).toMatch(/port +4711, from the calm run/);
  expect(init.text).toContain('GET /health gets HTTP 200');
  expect(init.text).toContain("'rates.example': httpService(");
  const text = readFileSync(join(cwd, 'wavetank.system.mjs'), 'utf8');
  expect(text).toContain("HIDDEN_REDIS_HOST: 'redis'");
  expect(text).toContain("'smtp.example': mailServer(),");
  expect(text).not.toContain('do-not-commit');
  expect(node(MAIN, 'sim', ...SYSTEM, '--seeds', '1', '--profile', 'calm').text).toMatch(
    /\b([1-9]\d*) of \1 requests succeeded/,
  );
});

it('init writes its files for a service that does not start, and shows its log', () => {
  const { cwd, init } = project(
    '',
    {
      'package.json': '{ "packageManager": "pnpm@10.0.0", "scripts": { "build": "make" } }',
      'server.js': "console.error('There is no production build.'); process.exit(1);",
    },
    [],
  );

  expect(init.text).toMatch(/^Not ready: .*There is no production build.*`pnpm run build`/);
  expect(init.text).toMatch(/exit code 1.*\n.*\n +There is no production build\.\n.*\n.*`pnpm run build`/);
  expect(init.status).toBe(3);
  expect(existsSync(join(cwd, 'wavetank.system.mjs'))).toBe(true);
});

it("--docker leaves the project's own Dockerfile alone, and --only-docker overwrites nothing", () => {
  const { cwd, node, init } = project('', { Dockerfile: 'mine' }, ['--no-trial', '--docker', '--json']);

  expect(JSON.parse(init.text).files).toEqual(
    expect.arrayContaining(['wavetank.Dockerfile', 'wavetank.compose.yaml']),
  );
  expect(readFileSync(join(cwd, 'Dockerfile'), 'utf8')).toBe('mine');
  expect(node(MAIN, 'init', '--only-docker')).toMatchObject({
    status: 1,
    text: expect.stringContaining('wavetank.Dockerfile exists'),
  });
});

it('a client that looks up the mail server and connects to its address gets no advice', () => {
  const { init } = project(
    'node',
    {
      'package.json': JSON.stringify({ dependencies: { nodemailer: '1' } }),
      'node_modules/nodemailer/package.json': '{}',
      'server.js': `require('dns').lookup(process.env.SMTP_HOST, (_, address) =>
        require('net').connect(25, address).on('error', () => {}).once('data', () =>
          require('http').createServer((_, response) => response.end()).listen(4000)));`,
    },
    ['--no-record'],
  );

  expect(init.text).toMatch(/a mail server on the host "mail".*gets HTTP 200/s);
  expect(init.text).not.toContain('tried to reach');
});
