/** The page in a headless browser, with a trace of 100,000 events. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import type { Page } from 'playwright-core';
import { stormScenario } from '../../../sim/index.js';
import { recordRun } from '../../sim/store/trace/record-run.js';
import { formatTrace } from '../../../sim/trace/record.js';
import { choose, launch, PAGE_URL, settled, visit } from '../../browser/driving.js';
import { median, type Section } from './table.js';

const EVENTS = 100_000;
const RUNS = 5;

export async function benchPage(): Promise<Section> {
  const folder = mkdtempSync(join(tmpdir(), 'wavetank-page-'));
  const file = join(folder, 'long.jsonl');
  writeFileSync(file, longTrace());
  const browser = await launch();
  try {
    const runs: Record<string, number>[] = [];
    for (let run = 0; run < RUNS; run += 1) runs.push(await measure(await browser.newPage(), file));
    return {
      title: 'The page with a trace of 100,000 events',
      columns: ['', 'median', 'worst'],
      rows: Object.keys(runs[0] ?? {}).map((name) => {
        const figures = runs.map((run) => run[name] ?? 0);
        return [name, median(figures).toFixed(0), Math.max(...figures).toFixed(0)];
      }),
      notes: [
        `Of ${RUNS} runs. The page has ${Math.round(gzipSync(readFileSync(new URL(PAGE_URL))).length / 1_000)} kB with gzip.`,
      ],
    };
  } finally {
    await browser.close();
    rmSync(folder, { recursive: true });
  }
}

function longTrace(): string {
  const storm = stormScenario(11);
  const scenario = {
    ...storm,
    workload: { ...storm.workload, operationsPerClient: 600 },
    calm: { ...storm.calm, atMs: 300_000 },
    budgets: { ...storm.budgets, maxEvents: EVENTS + 10_000 },
  };
  const { lines } = recordRun(scenario);
  if (lines.length < EVENTS) throw new Error(`the run has only ${lines.length} events: make it longer`);
  return formatTrace({ version: '', about: '', scenario, failure: null }, lines.slice(0, EVENTS));
}

async function measure(page: Page, file: string): Promise<Record<string, number>> {
  const figures: Record<string, number> = {};
  page.setDefaultTimeout(120_000);
  await visit(page, `${PAGE_URL}#us=0`);
  // A browser that has just started keeps both cores busy.
  await page.waitForTimeout(3_000);
  // The page takes the times itself: the driver looks too seldom.
  const watch = await page.evaluateHandle(() => {
    const seen = { gaps: [] as number[], chosenAt: 0, times: {} as Record<string, number> };
    let last = performance.now();
    const text = (selector: string): string => document.querySelector(selector)?.textContent ?? '';
    addEventListener('change', () => (seen.chosenAt ||= performance.now()), true);
    requestAnimationFrame(function frame(): void {
      const now = performance.now();
      if (seen.chosenAt > 0) seen.gaps.push(now - last);
      last = now;
      const isSettled = document.querySelector('main')?.ariaBusy === 'false';
      if (text('.place').includes('of 100000')) seen.times['ms until it is open'] ??= now - seen.chosenAt;
      if (isSettled && text('.place').includes('100000 of'))
        seen.times['ms until the last state is shown'] ??= now - seen.chosenAt;
      if (text('.note').includes('matches'))
        seen.times['ms until all states are verified'] ??= now - seen.chosenAt;
      requestAnimationFrame(frame);
    });
    return seen;
  });
  const phase = async (name: string, use: () => Promise<void>): Promise<void> => {
    await use();
    figures[`longest frame in ms: ${name}`] = await watch.evaluate(({ gaps }) => Math.max(...gaps.splice(0)));
  };
  await phase('opening', async () => {
    await choose(page, file);
    await page.keyboard.press('End');
    await page.locator('.note').waitFor();
  });
  await phase('jumping and stepping', async () => {
    const { x = 0, y = 0, width = 0 } = (await page.locator('footer input').boundingBox()) ?? {};
    for (let jump = 1; jump <= 30; jump += 1) {
      await page.mouse.click(x + (width * ((jump * 37) % 100)) / 100, y + 8);
      for (let step = 0; step < 3; step += 1) await page.keyboard.press('ArrowLeft', { delay: 30 });
      await settled(page);
    }
  });
  await phase('playing', async () => {
    await page.locator('footer select').selectOption('5');
    await page.locator('.primary').click();
    await page.waitForTimeout(5_000);
  });
  const times = await watch.evaluate((seen) => seen.times);
  await page.close();
  return { ...times, ...figures };
}
