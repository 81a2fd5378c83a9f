/** The subscriptions of a page in a real browser, against three real nodes. */

import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFailed, onTestFinished } from 'vitest';
import { createRealCluster, MAIN } from '../integration/real-cluster.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { untilLevel } from '../upgrades/level.js';
import { NEWEST_RELEASE, releaseProgram } from '../upgrades/release.js';
import { launch } from './driving.js';

const NODES = [1, 2, 3];
const LONG_TIMEOUT = { timeout: 120_000 };
/** The module takes `defineEntity` from the program that runs it. */
const FEED = `const { defineEntity } = await import(process.argv[1].replace(/runtime-node.(?!.*runtime-node).*/, 'core/index.js'));
export const feed = defineEntity({ name: 'feed', initial: {}, receive: (_state, event, { publish }) => publish(event) });`;
const PAGE = `<script type="module">
import { createBrowserClient } from '/client.js';
const client = createBrowserClient({ endpoints: location.hash.slice(1).split(','), timeoutMs: 120000 });
window.seen = [];
window.subscribe = async (id) => {
  seen[id] = [];
  try { for await (const { event } of client.entity('feed', String(id)).subscribe({ after: -1 })) seen[id].push(event); }
  catch (error) { seen[id].push(error.message); }
};
window.publish = (event) => Promise.all(seen.map((_, id) => client.entity('feed', String(id)).ask(event)));
</script>`;

async function start(program: string) {
  const server = createServer(({ url }, response) => {
    const isScript = url === '/client.js';
    response.writeHead(200, { 'content-type': isScript ? 'text/javascript' : 'text/html' });
    response.end(isScript ? readFileSync('dist/runtime-node/browser/index.js') : PAGE);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const file = join(await temporaryFolder(), 'feed.mjs');
  writeFileSync(file, FEED);
  const cluster = await createRealCluster(3, 3, [
    '--system',
    file,
    '--allow-origin',
    origin,
    '--set',
    'entityTimeLimitMs=2000',
  ]);
  onTestFinished(() => cluster.destroy());
  onTestFailed(() => void process.stderr.write(cluster.logs()));
  for (const node of NODES) {
    cluster.setProgram(node, program);
    cluster.start(node);
  }
  await untilLevel(cluster, NODES);
  const browser = await launch();
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  const methods = new Set<string>();
  page.on('request', (request) => request.url().includes('entity-events') && methods.add(request.method()));
  await page.goto(`${origin}/#${cluster.endpoints.join(',')}`);
  const published: number[] = [];
  /** The events that each subscription must get. */
  const expected: number[][] = [];
  return {
    cluster,
    methods,
    async subscribe(count: number): Promise<void> {
      for (let i = 0; i < count; i += 1) await page.evaluate(`void subscribe(${expected.push([]) - 1})`);
    },
    async publish(): Promise<void> {
      const event = published.push(0);
      for (const events of expected) events.push(event);
      await page.evaluate(`publish(${event})`);
    },
    arrived: () => expect.poll(() => page.evaluate('seen'), LONG_TIMEOUT).toEqual(expected),
  };
}

it('sixty subscriptions share a stream, and get each event once through crashes and a frozen node', async () => {
  const { cluster, methods, subscribe, publish, arrived } = await start(MAIN);

  for (const node of NODES) {
    await subscribe(20);
    await publish();
    await Promise.all([publish(), cluster.kill(node)]);
    await arrived();
    cluster.start(node);
    await untilLevel(cluster, NODES);
  }
  // By now the page has rotated back to this node.
  cluster.pause(1);
  await publish();

  await arrived();
  expect([...methods]).toEqual(['POST']);
});

it('subscriptions work with the nodes of the last release, and through their upgrade', async () => {
  const { cluster, methods, subscribe, publish, arrived } = await start(releaseProgram(NEWEST_RELEASE));
  await subscribe(3);
  await publish();
  await arrived();

  for (const node of NODES) {
    await cluster.stop(node);
    cluster.setProgram(node, MAIN);
    cluster.start(node);
    await untilLevel(cluster, NODES);
    await publish();
  }

  await arrived();
  expect([...methods]).toEqual(['POST']);
});
