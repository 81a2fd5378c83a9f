import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { expectAccessible } from './accessible.js';
import { click, launch, panel, visit } from './driving.js';
import { COMMAND, projectWithExamples, servedIn } from './serving.js';

let browser: Browser;
let page: Page;
const errors: unknown[] = [];

beforeAll(async () => {
  browser = await launch();
  page = await browser.newPage({ viewport: { width: 1_366, height: 768 } });
  page.setDefaultTimeout(120_000);
  page.on('pageerror', (error) => errors.push(error));
});
afterEach(() => expect(errors.splice(0)).toEqual([]));
afterAll(() => browser?.close());

const saved = (name: string) => fileURLToPath(new URL(`failures/${name}.json`, import.meta.url));

async function project() {
  const cwd = await projectWithExamples();
  const run = (...args: string[]) => spawnSync(process.execPath, [COMMAND, ...args], { cwd }).output.join('');
  return {
    cwd,
    run,
    fail: (system: string, ...args: string[]) =>
      expect(run('sim', '--system', system, '--trace', 'run.jsonl', ...args)).toMatch(/^broken/m),
    edit(file: string, old: string | RegExp, text: string) {
      const before = readFileSync(join(cwd, file), 'utf8');
      expect(before).toMatch(old);
      writeFileSync(join(cwd, file), before.replace(old, text));
    },
    open: async () => visit(page, (await servedIn(cwd, 'view', 'run.jsonl')).url),
  };
}

/** The text of a part, which must be neither cut off by a box nor behind the player. */
async function seen(part: string): Promise<string> {
  const element = page.locator(part).first();
  const isSeen = await element.evaluate((own) => {
    const { left, top, bottom } = own.getBoundingClientRect();
    return [top + 2, bottom - 2].every((y) => own.contains(document.elementFromPoint(left + 4, y)));
  });
  expect(isSeen, part).toBe(true);
  return (await element.innerText()).replaceAll(/\s+/g, ' ');
}

const MAIN_LINE = '.source .code [aria-current]';
const CHECK_LINE = '.check .code [aria-current]';
/** It comes when the comparison in the background ends. It may then replace the check's source, which has a note of its own. */
const DIFFERS = '.failure .note.changed';
const linesThatRan = async () => (await page.locator('.source .ran').allInnerTexts()).join('\n');

it('a machine shows the lines that the selected step has run', async () => {
  const { fail, open } = await project();
  fail('gallery/raft/system.ts', '--scenario', 'gallery/raft/failures/duplicate-votes.json');

  await open();

  expect(await seen(MAIN_LINE)).toContain("state.role = 'leader'");
  expect(await linesThatRan()).not.toContain("state.role = 'candidate'");
  await expectAccessible(page);
  await click(page, /node 5 timer "election"/);
  expect(await linesThatRan()).toContain("state.role = 'candidate'");
});

it('a replicated service shows its command and its invariant, as text', async () => {
  const { fail, edit, open } = await project();
  edit('replicated-queue.ts', 'queue.jobs.delete(command.id);', '$& // <img src=x onerror=alert(1)>');
  fail('replicated-queue.ts', '--scenario', saved('replicated-queue'));

  await open();

  expect(await seen(MAIN_LINE)).toContain('const holder =');
  expect(await seen(CHECK_LINE)).toContain("'only its worker finishes a job':");
  expect(await linesThatRan()).toContain('<img src=x onerror=alert(1)>');
  expect(await page.locator('main img, .changed').count()).toBe(0);
});

it('a workflow shows where it goes on, and an effect shows its fake', async () => {
  const { fail, edit, open } = await project();
  edit('applications/orders.ts', /yield\* uncancellable\(call\(payments.*/, '');
  fail('applications/orders.system.ts', '--scenario', saved('orders'));

  await open();

  expect(await seen(CHECK_LINE)).toContain("'charged once if paid, else never':");
  await click(page, /order "id-0" Result.*the attempt has timed out/);
  expect(await seen(MAIN_LINE)).toContain('isPaid = paid.ok');
  await click(page, /payments charge.*charges: gains/);
  expect(await linesThatRan()).toContain('charges.set(key, order)');
});

it('a service shows the statement, its request and the rows that it changed, also in an export', async () => {
  const { cwd, run, fail, edit, open } = await project();
  fail('gallery/services/lost-update/system.ts', '--scenario', 'gallery/services/failures/lost-update.json');

  await open();

  expect(await seen(MAIN_LINE)).toContain('select balance from account');
  expect(await seen(CHECK_LINE)).toContain("'every deposit counts':");
  expect(await seen('.request')).toMatch(
    /r2.*"amount":4.*changed in account balance 6 → 4 new in deposits amount 4/,
  );
  expect(await page.locator('.beside').innerText()).not.toContain('running');
  await expectAccessible(page);
  await click(page, /r1 server#1 \| select balance/);
  expect(await seen('.request')).toMatch(/r1.*gets 200.*balance 0 → 6/);

  run('view', 'run.jsonl', '--export', 'run.html');
  const cited = 'gallery/services/lost-update/server.ts:13';
  edit('run.html', '"commands":[]', `$&,"hint":["it writes at ${cited}","Lock the row","Or add in SQL"]`);
  await visit(page, pathToFileURL(join(cwd, 'run.html')).href);
  expect(await seen('.request')).toContain('balance 6 → 4');
  expect(await page.locator('.advice > span').allInnerTexts()).toEqual([
    `it writes at ${cited}`,
    'Lock the row',
    'Or add in SQL',
  ]);
  await click(page, cited);
  expect(await seen('.story [aria-current]')).toContain('insert into deposits');

  edit('run.jsonl', '"property":"always', '$& another');
  await open();
  expect(await seen('.request')).toMatch(/update account set balance = 4.*The changed rows are not known/);
});

it('a trace and an export hold no source, unless the user asks for it', async () => {
  const { cwd, run, fail, edit } = await project();
  edit('job-queue.ts', /case 'Add':.*/, '$& // a private remark');
  fail('job-queue.ts', '--scenario', saved('job-queue'));

  run('view', 'run.jsonl', '--export', 'plain.html');
  const said = run('view', 'run.jsonl', '--export', 'source.html', '--with-source');

  for (const file of ['run.jsonl', 'plain.html'])
    expect(readFileSync(join(cwd, file), 'utf8').includes('a private remark'), file).toBe(false);
  expect(said).toContain('It holds parts of your source');
  expect(run('view', 'run.jsonl', '--with-source')).toContain('--with-source needs --export');
  await visit(page, pathToFileURL(join(cwd, 'source.html')).href);
  expect(await panel(page, 'Source').innerText()).toContain('a private remark');
});

it('the page says that a file has changed, also if the replay then differs', async () => {
  const { fail, edit, open } = await project();
  fail('replicated-queue.ts', '--scenario', saved('replicated-queue'));

  edit('replicated-queue.ts', /^/, '// a new line\n');
  await open();
  expect(await seen('.source .changed')).toBe('replicated-queue.ts has changed since run.jsonl was written.');
  expect(await seen(MAIN_LINE)).toContain('const holder =');

  edit('replicated-queue.ts', 'queue.jobs.delete(command.id);', '');
  await open();
  await page.locator(DIFFERS).waitFor();
  expect(await seen(DIFFERS)).toContain('The replay differs from the record');
});

it('the trace of a service still opens after the fix', async () => {
  const { fail, edit, open } = await project();
  fail('gallery/services/lost-update/system.ts', '--scenario', 'gallery/services/failures/lost-update.json');
  edit('gallery/services/lost-update/server.ts', "? '' :", "? ' for update' :");

  await open();

  await page.locator(DIFFERS).waitFor();
  expect(await seen(DIFFERS)).toContain('The replay differs from the record');
});

it("a trace shows its whole text, and of the files that it names only the project's", async () => {
  const { cwd, fail, edit, open } = await project();
  fail('job-queue.ts', '--scenario', saved('job-queue'));
  writeFileSync(join(cwd, '../secret.js'), 'a secret');
  const frames = ['../secret.js', join(cwd, '../secret.js'), 'ledger.ts'].map(
    (file) => `  at f (${file}:1:1)`,
  );
  const detail = ['one', 'two', 'three', 'four', 'five', 'six', ...frames, 'the last line'].join('\n');
  // With another property, the page cannot run the scenario again, and has only the trace's text.
  edit(
    'run.jsonl',
    /"failure":\{.*?"atUs"/,
    `"failure":{"property":"other","detail":${JSON.stringify(detail)},"atUs"`,
  );

  await open();

  expect(await seen('.failure pre')).toContain('the last line');
  expect(await seen('.check h3')).toBe('The exception, at ledger.ts:1');
  expect(await page.content()).not.toContain('a secret');
});
