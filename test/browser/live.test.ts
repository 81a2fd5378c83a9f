/** The live page of real nodes, in incidents. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from 'vitest';
import { createBrowserClient } from '../../runtime-node/browser/index.js';
import { createClient } from '../../runtime-node/index.js';
import type { LiveReport } from '../../sim/live/report.js';
import { createRealCluster, type RealCluster } from '../integration/real-cluster.js';
import { expectAccessible } from './accessible.js';
import { click, launch, panel, settled, visit } from './driving.js';
import { projectWithExamples } from './serving.js';

const MARKUP = '<img src=x onerror=alert(1)>';
const LONG_TIMEOUT = { timeout: 120_000 };

let browser: Browser;
let page: Page;
const errors: unknown[] = [];

beforeAll(async () => {
  browser = await launch();
  page = await browser.newPage({ viewport: { width: 1_280, height: 800 } });
  page.setDefaultTimeout(LONG_TIMEOUT.timeout);
  page.on('pageerror', (error) => errors.push(error));
});
afterEach(() => expect(errors.splice(0)).toEqual([]));
afterAll(() => browser?.close());

async function startCluster(nodes: number, flags: readonly string[], system?: string): Promise<RealCluster> {
  const file = system === undefined ? undefined : join(await projectWithExamples(), 'own.ts');
  if (file !== undefined) writeFileSync(file, system ?? '');
  const all = ['--page', '127.0.0.1:0', ...flags, ...(file === undefined ? [] : ['--system', file])];
  const cluster = await createRealCluster(nodes, nodes, all);
  onTestFinished(() => cluster.destroy());
  for (let node = 1; node <= nodes; node += 1) cluster.start(node);
  for (const endpoint of cluster.endpoints)
    await expect.poll(async () => (await fetch(`${endpoint}/readyz`)).ok, LONG_TIMEOUT).toBe(true);
  return cluster;
}

async function pageOf(cluster: RealCluster, node: number): Promise<string> {
  const line = new RegExp(`"node":${node},"page":"([^"]+)"`);
  await expect.poll(cluster.logs, LONG_TIMEOUT).toMatch(line);
  return line.exec(cluster.logs())?.[1] ?? '';
}

const textOf = (name: string) => () => panel(page, name).innerText();
const shows = (name: string) => expect.poll(textOf(name), LONG_TIMEOUT);
const circle = (name: RegExp) => page.getByRole('button', { name }).waitFor();
const post = (url: string, body: unknown) =>
  fetch(url, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });

it('a replicated service shows its reads, its dead nodes, its lost majority and its refusals, also to a later visitor', async () => {
  const cluster = await startCluster(
    3,
    [],
    `import * as fc from 'fast-check';
     import { defineReplicated } from 'wavetank';
     export const system = defineReplicated({ name: 'seats', initial: { free: 5 }, commands: fc.nat(),
       apply: (state, wanted: number) => (state.free -= wanted),
       reads: { free: ({ free }, label: string) => ({ [label]: free }) } });`,
  );
  const leader = (await cluster.status(1))?.groups[0]?.leader ?? 1;
  const [own, other] = [1, 2, 3].filter((node) => node !== leader) as [number, number];
  const url = await pageOf(cluster, own);
  const command = (wanted: number) => post(`${cluster.endpoints[own - 1]}/v1/ask`, { command: wanted });
  await visit(page, url);

  await shows('Status').toContain(`Node ${own} is ready.`);
  await expect.poll(() => command(0).then(textOf('Served requests')), LONG_TIMEOUT).toContain('command');
  await page.getByLabel('Input, as JSON').fill('free');
  await click(page, 'Read');
  await shows('Reads').toContain('must be JSON');
  await page.getByLabel('Input, as JSON').fill(JSON.stringify(MARKUP));
  await expect
    .poll(() => click(page, 'Read').then(textOf('Reads')), LONG_TIMEOUT)
    .toContain(`"${MARKUP}": 5`);
  await expectAccessible(page);

  await cluster.kill(other);
  await circle(new RegExp(`^Node ${other}, unreachable`));
  await cluster.kill(leader);
  await shows('Status').toContain(`node ${own} is not ready`);
  await circle(new RegExp(`^Node ${leader}, unreachable`));
  await expect
    .poll(() => command(1).then(textOf('Refused or failed requests')), LONG_TIMEOUT)
    .toContain('command\tunavailable');
  await expectAccessible(page);

  const hasIncident = async () =>
    ((await (await fetch(`${url}history.json`)).json()) as LiveReport[]).at(-1)?.notices[0]?.type;
  await expect.poll(hasIncident, LONG_TIMEOUT).toBe('not ready');
  await visit(page, url);
  await shows('Status').toContain('is not ready');
  expect((await page.locator('.marks title').allTextContents()).join()).toMatch(
    /cannot be reached|not ready|no leader/,
  );

  // From now on, only the page has the history.
  await page.route('**/history.json*', (route) => route.abort());
  onTestFinished(() => page.unrouteAll());
  for (let i = 0; i < 2; i += 1) {
    await click(page, 'First step');
    expect(await page.locator('.place').innerText()).toMatch(/^Report 1 of/);
    await page.getByRole('link', { name: 'Live' }).click();
    await page.getByRole('button', { name: 'Pause' }).waitFor();
    await settled(page);
    expect(await page.locator('.marks circle').count()).toBeGreaterThan(0);
  }
});

it('with one replica of each partition, those of a dead node have no leader, and no other node follows', async () => {
  const cluster = await startCluster(3, ['--partitions', '3', '--replication-factor', '1']);
  const url = await pageOf(cluster, 1);
  const report = async () => (await (await fetch(`${url}live.json`)).json()) as LiveReport;
  await expect
    .poll(
      async () =>
        (await report()).otherPartitions.map(({ leader, replicas }) => [typeof leader, replicas.length]),
      LONG_TIMEOUT,
    )
    .toEqual([
      ['number', 1],
      ['number', 1],
    ]);
  const { partition, replicas: [dead = 0] = [] } = (await report()).otherPartitions[0] ?? {};
  await visit(page, url);
  await using client = createClient({
    endpoints: cluster.endpoints.slice(0, 1),
    routed: false,
    timeoutMs: LONG_TIMEOUT.timeout,
  });

  await expect
    .poll(() => client.keys.get('k'.repeat(300)).then(textOf('Hot keys')), LONG_TIMEOUT)
    .toContain('kkk');
  await click(page, 'Pause');
  const hidden = await page
    .getByRole('group', { name: 'Hot keys' })
    .evaluate(({ scrollWidth, clientWidth }) => scrollWidth - clientWidth);
  expect(hidden).toBe(0);
  await click(page, 'Play');
  await shows('Nodes').toMatch(/\n1\t-\t1\t1\t/);
  await circle(/^Node 1, .* leads 1$/);

  await cluster.kill(dead);
  await shows('Status').toContain(`knows no leader of partition ${partition}`);
  await page.getByLabel('Group').selectOption(`${partition}`);
  await circle(new RegExp(`^Node ${dead}, unreachable leads 0`));
  await circle(/^Node 1, no replica/);

  await cluster.kill(5 - dead);
  await shows('Status').toContain('reaches no majority');
  await shows('Replicas and nodes').toContain('not known: the leader of partition 0');
});

it("the nodes of a user's machine have their roles, and a dead one is shown", async () => {
  const cluster = await startCluster(
    2,
    [],
    `import { createMachine, defineSystem } from 'wavetank';
     const machine = () => createMachine({ actors: { idle: { initial: {} } } });
     export const system = defineSystem({ name: 'pair', settings: () => ({}), paceMs: () => 100, properties: () => [],
       roles: { server: { count: 1, machine }, proxy: { count: 1, machine } }, leads: { server: () => true } });`,
  );
  await visit(page, await pageOf(cluster, 1));

  await circle(/^Node 1, leader server/);
  await circle(/^Node 2, up proxy/);
  await cluster.kill(2);
  await shows('Status').toContain('node 1 cannot reach node 2');
  await expectAccessible(page);
});

it('a signal to a run that was terminated elsewhere has no effect, and the page says so', async () => {
  const cluster = await startCluster(
    1,
    ['--partitions', '1'],
    `import { defineWorkflow } from 'wavetank';
     export const order = defineWorkflow({ name: 'order', *run(flow) { yield* flow.receive(3600000); } });`,
  );
  const run = createBrowserClient({ endpoints: cluster.endpoints, timeoutMs: LONG_TIMEOUT.timeout }).workflow(
    'order',
    'a',
  );
  await run.start(null);
  await visit(page, await pageOf(cluster, 1));
  await panel(page, 'Workflows').getByLabel('Id or prefix').fill('a');
  await click(page, 'Show');
  await page.getByLabel('Signal').fill('1');

  await run.terminate();
  await click(page, 'Send');

  await shows('Workflows').toContain('the run was already cancelled, so the signal had no effect');
});
