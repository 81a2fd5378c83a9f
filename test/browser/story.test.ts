import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { expectAccessible } from './accessible.js';
import { click, launch, leaders, PAGE_URL, panel, playUntil, settled, visit } from './driving.js';
import { COMMAND, projectWithExamples, servedIn } from './serving.js';

const SCREEN = { width: 1_280, height: 800 };
const SIMULATED = `${PAGE_URL}#simulate&nodes=3&us=3000000`;

let browser: Browser;
let page: Page;
const errors: unknown[] = [];

beforeAll(async () => {
  browser = await launch();
  page = await browser.newPage({ viewport: SCREEN });
  page.setDefaultTimeout(120_000);
  page.on('pageerror', (error) => errors.push(error));
});
afterEach(() => expect(errors.splice(0)).toEqual([]));
afterAll(() => browser?.close());

const textOf = (part: string) => page.locator(part).first().innerText();
const button = (name: string) => page.getByRole('button', { name, exact: true });
const faults = () => page.getByLabel('Faults').locator('span').allInnerTexts();

async function press(...keys: string[]): Promise<void> {
  for (const key of keys) await page.keyboard.press(key);
  await settled(page);
}

async function reloadAt(part: RegExp): Promise<void> {
  await page.waitForURL(part);
  await visit(page, page.url());
}

/** Opens the first failure of a system, from seed 4 on. */
async function openFailure(source: string): Promise<void> {
  const cwd = await projectWithExamples();
  writeFileSync(join(cwd, 'own.ts'), source);
  spawnSync(process.execPath, [COMMAND, 'sim', '--system', 'own.ts', '--seed', '4'], { cwd });
  await visit(page, (await servedIn(cwd, 'view', 'wavetank-failure-files/4.jsonl')).url);
}

describe('a story', () => {
  it('selects one of two equal commands of a step, and the address holds it', async () => {
    await openFailure(`import * as fc from 'fast-check';
      import { defineReplicated } from 'wavetank';
      export const system = defineReplicated({
        name: 'seats',
        initial: { free: 5 },
        apply(state, wanted: number) {
          if (state.free > 0) state.free -= wanted;
          return state.free;
        },
        commands: fc.integer({ min: 2, max: 4 }),
        always: { 'nothing is oversold': ({ free }) => free >= 0 },
      });`);
    const steps = await page.locator('.story button > :first-child').allInnerTexts();
    const first = steps.findIndex((step, i) => step === steps[i + 1]);
    expect(first).toBeGreaterThanOrEqual(0);
    const rows = page.locator('.story button');
    const expectRow = async (place: number) => {
      const text = await rows.nth(place).innerText();
      expect(await page.locator('.story [aria-current]').allInnerTexts()).toEqual([text]);
      expect(await textOf('.fields')).toBe(`free ${/→ (-?\d+)/.exec(text)?.[1]}`);
    };

    await rows.nth(first).click();
    await settled(page);

    await expectRow(first);
    await reloadAt(new RegExp(`row=${first + 1}&`));
    await expectRow(first);
    await page.locator('.source .code').click();
    await press('ArrowRight');
    await expectRow(first + 1);
  });

  it('has a row for the step that throws, with the call of the helper', async () => {
    await openFailure(`import { createMachine, defineSystem } from 'wavetank';
      function checked(count: number): number {
        if (count > 2) throw new Error('too many');
        return count;
      }
      export const system = defineSystem({
        name: 'helper', nodes: [1], settings: () => ({}), paceMs: () => 100,
        machine: () => createMachine({ actors: { one: {
          initial: { count: 0 },
          request(own: { count: number }, _request: string, token: number, { reply }) {
            own.count = checked(own.count + 1);
            reply(token, own.count);
          },
        } } }),
        clients: { ask: () => 'add' },
        properties: () => [],
      });`);
    await press('ArrowLeft');
    expect(await textOf('.story [aria-current]')).not.toContain('this step fails');

    await page.locator('.story button', { hasText: 'this step fails' }).click();
    await settled(page);

    expect(await textOf('.story [aria-current]')).toContain('this step fails');
    const ran = (await page.locator('.source .ran').allInnerTexts()).join();
    expect(ran).toContain('checked(own.count + 1)');
    expect(ran).not.toContain('reply(token');
    await expectAccessible(page);
  });

  it('has its probability in view, and opens at its top on a phone', async () => {
    await page.setViewportSize({ width: 390, height: 700 });
    onTestFinished(() => page.setViewportSize(SCREEN));
    await visit(page, SIMULATED);
    await page.getByText('Gallery', { exact: true }).click();
    await page.getByRole('link', { name: 'redlock/wall-clock-expiry' }).click();
    await page.locator('.failure').waitFor();
    await settled(page);
    expect(await page.evaluate(() => scrollY)).toBe(0);

    await page.setViewportSize(SCREEN);
    await click(page, /^Estimate/);

    const [plot, pane] = [
      await page.locator('.curve').boundingBox(),
      await page.locator('.beside').boundingBox(),
    ];
    expect((plot?.y ?? NaN) + (plot?.height ?? NaN)).toBeLessThan((pane?.y ?? NaN) + (pane?.height ?? NaN));
  });
});

describe('a simulated cluster', () => {
  it('says what "Heal and check" has found, and goes on from there', async () => {
    await visit(page, SIMULATED);
    expect(await textOf('.controls')).toContain('a simulated client sends requests, for keys such as key-0');
    await page.getByLabel('Speed').selectOption('5');
    const old = Number(await leaders(page).textContent());
    await page.getByLabel('Value').fill('red');
    await click(page, old, 'Isolate', 'Write');
    await playUntil(page, leaders(page).filter({ hasNotText: String(old) }));
    await page.getByLabel('Value').fill('grün');
    await click(
      page,
      Number(
        await leaders(page)
          .filter({ hasNotText: String(old) })
          .textContent(),
      ),
      'Write',
    );

    await click(page, 'Heal and check');

    expect(await textOf('.verdict')).toMatch(
      /Checked: .*linearizability[^]*red.*did not take effect[^]*grün.*took effect/,
    );
    expect(await textOf('main')).not.toContain('never arrives');
    await click(page, 'Read');
    expect(await textOf('.verdict')).toContain('got "grün"');
    await expectAccessible(page);
    await click(page, 'Go on from the healing', 'Crash');
    expect(await faults()).toEqual([expect.stringContaining('is down')]);
  });

  it('takes a double click as one, shows no earlier moment meanwhile, and plays on Space', async () => {
    await visit(page, `${PAGE_URL}#simulate&us=60000000`);
    const places = await page.evaluateHandle(() => {
      const place = document.querySelector('.place') as Element;
      const seen: string[] = [];
      const options = { subtree: true, characterData: true, childList: true };
      new MutationObserver(() => seen.push(place.textContent)).observe(place, options);
      return seen;
    });

    await button('Crash').click();
    await settled(page);
    await button('Restart').dispatchEvent('click', { detail: 2 });
    await settled(page);

    expect(await faults()).toEqual(['node 1 is down']);
    expect(await places.jsonValue()).toEqual([await textOf('.place')]);
    await press('Space');
    await click(page, 'Pause');
    expect(await faults()).toEqual(['node 1 is down']);
  });

  it('keeps an isolation when its link is clicked, and says which message is lost', async () => {
    await visit(page, SIMULATED);

    await click(page, 'Isolate', 'Cut link to 2');

    expect(await faults()).toEqual(['node 1 is isolated']);
    expect(await textOf('.notice')).toContain('cut already: node 1 is isolated');
    await visit(page, `${PAGE_URL}#lesson=figure-8`);
    await click(page, /^Lose AppendAccepted/);
    await page.getByText(/^In branch B, AppendAccepted from \d to \d is lost/).waitFor();
  });

  it('keeps all branches in its address', async () => {
    await visit(page, SIMULATED);
    await click(page, 'Crash', 'Branch here', 2, 'Isolate');

    await reloadAt(/Isolate.*branches/);

    expect(await faults()).toEqual(['node 1 is down', 'node 2 is isolated']);
    await panel(page, 'Branch A at the same time').waitFor();
    await page.getByLabel('Branch', { exact: true }).selectOption('A');
    await settled(page);
    expect(await faults()).toEqual(['node 1 is down']);
  });
});

it('an error goes with a click or the next step, and the address follows again', async () => {
  await visit(page, SIMULATED);
  const fail = async (id: string) => {
    await page.evaluate((hash) => void (location.hash = hash), `lesson=${id}`);
    await page.getByRole('alert').getByText(id).waitFor();
  };

  await fail('none');
  await click(page, 'Close');
  expect(await page.getByRole('alert').count()).toBe(0);
  await fail('other');
  await press('Home');

  expect(await page.getByRole('alert').count()).toBe(0);
  await page.waitForURL(/#simulate.*event=0/);
});

it('Escape closes a menu, and the theme outlasts a reload', async () => {
  await visit(page, SIMULATED);
  await page.getByText('Lessons', { exact: true }).click();
  expect(await page.locator('header details[open]').count()).toBe(1);

  await press('Escape');

  expect(await page.locator('header details[open]').count()).toBe(0);
  await click(page, 'Theme');
  await visit(page, SIMULATED);
  expect(await page.evaluate(() => document.documentElement.style.colorScheme)).toBe('dark');
});

it('a lesson says when it is too late for its goal, and the start takes that back', async () => {
  await visit(page, `${PAGE_URL}#lesson=two-phase-commit&us=3000000`);
  expect(await panel(page, 'Lesson').innerText()).toContain('Too late.');

  await click(page, 'Back to the start');

  expect(await panel(page, 'Lesson').innerText()).not.toContain('Too late.');
});
