import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from 'vitest';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { expectAccessible } from './accessible.js';
import { click, launch, PAGE_URL, panel, settled, visit } from './driving.js';
import { COMMAND, EXAMPLES, projectWithExamples, served } from './serving.js';

let browser: Browser;
let page: Page;
const errors: unknown[] = [];

beforeAll(async () => {
  browser = await launch();
  page = await browser.newPage({ viewport: { width: 1_280, height: 1_000 } });
  page.setDefaultTimeout(120_000);
  page.on('pageerror', (error) => errors.push(error));
});
afterEach(() => expect(errors.splice(0)).toEqual([]));
afterAll(() => browser?.close());

async function chooseBug(id: string): Promise<void> {
  await page.getByText('Gallery', { exact: true }).click();
  await page.getByRole('link', { name: id }).click();
  await page.getByRole('heading', { name: `Gallery: ${id}` }).waitFor();
  await settled(page);
}

it('the menu opens a bug with its faulty and its fixed code', async () => {
  await visit(page, `${PAGE_URL}#lesson=election`);

  await chooseBug('raft/vote-forgotten');

  const marked = (await panel(page, 'Bug').locator('mark').innerText()).trim();
  expect(marked).toBe('if (state.leader !== context.from) state.votedFor = 0;');
  expect(await panel(page, 'Bug').locator('.corrected').innerText()).toMatch(/onAppend[^;]*state.role = /);
  expect(await panel(page, 'Bug').innerText()).toContain('akka-raft#56');
  expect(await panel(page, /^Broken: /).count()).toBe(1);
});

it('the retry storm has a plot of the successes, with the bug and without it', async () => {
  await visit(page, `${PAGE_URL}#bug=overload/retry-storm`);

  const plot = page.getByRole('group', { name: 'Successes over time' });
  await plot.getByText('The numbers').click();

  expect(await plot.locator('> svg polyline').count()).toBe(3);
  expect(await plot.innerText()).toMatch(/successes of the fixed code.*\t10\t0\n/s);
  await expectAccessible(page);
});

it.each([1_280, 390])(
  'a bug opens on its story and diagram within the first screen, %i wide',
  async (width) => {
    await page.setViewportSize({ width, height: 720 });
    onTestFinished(() => page.setViewportSize({ width: 1_280, height: 1_000 }));

    await visit(page, `${PAGE_URL}#bug=raft/duplicate-votes`);

    const [row, dot, footer] = await Promise.all(
      ['.story [aria-current]', '.story circle[r="6"]', 'footer'].map((part) =>
        page.locator(part).first().boundingBox(),
      ),
    );
    expect((row?.y ?? NaN) + 20).toBeLessThan(footer?.y ?? NaN);
    expect(Math.abs((dot?.y ?? NaN) - (row?.y ?? NaN))).toBeLessThan(20);
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width);
  },
);

it('a row selects its step, and the run passes without the marked step, also from its link', async () => {
  await visit(page, `${PAGE_URL}#bug=raft/duplicate-votes`);

  await click(page, /the bug matters here/);

  const selected = await page.locator('.story [aria-current]').innerText();
  expect(selected).toMatch(/gets Vote.*granted/);
  expect(await page.locator('.place').innerText()).toContain(`Step ${parseInt(selected)} of`);
  expect(await page.getByRole('button', { name: 'Crash', exact: true }).count()).toBe(0);
  await click(page, 'Leave out this step');
  expect(await page.locator('.verdict').innerText()).toContain('Verdict: valid');
  await page.waitForURL(/Skip/);
  await visit(page, page.url());
  expect(await page.locator('.verdict').innerText()).toContain('Verdict: valid');
});

it.each([1_280, 390])(
  'a service opens from the disk with its story, cause and fix, %i wide',
  async (width) => {
    await page.setViewportSize({ width, height: 720 });
    onTestFinished(() => page.setViewportSize({ width: 1_280, height: 1_000 }));
    await visit(page, `${PAGE_URL}#lesson=election`);

    await chooseBug('services/lost-update');
    const [first, second] = await Promise.all(
      [0, 1].map((row) => page.locator('.story circle').nth(row).boundingBox()),
    );
    const [cause, footer] = await Promise.all(
      ['.story mark', 'footer'].map((part) => page.locator(part).first().boundingBox()),
    );
    expect(second?.x).toBeGreaterThan(first?.x ?? NaN);
    expect(cause?.y).toBeLessThan(footer?.y ?? NaN);
    await click(page, 'First step', /^Go to the (next )?marked step/);

    expect(await panel(page, 'Broken: always every deposit counts').count()).toBe(1);
    expect(await page.locator('.story [aria-current]').first().innerText()).toContain('select balance');
    expect(await panel(page, 'Bug').innerText()).toMatch(
      /Both read.*Fix\. Read with "for update".*needs Linux, Postgres/s,
    );
    expect((await panel(page, 'Bug').locator('mark').allInnerTexts()).map((line) => line.trim())).toEqual([
      "const lock = '';",
      "const lock = ' for update';",
    ]);
    expect(await panel(page, 'Cluster').count()).toBe(0);
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width);
  },
);

it('Figure 8 opens at its marked step, with the logs beside the story in the first screen', async () => {
  await page.setViewportSize({ width: 1_366, height: 768 });
  onTestFinished(() => page.setViewportSize({ width: 1_280, height: 1_000 }));

  await visit(page, `${PAGE_URL}#bug=raft/old-term-commit`);

  const [story, row, logs, footer] = await Promise.all(
    ['.story', '.story [aria-current]', '.logs', 'footer'].map((part) => page.locator(part).boundingBox()),
  );
  const bottom = (box: typeof story) => (box?.y ?? NaN) + (box?.height ?? NaN);
  expect(await page.locator('.story [aria-current]').innerText()).toContain('the bug matters here');
  expect(row?.y).toBeGreaterThan(story?.y ?? NaN);
  expect(bottom(row)).toBeLessThanOrEqual(bottom(story));
  expect(Math.max(bottom(story), bottom(logs))).toBeLessThan(footer?.y ?? NaN);
  expect(logs?.x).toBeGreaterThan((story?.x ?? NaN) + (story?.width ?? NaN));
  expect(await page.locator('.logs .committed').count()).toBeGreaterThan(0);
  await click(page, 'First step');
  expect(await page.evaluate("document.querySelector('.story').scrollTop")).toBe(0);
});

it("the first screen of a student's failure has the selected step, its source, the state and the hint", async () => {
  const cwd = await projectWithExamples();
  const solution = 'exercises/8-raft/wrong/duplicate-votes.ts';
  spawnSync(
    process.execPath,
    [COMMAND, 'grade', solution, '--exercise', 'raft', '--stage', 'rival-candidates'],
    { cwd },
  );
  const system = join(cwd, '.wavetank/stages/rival-candidates.ts');
  const { url } = await served(
    'view',
    join(cwd, 'wavetank-failure-files/rival-candidates-small.jsonl'),
    '--system',
    system,
  );
  await page.setViewportSize({ width: 1_366, height: 768 });
  onTestFinished(() => page.setViewportSize({ width: 1_280, height: 1_000 }));
  const textOnScreen = async (part: string): Promise<string> => {
    const [box, footer] = await Promise.all([part, 'footer'].map((each) => page.locator(each).boundingBox()));
    expect(box?.y, part).toBeGreaterThan(0);
    expect((box?.y ?? NaN) + (box?.height ?? NaN), part).toBeLessThan(footer?.y ?? NaN);
    return page.locator(part).innerText();
  };

  await visit(page, url);

  expect(await textOnScreen('.story [aria-current]')).toMatch(/gets Vote.*last change of role/s);
  expect(await textOnScreen('.source')).toContain("state.role = 'leader'");
  expect(await page.locator('.selected').innerText()).toMatch(
    /Vote.*role: "candidate" → "leader".*votedFor/s,
  );
  expect(await textOnScreen('.advice')).toContain('Was a vote counted twice');
  expect(await textOnScreen('.nodes table')).toMatch(/votedFor.*votes/s);
  await expectAccessible(page);
  await click(page, 'Step back');
  expect(await textOnScreen('.nodes table')).toContain('candidate');
  expect(await page.locator('.ring .timer').first().textContent()).toMatch(/^election /);
});

it('Figure 8 of the Raft paper is made by clicks alone, and the command line replays it', async () => {
  const file = fileURLToPath(new URL('gallery/raft/system.ts', EXAMPLES));
  const { url } = await served('view', '--system', file, '--variant', 'old-term-commit');
  await visit(page, `${url}#simulate&nodes=5&us=0`);
  const press = async (...labels: string[]) => {
    for (const label of labels) {
      await page.locator(`button[aria-label^="${label}"]`).first().click({ force: true });
      await settled(page);
    }
  };
  const logs = async () =>
    (await page.locator('.logs tbody tr').allTextContents()).map((row) => row.slice(1));
  /** A restart resets the timer of a node, which would else begin an election of its own. */
  const deliver = async (from: number, to: number, type: string) => {
    if ((await page.locator('.choices > div').nth(to).innerText()).includes('overdue'))
      await press(`Node ${to}: Crash`, `Node ${to}: Restart`);
    await press(`Deliver from ${from} to ${to}: ${type} `);
  };
  const elect = async (node: number, timeouts: number, voters: number[]) => {
    for (let i = 0; i < timeouts; i += 1) await press(`Node ${node}: Fire timer`);
    for (const voter of voters) await deliver(node, voter, 'RequestVote');
    for (const voter of voters) await deliver(voter, node, 'Vote');
  };
  const write = (node: number) => press(`Client 1 asks node ${node}: write`);

  await press('Step by hand from the start');
  await elect(1, 1, [2, 3]);
  await write(1);
  for (const node of [2, 3, 4, 5]) await deliver(1, node, 'Append');
  await press('Node 1: Crash', 'Node 1: Restart');
  await elect(1, 1, [2, 3]);
  await write(1);
  await deliver(1, 2, 'Append');
  await press('Lose from 1 to 3: Append');
  expect(await logs()).toEqual(['12', '12', '1', '1', '1']);
  await press('Node 1: Crash');
  await elect(5, 2, [3, 4]);
  await write(5);
  expect(await logs()).toEqual(['12', '12', '1', '1', '13']);
  await expectAccessible(page);
  await press('Node 5: Crash', 'Node 1: Restart');
  await elect(1, 2, [2, 3]);
  for (const node of [2, 3, 3]) {
    await deliver(1, node, 'Append');
    await deliver(node, 1, 'Appended');
  }
  await write(1);
  expect(await logs()).toEqual(['124', '12', '12', '1', '13']);
  await press('Node 1: Crash', 'Node 5: Restart');
  await elect(5, 2, [2, 4]);

  const broken = await panel(page, /^Broken: /)
    .getByRole('heading')
    .innerText();
  expect(broken).toMatch(/leader.*committed/);
  const [download] = await Promise.all([page.waitForEvent('download'), click(page, 'Save scenario')]);
  const replay = ['sim', '--system', file, '--scenario', await download.path()];
  const { stdout } = spawnSync(process.execPath, [COMMAND, ...replay], { cwd: await temporaryFolder() });
  expect(String(stdout)).toContain(`broken     ${broken.replace('Broken: ', '')}`);
  await click(page, 'Undo');
  expect(await panel(page, 'Choose the next step').count()).toBe(1);
});

it('the command finds the bug of a service, and serves its recording', async () => {
  const { said, url } = await served('gallery', 'services/keep-alive-race', '--jobs', '1');

  await visit(page, url);

  expect(said).toContain(`recorded   ${PAGE_URL}#bug=services/keep-alive-race`);
  expect(said).toMatch(/^broken +no request fails.*\^ the bug first matters here.*^fix /ms);
  expect(await panel(page, 'Broken: no request fails').count()).toBe(1);
});

it('a link that adds a fault to a schedule is refused', async () => {
  await visit(page, `${PAGE_URL}#bug=raft/duplicate-votes&actions=[{"type":"Crash","atUs":0,"node":1}]`);

  expect(await page.getByRole('alert').innerText()).toContain('a fixed list of steps');
});

it('an unknown bug in a link is reported', async () => {
  await visit(page, `${PAGE_URL}#bug=raft/none`);

  expect(await page.getByRole('alert').innerText()).toContain('no bug "raft/none"');
});

it('the command finds a bug, and serves its failure', { timeout: 300_000 }, async () => {
  const { said, url } = await served('gallery', 'kafka-isr/unclean-election', '--jobs', '1');

  await visit(page, url);

  const property = /^broken +(.*), at /m.exec(said)?.[1];
  expect(said).toContain('^ the bug matters here');
  expect(await page.locator('.story').innerText()).toContain('the bug matters here');
  expect(said).toMatch(/^faulty .*^ +> +leader \?\?= alive.*^fixed$/ms);
  expect(await panel(page, `Broken: ${property}`).count()).toBe(1);
  expect(await panel(page, 'Bug').innerText()).toContain('A broker outside the ISR is elected');
});

it('the gallery also opens beside a system of the user', async () => {
  const file = fileURLToPath(new URL('gallery/redlock/system.ts', EXAMPLES));
  const { url } = await served('view', '--system', file, '--variant', 'wall-clock-expiry');
  await visit(page, `${url}#simulate&us=0`);
  expect(await page.locator('h1').innerText()).toContain('gallery-redlock, variant wall-clock-expiry');

  await chooseBug('kafka-isr/kip-101');

  expect(await panel(page, /^Broken: /).count()).toBe(1);
});
