import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer, get } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { defineEntity, defineWorkflow } from '../../core/index.js';
import { createBrowserClient } from '../../runtime-node/browser/index.js';
import { createClient } from '../../runtime-node/client/index.js';
import { createRealCluster } from '../integration/real-cluster.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { staleRead, traceOf } from '../sim/page/viewing.js';
import { expectAccessible } from './accessible.js';
import { choose, click, launch, leaders, PAGE_URL, panel, playUntil, settled, visit } from './driving.js';

const COMMAND = fileURLToPath(new URL('../cli/main.js', PAGE_URL));
const MARKUP = '<img src=x onerror=alert(1)>';
const LONG_TIMEOUT = { timeout: 120_000 };
const trace = traceOf(staleRead());

let browser: Browser;
let page: Page;
let folder: string;
const errors: unknown[] = [];

beforeAll(async () => {
  browser = await launch();
  page = await browser.newPage({ viewport: { width: 1_280, height: 1_000 } });
  page.setDefaultTimeout(LONG_TIMEOUT.timeout);
  page.on('pageerror', (error) => errors.push(error));
});
beforeEach(async () => {
  folder = await temporaryFolder();
  writeFileSync(join(folder, 'stale.jsonl'), trace);
});
afterEach(() => expect(errors.splice(0)).toEqual([]));
afterAll(() => browser?.close());

function wavetank(...args: string[]): Promise<string> {
  return new Promise((resolve) =>
    execFile(process.execPath, [COMMAND, ...args], { cwd: folder }, (_, out, error) => resolve(out + error)),
  );
}

/** Starts `wavetank view`, and gives its address. */
async function served(...args: string[]): Promise<string> {
  const child = spawn(process.execPath, [COMMAND, 'view', ...args], { cwd: folder });
  onTestFinished(() => void child.kill());
  const said = String(await Promise.race([once(child.stdout, 'data'), once(child.stderr, 'data')]));
  return /http:\S+/.exec(said)?.[0] ?? expect.fail(said);
}

const group = (name: string) => page.getByRole('group', { name, exact: true }).first();
const shownEvent = async () => Number(/\d+/.exec(await page.locator('.place').innerText()));
const link = () =>
  page.getByRole('link', { name: 'Link to this moment' }).evaluate((a: HTMLAnchorElement) => a.href);

async function press(...keys: string[]) {
  for (const key of keys) await page.keyboard.press(key);
  await settled(page);
}

async function expectStatesOfCommandLine(nodes: number[], ...files: string[]) {
  const printed = await wavetank('replay', ...files, '--to', String(await shownEvent()), '--state');
  for (const node of nodes) {
    await click(page, node);
    const shown = await group('Summary').innerText();
    expect(shown).toMatch(new RegExp(`^node ${node}[: ]`));
    expect(printed).toContain(shown);
  }
}

it('the page is under 1 MB compressed', () => {
  expect(gzipSync(readFileSync(new URL(PAGE_URL))).length).toBeLessThan(1_000_000);
});

describe('a simulated cluster', () => {
  it('runs offline, is broken by clicks, and has the states of the command line', async () => {
    await page.context().setOffline(true);
    onTestFinished(() => page.context().setOffline(false));
    await visit(page, PAGE_URL);
    await page.getByLabel('Speed').selectOption('5');
    const first = Number(await leaders(page).textContent());
    await click(page, first, 'Crash', 'Pause');
    await playUntil(page, leaders(page));
    const second = Number(await leaders(page).textContent());
    await page.getByLabel('Value').fill(MARKUP);
    await click(page, second, 'Write');
    await playUntil(page, page.getByLabel('Your requests').getByText('set, revision 0'));
    await click(page, 'Slow disk', 'Fast clock', `Cut link to ${first}`, 'Step forward');

    expect(second).not.toBe(first);
    expect(await page.getByLabel('Faults').locator('li').count()).toBe(4);
    expect(await page.getByLabel('Your requests').innerText()).toContain(MARKUP);
    await click(page, 'Heal and check');
    expect(await page.locator('.verdict').innerText()).toContain('Verdict: valid');
    const [download] = await Promise.all([page.waitForEvent('download'), click(page, 'Save scenario')]);
    await wavetank('sim', '--scenario', await download.path(), '--trace', 'saved.jsonl');
    await click(page, 'Step back');
    await expectStatesOfCommandLine([first, second], 'saved.jsonl');
  });

  it('runs a replicated service of the user, which survives the crash of its leader', async () => {
    const queue = readFileSync(
      new URL('../../runtime-node/examples/replicated-queue.ts', import.meta.url),
      'utf8',
    );
    writeFileSync(join(folder, 'queue.ts'), queue.replace('boolean = true', 'boolean = false'));
    mkdirSync(join(folder, 'node_modules'));
    for (const [name, path] of Object.entries({
      wavetank: '../..',
      'fast-check': '../../node_modules/fast-check',
    }))
      symlinkSync(new URL(path, import.meta.url), join(folder, 'node_modules', name));
    await visit(page, await served('--system', 'queue.ts'));
    const first = Number(await leaders(page).textContent());
    await click(page, first, 'Crash', 'Pause');
    await playUntil(page, leaders(page));

    expect(Number(await leaders(page).textContent())).not.toBe(first);
    expect(await group('Nodes').innerText()).toContain('state.jobs');
  });

  it('branches at a lost message, compares both branches, and links to the branch', async () => {
    await visit(page, `${PAGE_URL}#lesson=figure-8`);
    await page
      .getByRole('button', { name: /^Lose AppendAccepted/ })
      .last()
      .click();
    await panel(page, 'Branch A at the same time')
      .getByRole('button', { name: /^Go to step/ })
      .click();
    await settled(page);

    expect(await page.getByRole('group', { name: /^Differences/ }).innerText()).toContain('raft');
    const shown = await panel(page, /^Step \d+ in full/).innerText();
    await visit(page, await link());
    expect(await panel(page, /^Step \d+ in full/).innerText()).toBe(shown);
  });
});

describe('a failure', () => {
  it('is explained as on the command line, and stepped through by keyboard', async () => {
    await visit(page, await served('stale.jsonl'));
    await panel(page, 'Broken: linearizability').waitFor();
    await click(page, /^Conflict.*set "green"/);
    await panel(page, 'Client requests').getByRole('button').nth(1).click();
    await settled(page);
    const n = await shownEvent();

    const chain = await page.getByLabel('Causal chain').getByRole('button').allInnerTexts();
    const why = await wavetank('replay', 'stale.jsonl', '--why', String(n));
    // The page shows the nearest twelve links.
    expect(chain).toEqual(why.match(/\d+(?= +[\d.]+ ms +node)/g)?.slice(0, 12));
    expect(await group('State changes').innerText()).toContain('->');
    await press('ArrowLeft', 'ArrowLeft', 'ArrowLeft', 'ArrowRight');
    expect(await shownEvent()).toBe(n - 2);
    await page.waitForURL(new RegExp(`event=${n - 2}&`));
    await visit(page, page.url());
    expect(await shownEvent()).toBe(n - 2);
    await expectStatesOfCommandLine([1, 2, 3], 'stale.jsonl');
  });

  it('opens from the output of shrink and why, in light and dark and at phone width', async () => {
    await wavetank('shrink', 'stale.jsonl', '--out', 'small.json', '--max-runs', '20');
    const why = await wavetank('why', 'small.json', '--runs', '3', '--points', '2', '--json');
    await visit(page, PAGE_URL);

    await choose(page, { name: MARKUP, mimeType: 'text/plain', buffer: Buffer.from(why) });

    expect(await page.locator('h1').innerText()).toBe(MARKUP);
    expect(
      (await group('Probability').locator('li').allTextContents()).map((row) => Number(row.split(':')[1])),
    ).toEqual(JSON.parse(why).points.map(({ failed }: { failed: number }) => failed));
    await press('Shift+ArrowLeft');
    await expectAccessible(page);
    await click(page, 'Theme');
    await page.setViewportSize({ width: 360, height: 700 });
    onTestFinished(() => page.setViewportSize({ width: 1_280, height: 1_000 }));
    await expectAccessible(page);
    await choose(page, join(folder, 'small.json'));
    await click(page, /^Estimate/);
    await group('Probability').locator('circle').first().waitFor();
  });

  it('opens from a link on a file server, and stays when the next file is bad', async () => {
    const server = createServer(({ url }, response) =>
      response.end(url === '/docs/t.jsonl' ? trace : readFileSync(new URL(PAGE_URL))),
    );
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    await visit(
      page,
      `http://127.0.0.1:${(server.address() as AddressInfo).port}/docs/page.html#file=t.jsonl&event=50`,
    );

    await choose(page, {
      name: 'cut.jsonl',
      mimeType: 'text/plain',
      buffer: Buffer.from(trace.slice(0, -20)),
    });

    expect(await page.getByRole('alert').innerText()).toMatch(/Cannot open cut.jsonl: line \d+ .* cut off/);
    await press('ArrowRight');
    expect(await shownEvent()).toBe(51);
  });

  it('in a local file can be linked to', async () => {
    await visit(page, `${PAGE_URL}#name=stale.jsonl&event=33`);
    expect(await page.getByRole('alert').innerText()).toContain('Choose it');

    await choose(page, join(folder, 'stale.jsonl'));

    expect(await shownEvent()).toBe(33);
  });
});

describe('wavetank view', () => {
  const counter = (more: string) => `
    import { defineSystem } from '${new URL('../wavetank.js', PAGE_URL).href}';
    export const system = defineSystem({
      name: 'counter', nodes: [2], settings: () => ({}), paceMs: () => 100, ${more}
      machine: () => ({
        start: () => ({ state: { hits: 0 }, effects: [] }),
        step: ({ hits }, { events }) => ({ state: { hits: hits + 1 }, effects: events.map(({ token }) => ({ type: 'Reply', token, answer: hits })) }),
      }),
      clients: { ask: () => 'hit' },
      properties: ({ always }) => [always('few hits', ({ up }) => up.every(({ state }) => state.hits < 2))],
    });`;

  it('shows what explore found in a system of the user, without extra code', async () => {
    writeFileSync(join(folder, 'counter.mjs'), counter(''));
    await wavetank('explore', '--system', 'counter.mjs', '--requests', '2', '--trace', 'found.jsonl');

    await visit(page, await served('found.jsonl'));

    await panel(page, 'Broken: few hits').waitFor();
    expect(await group('Nodes').innerText()).toMatch(/hits[^]*up\s+2/);
    await expectStatesOfCommandLine([1, 2], 'found.jsonl');
  });

  it('exports a run with its states as one file, which opens offline', async () => {
    writeFileSync(
      join(folder, 'counter.mjs'),
      counter(`describe: { state: ({ hits }) => '</script>${MARKUP}' + hits },`),
    );
    await wavetank('explore', '--system', 'counter.mjs', '--requests', '2', '--trace', 'found.jsonl');
    expect(await wavetank('view', 'found.jsonl', '--export', 'found.jsonl')).toContain(
      'an HTML file to write',
    );
    await wavetank('view', 'found.jsonl', '--export', 'found.html');
    await page.context().setOffline(true);
    onTestFinished(() => page.context().setOffline(false));

    await visit(page, pathToFileURL(join(folder, 'found.html')).href);

    expect(await panel(page, 'The story').innerText()).toContain(`</script>${MARKUP}2`);
    expect(await group('Nodes').innerText()).toMatch(/hits[^]*up\s+2/);
  });

  it('shows the exchanges, log lines and stack traces of programs', async () => {
    const entry = JSON.stringify(new URL('../processes/index.js', PAGE_URL).href);
    const files = {
      'bank.mjs': `import http from 'node:http'; http.createServer((_, response) => response.end('42')).listen(80);`,
      'shop.ts': `const total: string = await (await fetch('http://bank/total')).text();
        console.log('${MARKUP}', total);
        throw new Error('the total is wrong');`,
      'system.mjs': `import { defineProcesses, program } from ${entry};
        export const system = defineProcesses({ name: 'shop', processes: { bank: await program('bank.mjs'), shop: await program('shop.ts') } });`,
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
    await wavetank('sim', '--system', 'system.mjs', '--seed', '1', '--profile', 'calm');

    await visit(page, await served('wavetank-failure-files/1.jsonl'));

    expect(await panel(page, 'Broken: no program throws').innerText()).toMatch(
      /the total is wrong\n +at shop\.ts:3:15/,
    );
    expect(await page.locator('.source .code [aria-current]').innerText()).toContain('the total is wrong');
    const last = await group('Input and effects').innerText();
    expect(last).toContain('from bank: HTTP 200 OK 42');
    expect(last).toContain(`logs: ${MARKUP} 42`);
    await expectAccessible(page);
    await press('ArrowLeft');
    expect(await group('Input and effects').innerText()).toContain('from shop: GET /total');
  });

  it('simulates such a system, and draws it with its function', async () => {
    writeFileSync(
      join(folder, 'counter.mjs'),
      counter(`describe: { draw: ({ hits }) => ({ role: 'idle', facts: { '${MARKUP}': hits } }) },`),
    );

    await visit(page, `${await served('--system', 'counter.mjs')}#us=0`);
    await click(page, 'Crash');

    expect(await group('Nodes').locator('th, td').allInnerTexts()).toEqual([
      'node',
      'role',
      '1',
      'down',
      '2',
      'idle',
    ]);
    expect(await page.locator('.same').innerText()).toContain(`${MARKUP} 0`);
  });

  it('gives only its files, and only to its own page', async () => {
    const url = await served('stale.jsonl');
    const status = (path: string, headers = {}) =>
      new Promise((resolve) =>
        get(url + path, { headers }, (response) => resolve(response.resume().statusCode)),
      );

    expect(
      await Promise.all([
        status('files/0'),
        status('stale.jsonl'),
        status('files/0', { host: 'other.test' }),
        status('files/0', { origin: 'http://other.test' }),
      ]),
    ).toEqual([200, 404, 403, 403]);
    expect(await wavetank('view', 'none.jsonl')).toContain('there is no file none.jsonl');
  });
});

it('a real cluster is shown live, and its recording has the states of the command line after kill -9', async () => {
  const cluster = await createRealCluster(3, 3, [
    '--page',
    '127.0.0.1:0',
    '--partitions',
    '1',
    '--record',
    join(folder, 'recording'),
  ]);
  onTestFinished(() => cluster.destroy());
  const nodes = [1, 2, 3];
  for (const node of nodes) cluster.start(node);
  const groupOf = async (node: number) => (await cluster.status(node))?.groups.find((one) => one.group === 1);
  await expect
    .poll(async () => (await Promise.all(nodes.map(groupOf))).every((one) => one?.leader), LONG_TIMEOUT)
    .toBe(true);
  // With two groups, at least one node leads nothing and has no such event to show.
  const leading = /"node":(\d).*now leads/;
  await expect.poll(cluster.logs, LONG_TIMEOUT).toMatch(leading);
  const node = Number(leading.exec(cluster.logs())?.[1]);
  const [, url = ''] =
    new RegExp(`"node":${node}.*page is at (http[^\\s"]+)`).exec(cluster.logs()) ??
    expect.fail(cluster.logs());
  const endpoint = ['--endpoints', cluster.endpoints[node - 1] ?? ''];
  await visit(page, url);

  await wavetank('set', MARKUP, 'value', ...endpoint);

  await panel(page, 'Hot keys').getByText(MARKUP).waitFor();
  await click(page, 'Pause');
  expect(await page.locator('main').innerText()).toMatch(/p99 ms[^]*GiB free[^]*Recent events[^]*now leads/);
  await click(page, 'Play');
  const isAsReported = async () => {
    const { leader, term, lastIndex, commit } = (await groupOf(node)) ?? {};
    return (await group('Partitions').innerText()).includes([1, leader, term, lastIndex, commit].join('\t'));
  };
  await expect.poll(isAsReported, LONG_TIMEOUT).toBe(true);
  await expectAccessible(page);
  // Nodes write their recordings in batches.
  await expect
    .poll(
      async () => (await wavetank('replay', 'recording', '--state')).match(/group 1: .* 1 keys/g)?.length,
      LONG_TIMEOUT,
    )
    .toBe(3);
  await Promise.all(nodes.map(cluster.kill));
  await page.getByRole('alert').getByText('sends no report').waitFor();

  await visit(page, await served('recording'));
  await page.getByText('The replay matches').waitFor();
  await press('End');
  await expectStatesOfCommandLine(nodes, 'recording');
  expect(await group('Summary').innerText()).toMatch(/group 1: .* 1 keys/);
});

it('the entities of a real node are listed and shown, and a stuck message is tried again and dropped', async () => {
  const core = new URL('../../core/index.js', PAGE_URL).href;
  const adminKey = 'k'.repeat(32);
  writeFileSync(join(folder, 'admin.keys'), adminKey);
  writeFileSync(
    join(folder, 'box.mjs'),
    `import { defineEntity } from '${core}';
     export const box = defineEntity({ name: 'box', initial: { notes: [] },
       receive(state, message, { after, call, send }) {
         if (message.fail) throw new Error(message.fail);
         state.notes.push(message.note);
         if (!message.to) return;
         after(3600000, message, message.note);
         send(box.of(message.to), { fail: message.note });
         call(box.of(message.to), { note: 'asked' }, { note: 'answered' });
       } });`,
  );
  const cluster = await createRealCluster(1, 1, [
    ...['--page', '127.0.0.1:0', '--partitions', '2', '--system', join(folder, 'box.mjs')],
    ...['--admin-api-key-file', join(folder, 'admin.keys')],
  ]);
  onTestFinished(() => cluster.destroy());
  cluster.start(1);
  await using client = createClient({ endpoints: cluster.endpoints, timeoutMs: LONG_TIMEOUT.timeout });
  const box = defineEntity<object, object>({ name: 'box', initial: {}, receive: () => undefined });
  const id = `${MARKUP}/?#%`;
  await client.entity(box, id).ask({ note: MARKUP, to: 'other' });
  await Promise.all(Array.from({ length: 201 }, (_, i) => client.entity(box, `many-${i}`).ask({})));
  await visit(page, /page is at (http[^\s"]+)/.exec(cluster.logs())?.[1] ?? expect.fail(cluster.logs()));
  const entities = panel(page, 'Entities');
  const after = async (button: string, part = entities) => {
    await entities.getByRole('button', { name: button, exact: true }).first().click();
    await entities.locator('[aria-busy=false]').waitFor();
    return (await part.allInnerTexts()).join();
  };

  expect(await after('List')).toContain('200 of more ids');
  expect(await group('Ids').getByRole('button').count()).toBe(200);
  await entities.getByLabel('Id or prefix').fill('<');
  expect(await after('Show')).toContain('never had a message');
  expect(await after('List', group('Ids'))).toBe(id);
  expect(JSON.parse(await after(id, group('State')))).toEqual({ notes: [MARKUP] });
  for (const table of ['Timers', 'History']) expect(await group(table).innerText()).toContain(MARKUP);
  expect(await group('Undelivered messages and open calls').innerText()).toMatch(
    /send\tbox\/other[^]*call\tbox\/other/,
  );
  await expect
    .poll(() => after('Find stuck messages', group('Stuck messages')), LONG_TIMEOUT)
    .toContain(`box/other\t${MARKUP}`);
  expect(await after('Retry')).toContain('the admin key is missing or wrong');
  await entities.getByLabel('Admin key').fill(adminKey);
  expect(await after('Retry')).toContain('it is tried again');
  expect(await entities.locator('img').count()).toBe(0);
  await expectAccessible(page);
  page.once('dialog', (dialog) => void dialog.dismiss());
  expect(await after('Drop')).not.toContain('it is dropped');
  page.once('dialog', (dialog) => void dialog.accept());
  expect(await after('Drop')).toMatch(/it is dropped\.\s+Stuck messages\s+None/);
  await expect.poll(() => after('Refresh', group('State')), LONG_TIMEOUT).toContain('answered');
});

it('the runs of a real node are listed, shown as steps, signalled, resumed, accepted and ended', async () => {
  const deploy = (greeting: string) =>
    writeFileSync(
      join(folder, 'review.mjs'),
      `import { defineEntity, defineWorkflow } from '${new URL('../../core/index.js', PAGE_URL).href}';
     export const echo = defineEntity({ name: 'echo', initial: {}, receive: (_, n, { reply }) => reply(n) });
     export const review = defineWorkflow({ name: 'review', *run(flow, calls) {
       for (let i = 0; i < calls; i += 1) yield* flow.call(echo.of('a'), i);
       const answer = yield* flow.receive(3600000);
       if (answer.fail) throw new Error(answer.fail);
       return answer;
     } });
     export const stubborn = defineWorkflow({ name: 'stubborn', *run(flow) {
       for (const id of ['a', 'b']) yield* flow.call(echo.of(id), '${greeting}');
       yield* flow.receive(3600000);
       try { yield* flow.sleep(3600000); } catch { yield* flow.sleep(3600000); }
     } });`,
    );
  deploy('hello');
  const cluster = await createRealCluster(1, 1, [
    ...['--page', '127.0.0.1:0', '--partitions', '2', '--system', join(folder, 'review.mjs')],
    ...['--set', 'entityTimeLimitMs=5000'],
  ]);
  onTestFinished(() => cluster.destroy());
  cluster.start(1);
  await using client = createClient({ endpoints: cluster.endpoints, timeoutMs: LONG_TIMEOUT.timeout });
  const stubborn = createBrowserClient({
    endpoints: cluster.endpoints,
    timeoutMs: LONG_TIMEOUT.timeout,
  }).workflow('stubborn', 'a');
  const lastStep = async () => (await stubborn.describe())?.steps.at(-1)?.what;
  await stubborn.start(null);
  await expect.poll(lastStep, LONG_TIMEOUT).toBe('receive');
  await cluster.stop(1);
  deploy('good day');
  cluster.start(1);
  await stubborn.signal('go');
  const review = defineWorkflow({ name: 'review', run: (flow, _: number) => flow.sleep(0) });
  const id = `${MARKUP}/?#%`;
  await client.workflow(review, id).start(110);
  await Promise.all(Array.from({ length: 200 }, (_, i) => client.workflow(review, `many-${i}`).start(0)));
  await expect
    .poll(async () => (await client.workflow(review, id).describe())?.steps.at(-1)?.what, LONG_TIMEOUT)
    .toBe('receive');
  const url = /[^]*page is at (http[^\s"]+)/.exec(cluster.logs())?.[1] ?? expect.fail(cluster.logs());
  await visit(page, url);
  const workflows = panel(page, 'Workflows');
  const after = async (button: string, part = workflows) => {
    await workflows.getByRole('button', { name: button, exact: true }).first().click();
    await workflows.locator('[aria-busy=false]').waitFor();
    return (await part.allInnerTexts()).join();
  };
  const show = async (which: string) => {
    await workflows.getByLabel('Id or prefix').fill(which);
    return after('Show');
  };

  expect(await after('List')).toContain('200 of more runs');
  expect(await show('typo')).toContain('no such run');
  await workflows.getByLabel('Id or prefix').fill('<');
  expect(await after('List', group('Runs'))).toContain(`review/${id}\trunning`);
  expect(await after(`review/${id}`, group('Steps'))).toMatch(
    /\n110\treceive\topen[^]*\n11\tcall echo a\tended/,
  );
  expect(await after('11 earlier steps', group('Steps'))).toMatch(/\n0\tcall echo a\tended.*"value":0/);
  expect(await after('Only the 1 open', group('Steps'))).not.toContain('echo');
  await after('All steps');
  await workflows.getByLabel('Signal').fill(JSON.stringify({ fail: MARKUP }));
  expect(await after('Send', group('Reason'))).toContain(MARKUP);
  await after('Resume');
  expect(await workflows.getByRole('alert').innerText()).toContain(MARKUP);
  await workflows.getByLabel('Id or prefix').fill('');
  await workflows.getByLabel('Status').selectOption('failed');
  expect((await after('List', group('Runs'))).match(/review\//g)).toHaveLength(1);
  expect(await workflows.locator('img').count()).toBe(0);
  await expectAccessible(page);
  page.once('dialog', (dialog) => void dialog.dismiss());
  expect(await after('Terminate')).not.toContain('cancelled, version');
  page.once('dialog', (dialog) => void dialog.accept());
  expect(await after('Terminate')).toContain('cancelled, version');
  await show('many-0');
  page.once('dialog', (dialog) => void dialog.accept());
  expect(await after('Cancel')).toContain('cancelled, version');
  await workflows.getByRole('combobox', { name: /^Workflow/ }).selectOption('stubborn');
  await expect.poll(() => show('a'), LONG_TIMEOUT).toContain('good day');
  expect(await stubborn.accept('0')).toContain('step 1 was "call echo b"');
  await workflows.getByLabel('Step with a harmless change').fill('1');
  expect(await after('Accept', group('Steps'))).toContain('call echo b\tended, accepted');
  await expect.poll(lastStep, LONG_TIMEOUT).toBe('sleep');
  page.once('dialog', (dialog) => void dialog.accept());
  expect(await after('Cancel')).toContain('cancelling, version');
  page.once('dialog', (dialog) => void dialog.accept());
  expect(await after('Cancel again')).toContain('cancelled, version');
  const headers = { 'content-type': 'application/json' };
  expect((await fetch(`${url}v1/entities/echo/a`, { method: 'POST', headers, body: '1' })).status).toBe(405);
});

/** For each goal: what a user clicks, given the nodes that its text names and the first leader. */
type Clicks = (named: [number, number], leader: number) => (string | number)[];
const after = (node: number, nodes = 3) => 1 + (node % nodes);
const LESSONS: Record<string, Clicks[]> = {
  'Leader election': [([node]) => [node, 'Isolate'], () => ['Reconnect']],
  'Log replication': [
    ([follower, leader]) => [follower, 'Crash', leader, 'Write', 'Write'],
    ([node]) => [node, 'Restart'],
  ],
  Quorums: [
    (_, leader) => [after(leader, 5), 'Crash', after(leader + 1, 5), 'Crash', leader, 'Write'],
    () => ['Crash'],
    () => ['Restart', ...Array<string>(6).fill('Last step'), 'Write'],
  ],
  'Figure 8 of the Raft paper': [([leader, rival]) => [leader, 'Crash', rival, 'Restart']],
  'Stale reads and leases': [
    ([node]) => [node, 'Slow clock', 'Isolate'],
    (_, leader) => [after(leader), 'Write'],
    ([node]) => [node, 'Lease read'],
  ],
  'Membership changes': [([node]) => [node, 'Add to cluster'], ([node]) => [node, 'Remove from cluster']],
  'Two-phase commit': [([node]) => [node, 'Crash'], (_, leader) => [leader, 'Read']],
  'Exactly-once': [([node]) => [node, 'Crash', after(node), 'Retry request 1'], () => ['Write']],
};

describe('a lesson is solved by following its task', () => {
  beforeAll(() => visit(page, `${PAGE_URL}#us=0`));

  const lessons = Object.entries(LESSONS);

  it.each(lessons)('%s', async (title, goals) => {
    await page.getByText('Lessons').click();
    await page.getByRole('link', { name: title }).click();
    await page.getByRole('heading', { name: title }).waitFor();
    await page.getByLabel('Speed').selectOption('5');
    const leader = Number(await leaders(page).textContent());
    const lesson = panel(page, 'Lesson');

    for (const [place, clicks] of goals.entries()) {
      const goal = lesson.locator('li').nth(place);
      const text = await goal.innerText();
      expect(text).not.toContain('Done');
      await click(
        page,
        ...clicks(
          text
            .match(/(?<=node )\d/g)
            ?.map(Number)
            .slice(-2) as [number, number],
          leader,
        ),
      );
      if (!(await goal.innerText()).includes('Done')) await click(page, 'Play');
      await goal.getByText('Done').waitFor();
    }

    expect(await lesson.innerText()).toMatch(/section[^]*Solved/);
  });
});
