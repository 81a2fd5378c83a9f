import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { describeMs } from '../../sim/story/rows.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { staleRead } from '../sim/page/viewing.js';
import { expectAccessible } from './accessible.js';
import { click, launch, PAGE_URL, visit } from './driving.js';
import { COMMAND, EXAMPLES, served } from './serving.js';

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

const example = (path: string) => fileURLToPath(new URL(path, EXAMPLES));
const textOf = (part: string) => page.locator(part).first().innerText();

/** The place of a part, which must lie wholly above the player. */
async function onScreen(part: string): Promise<{ left: number; right: number }> {
  const { x, y, width, height } = (await page.locator(part).first().boundingBox()) ?? expect.fail(part);
  expect(y, part).toBeGreaterThan(0);
  expect(y + height, part).toBeLessThanOrEqual((await page.locator('footer').boundingBox())?.y ?? NaN);
  return { left: x, right: x + width };
}

async function expectNothingEmpty(): Promise<void> {
  const panels = await page.locator('main .panel:has(> h2)').allInnerTexts();
  expect(panels.filter((text) => !text.trim().includes('\n') || /^None\.$/m.test(text))).toEqual([]);
  expect(await page.locator(':is(.controls, .controls .row):not(:has(button, input))').count()).toBe(0);
}

function redParts(): Promise<string[]> {
  return page.evaluate(() => {
    const probe = document.body.appendChild(document.createElement('i'));
    probe.style.color = 'var(--red)';
    const red = getComputedStyle(probe).color;
    probe.remove();
    return Array.from(document.querySelectorAll('body *')).flatMap((part) => {
      const { color, fill, stroke, backgroundColor } = getComputedStyle(part);
      return [color, fill, stroke, backgroundColor].includes(red) ? part.outerHTML : [];
    });
  });
}

const FAILURES: Record<string, { system?: string; scenario: () => unknown; state: RegExp }> = {
  store: { scenario: staleRead, state: /The nodes after step.*leader/s },
  machine: {
    system: 'gallery/raft/system.ts',
    scenario: () => saved(new URL('gallery/raft/failures/duplicate-votes.json', EXAMPLES)),
    state: /The nodes after step.*role\tvote.*The same on all:\s+term 2.*votedFor/s,
  },
  replicated: {
    system: 'replicated-queue.ts',
    scenario: () => saved(new URL('failures/replicated-queue.json', import.meta.url)),
    state: /applies Finish.*lastId 1/s,
  },
  entities: {
    system: 'job-queue.ts',
    scenario: () => saved(new URL('failures/job-queue.json', import.meta.url)),
    state: /The entities.*job-queue "id-0".*jobs: \[\{id: 2/s,
  },
  programs: {
    system: 'gallery/services/keep-alive-race/system.ts',
    scenario: () => saved(new URL('gallery/services/failures/keep-alive-race.json', EXAMPLES)),
    state: /Request r2 of shop.*sends GET \/items\/1 to stock/s,
  },
};

function saved(file: URL): unknown {
  return JSON.parse(readFileSync(file, 'utf8'));
}

it.each(Object.entries(FAILURES))(
  "a failure has its story beside the state, in the terminal's words and times: %s",
  async (form, { system, scenario, state }) => {
    const cwd = await temporaryFolder();
    const code = system === undefined ? [] : ['--system', example(system)];
    writeFileSync(join(cwd, 'run.json'), JSON.stringify(scenario()));
    const sim = [COMMAND, 'sim', '--scenario', 'run.json', '--trace', 'run.jsonl', ...code];
    const printed = spawnSync(process.execPath, sim, { cwd }).output.join('');
    const [, property, ms] = /^broken +(.*), at (\d+) ms/m.exec(printed) ?? expect.fail(printed);
    const time = describeMs(Number(ms));

    await visit(page, (await served('view', join(cwd, 'run.jsonl'), ...code)).url);

    const story = await onScreen('.story');
    await onScreen('.story [aria-current]');
    for (const part of [form === 'store' ? '.selected' : '.source', '.request, .nodes, .participants'])
      expect((await onScreen(part)).left).toBeGreaterThan(story.right);
    expect(await textOf('.beside')).toMatch(state);
    expect(await textOf('.failure h2')).toBe(`Broken: ${property}`);
    expect(await textOf('.failure')).toContain(`At ${time} `);
    expect(await textOf('.failure')).not.toMatch(/ at \d{6}/);
    const [step, timeOfStep] = await page.locator('.story [aria-current] > .faint').allInnerTexts();
    expect(printed).toMatch(new RegExp(`^ +${step} +${timeOfStep} `, 'm'));
    expect(await textOf('.place')).toMatch(new RegExp(`^Step ${step} of .*, ${timeOfStep}$`));
    expect(await textOf('.selected h2')).toContain(`Step ${step},`);
    expect(await textOf('body')).not.toMatch(
      form === 'programs' ? /\b(node \d|nodes|cluster)\b/i : /\bevents?\b/i,
    );
    await expectNothingEmpty();
    await expectAccessible(page);
    await click(page, 'Go to the failure');
    expect(await textOf('.place')).toContain(`, ${time}`);
  },
);

it.each([0, 300_000, 5_000_000])(
  'a healthy cluster has legends, a whole diagram and nothing red, after %i µs',
  async (us) => {
    await visit(page, `${PAGE_URL}#us=${us}`);

    for (const part of ['.ring', '.picture .legend', '.diagram', '.tracks + .legend']) await onScreen(part);
    expect(await redParts()).toEqual([]);
    await expectNothingEmpty();
    await click(page, 'Crash');
    expect(await redParts()).not.toEqual([]);
  },
);

it('a single node offers no link to cut', async () => {
  await visit(page, `${PAGE_URL}#simulate&nodes=1&us=0`);

  expect(await textOf('.controls')).not.toMatch(/link/);
  await expectNothingEmpty();
});
