import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { choose, launch, panel, settled, visit } from './driving.js';
import { COMMAND, projectWithExamples, servedIn } from './serving.js';

let browser: Browser;
let page: Page;
const errors: unknown[] = [];

beforeAll(async () => {
  browser = await launch();
  page = await browser.newPage({ viewport: { width: 1_280, height: 800 } });
  page.setDefaultTimeout(120_000);
  page.on('pageerror', (error) => errors.push(error));
});
afterEach(() => expect(errors.splice(0)).toEqual([]));
afterAll(() => browser?.close());

const SEATS = `import fc from 'fast-check';
import { defineReplicated } from 'wavetank';
import { LEAST, START } from './limits.js';

export const system = defineReplicated({
  name: 'seats',
  initial: { free: START },
  apply(state, wanted: number) {
    state.free -= wanted;
    return state.free;
  },
  commands: fc.constant(2),
  always: { 'nothing is oversold': ({ free }) => free >= LEAST },
});
`;

async function project() {
  const cwd = await projectWithExamples();
  const write = (file: string, text: string) => writeFileSync(join(cwd, file), text);
  const limit = (start: number, least: number) =>
    write('limits.ts', `export const START = ${start};\nexport const LEAST = ${least};\n`);
  const run = (...args: string[]) =>
    spawnSync(process.execPath, [COMMAND, ...args], { cwd, encoding: 'utf8' });
  write('seats.ts', SEATS);
  limit(5, 0);
  return {
    cwd,
    write,
    limit,
    run,
    fail: (file: string) =>
      expect(run('sim', '--system', 'seats.ts', '--seed', '4', '--trace', file).status).toBe(1),
    open: async (...args: string[]) => visit(page, (await servedIn(cwd, 'view', ...args)).url),
  };
}

async function reload(): Promise<void> {
  await page.reload();
  await settled(page);
}

const selectedRow = () => page.locator('.story [aria-current]').last().innerText();

it('a running viewer takes changed code and a new trace', async () => {
  const { cwd, write, limit, fail, open } = await project();
  fail('run.jsonl');
  await open('run.jsonl');
  expect(await selectedRow()).toContain('1 → -1');

  limit(5, -1_000_000);
  await reload();
  await panel(page, 'No longer broken: nothing is oversold').waitFor();

  limit(1_000_000, 0);
  await reload();
  await page.getByText(/The replay differs.*limits\.ts has changed since run\.jsonl/).waitFor();

  write('limits.ts', 'export const');
  await reload();
  expect(await page.getByRole('alert').innerText()).toContain('Your code does not load');

  limit(20, 0);
  fail('run.jsonl');
  await reload();
  await panel(page, 'Broken: nothing is oversold').waitFor();
  expect(await selectedRow()).toContain('0 → -2');
  expect(await page.locator('.changed').filter({ hasText: 'has changed' }).count()).toBe(0);

  limit(8, 1);
  fail('other.jsonl');
  await choose(page, join(cwd, 'other.jsonl'));
  expect(await selectedRow()).toContain('2 → 0');
});

it('the results of explore have a story and source', async () => {
  const { write, run, open } = await project();
  write('found.json', run('explore', '--system', 'seats.ts', '--json', '--trace', 'found.jsonl').stdout);

  for (const file of ['found.json', 'found.jsonl']) {
    await open(file);

    expect(await selectedRow()).toContain('applies 2');
    expect(await page.locator('.source .ran').first().innerText()).toContain('state.free -= wanted');
    expect(await page.locator('.check .code [aria-current]').innerText()).toContain('free >= LEAST');
  }
});

it('a recording opens at its broken invariant, and its export has the last part that fits', async () => {
  const { cwd, write, run, open } = await project();
  write(
    'record.mjs',
    `import { startReplicated } from 'wavetank';
    import { system } from './built.mjs';
    const node = await startReplicated(system, { dataFolder: 'data', timeoutMs: 600_000, record: {} });
    for (const wanted of [2, 2_000_000, -2_000_000]) await node.send(wanted);
    for (let i = 0; i < 21_000; i += 1) await node.read('free', undefined, { read: 'stale' });
    await node.close();`,
  );
  write(
    'built.mjs',
    SEATS.replace(': number', '')
      .replace(/import \{ LEAST.*/, 'const [START, LEAST] = [1_000_000, 0];')
      .replace('  commands:', '  reads: { free: ({ free }) => free },\n  commands:'),
  );
  expect(spawnSync(process.execPath, ['record.mjs'], { cwd, encoding: 'utf8' }).stderr).toBe('');

  await open('data-recording', '--system', 'built.mjs');

  await panel(page, 'Broken: nothing is oversold').waitFor();
  await expect.poll(selectedRow).toContain('applies 2000000');
  expect(await page.locator('.source .ran').first().innerText()).toContain('state.free -= wanted');

  const { stderr, status } = run('view', 'data-recording', '--system', 'built.mjs', '--export', 'run.html');
  expect([status, stderr]).toEqual([0, expect.stringContaining('--until')]);
  await visit(page, pathToFileURL(join(cwd, 'run.html')).href);
  expect(await page.locator('main').innerText()).toContain('The timeline shows the seconds');
});

it('the commands say that a trace is cut off, and that a folder is missing', async () => {
  const { cwd, write, run, fail } = await project();
  fail('run.jsonl');
  write('cut.jsonl', readFileSync(join(cwd, 'run.jsonl'), 'utf8').replace(/.*\n$/, ''));

  for (const args of [
    ['replay', 'cut.jsonl'],
    ['view', 'cut.jsonl', '--export', 'cut.html'],
  ])
    expect(run(...args)).toMatchObject({
      status: 2,
      stderr: expect.stringContaining('ends before the failure') as string,
    });
  expect(run('view', 'run.jsonl', '--export', 'out/run.html').stderr).toContain('there is no folder out');
});
