import { mkdirSync, readdirSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { check, httpService, redis } from '../../../../runtime-node/processes/index.js';
import {
  MAX_WARNING_FILES,
  saveWarnings,
} from '../../../../runtime-node/tester/comparison/sweep/warning-files.js';
import { comparisonLines } from '../../../../sim/sweep/comparison-summary.js';
import { ROOT, useFolder } from '../programs/support.js';
import { ASK, compare, systemOf, type Service } from './support.js';

const folder = useFolder();
const NAME = 'both succeed: POST /a';
const SERVICE: Service = {
  hosts: { cache: await redis({ faults: [] }) },
  code: `${ASK} serve({ async 'POST /a'() { if (await ask('GET', 'a')) throw 409; await ask('SET', 'a', 1); } });`,
  lines: [{ method: 'POST', path: '/a' }],
};

beforeEach(() => process.chdir(folder.path));
afterEach(() => process.chdir(ROOT));

it('a warning has a name, a line, a story and a scenario', async () => {
  const system = await systemOf(folder, SERVICE);
  const stories: string[] = [];
  const onWarning = saveWarnings(system, { profile: 'all' }, (each) => stories.push(each));

  const { keys, report } = await compare(system, { onWarning });

  const text = comparisonLines(report.comparison).join('\n');
  expect(keys).toEqual([]);
  expect(text).toMatch(
    /^warning: POST \/a: both succeed.*\n +'both succeed: POST \/a', at program-1\.ts:\d+$/m,
  );
  expect(stories).toEqual([expect.stringMatching(/this run +200, 200.* A .*GET.* B .*SET.*accept/s)]);
  await expect(
    check(system as never, { scenario: /--scenario (\S+)/.exec(text)?.[1] ?? '' }),
  ).rejects.toThrow(/breaks "both succeed"/);
});

it('a warning that a fresh start does not show is named as such', async () => {
  const faulty = await systemOf(folder, SERVICE);
  const code = `${ASK} serve({ 'POST /a': () => ask('SET', 'a', 1) });`;
  const correct = await systemOf(folder, { ...SERVICE, code });
  const stories: string[] = [];

  await compare(faulty, {
    onWarning: saveWarnings(correct, { profile: 'all' }, (each) => stories.push(each)),
  });

  expect(stories).toEqual([expect.stringContaining(`'${NAME}' does not show after a fresh start`)]);
});

it.each<[Partial<Service>, string[], boolean]>([
  [{ accept: { [NAME]: 'known' } }, [], false],
  [{ accept: { race: 'known' } }, [], true],
])('with %j, the failures are %j', async (options, failures, warns) => {
  const { keys, report } = await compare(await systemOf(folder, { ...SERVICE, ...options }));

  expect([keys, comparisonLines(report.comparison).join().includes('warning')]).toEqual([failures, warns]);
});

const api = httpService({ answers: { '*': {} }, faults: [] });

it('an entry that matches nothing is named', async () => {
  const code = "serve({ 'POST /a': () => fetch('http://api/drop', { method: 'POST' }) });";
  const clients = {
    idempotent: ['api POST /drop', 'api POST /drops'],
  };

  const { report } = await compare(await systemOf(folder, { ...SERVICE, hosts: { api }, code, clients }));

  expect(report.comparison).toMatchObject({
    warnings: [expect.stringMatching(/"api POST .drops".*mean "api POST .drop"/)],
  });
});

it('code that only a failed call reaches, and that is not simulated, fails nothing', async () => {
  const handler = "(await import('node:child_process')).execSync('echo *')";
  const code = `serve({ async 'POST /a'() { if (!(await fetch('http://api/a', { method: 'PUT' })).ok) ${handler}; } });`;

  const { keys, report } = await compare(await systemOf(folder, { ...SERVICE, hosts: { api }, code }));

  expect(keys).toEqual([]);
  expect(report.comparison?.batches).toMatchObject({ 0: { problems: [], faults: 4 } });
});

const CRASH = "setImmediate(() => { throw new Error('down'); })";
const CRASHES = /^no program throws: program-\d+\.ts:\d+$/;

it.each([
  ['after a fault', `if (!(await fetch('http://api/a', { method: 'PUT' })).ok) ${CRASH};`],
  [
    'only when they overlap',
    `if (++open > 1) ${CRASH}; await ask('GET', 'a'); await ask('SET', 'a', 1); open -= 1;`,
  ],
])('a crash %s fails under the name that it has in a seed', async (when, handler) => {
  const code = `${ASK} let open = 0; serve({ async 'POST /a'() { ${handler} } });`;
  const service = { ...SERVICE, hosts: { ...SERVICE.hosts, api }, code };

  const { keys, report } = await compare(await systemOf(folder, service));
  const accepted = await compare(
    await systemOf(folder, { ...service, accept: { 'no program throws': 'known' } }),
  );

  expect([keys, accepted.keys]).toEqual([[expect.stringMatching(CRASHES)], []]);
  expect(report.failures[0]?.detail).toContain(`the service throws ${when}: uncaught exception: Error: down`);
});

it('a crash of a request that writes nothing fails too', async () => {
  const code = `${ASK} serve({ 'POST /a': () => ask('SET', 'a', 1), 'GET /b': () => void ${CRASH} });`;
  const lines = [{ method: 'POST', path: '/a' }, { path: '/b' }];
  // The seeds and the run without faults send only this.
  const clients = { requests: { other: { path: '/other' } } };

  const { keys, report } = await compare(await systemOf(folder, { ...SERVICE, code, lines, clients }));

  expect(keys).toEqual([expect.stringMatching(CRASHES)]);
  expect(report.failures[0]?.detail).toContain('GET /b, without an overlap or a fault');
});

it('the files of warnings have a bound, and one that cannot be written does no harm', () => {
  const saver = () => saveWarnings({} as never, { profile: 'all' });
  const save = saver();
  for (const name of ['gone', 'many']) mkdirSync(name);

  process.chdir('many');
  for (let count = 0; count <= MAX_WARNING_FILES; count += 1) save(String(count), {} as never);
  process.chdir('../gone');
  rmdirSync(join(folder.path, 'gone'));

  expect(
    readdirSync(join(folder.path, 'many/wavetank-failure-files')).filter((name) => name.endsWith('.json')),
  ).toHaveLength(MAX_WARNING_FILES);
  expect(saver()('a', {} as never)).toBeUndefined();
});
