/** A user's cluster whose data outgrows a small heap warns and refuses. No process ends. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFailed, onTestFinished } from 'vitest';

import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { createRealCluster } from './real-cluster.js';

const PACKAGE = JSON.stringify(new URL('../../dist/runtime-node/wavetank.js', import.meta.url).href);
const MOST_REQUESTS = 2_000;

/** The last node has the small heap. */
async function start(nodes: number, system: string, flags: readonly string[] = []) {
  const file = join(await temporaryFolder(), 'system.mjs');
  writeFileSync(file, `import * as wavetank from ${PACKAGE}; export const system = ${system};`);
  const nodeFlags = { [nodes]: ['--max-old-space-size=128', '--expose-gc'] };
  const cluster = await createRealCluster(nodes, nodes, ['--system', file, ...flags], { nodeFlags });
  onTestFinished(() => cluster.destroy());
  onTestFailed(() => void process.stderr.write(cluster.logs() + cluster.describeProcesses()));
  async function call(node: number, path: string, body?: unknown) {
    const post = {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    };
    const response = await fetch(`${cluster.endpoints[node - 1]}${path}`, body === undefined ? {} : post);
    return { status: response.status, text: await response.text() };
  }
  for (let node = 1; node <= nodes; node += 1) cluster.start(node);
  for (let node = 1; node <= nodes; node += 1)
    await expect.poll(() => call(node, '/readyz')).toMatchObject({ status: 200 });
  return { cluster, call };
}

type Call = Awaited<ReturnType<typeof start>>['call'];

/** Repeats a request until its answer is the last. It rests longer than a node does after a collection, on any computer. */
async function fill(call: Call, body: unknown, isLast: (answer: Awaited<ReturnType<Call>>) => boolean) {
  for (let count = 1; ; count += 1) {
    const began = performance.now();
    const answer = await call(1, '/v1/ask', body);
    if (isLast(answer) || count === MOST_REQUESTS) return { ...answer, count };
    await sleep(100 + 5 * (performance.now() - began));
  }
}

const NOTES = `wavetank.defineReplicated({ name: 'notes', initial: { notes: new Map() },
  apply: ({ notes }, size) => void (size === 0 ? notes.clear() : notes.set(notes.size, 'x'.repeat(size))) })`;

/** Keeps the MiB that a request names, and answers with the live MiB before that. */
const HOARD = `wavetank.defineSystem({ name: 'hoard', nodes: [1], settings: () => ({}), paceMs: () => 100, properties: () => [],
  machine: () => ({ start: () => ({ state: [], effects: [] }), step: (state, { events }) => ({
    effects: events.map(({ token, request: { measures } }) =>
      ({ type: 'Reply', token, answer: measures ? (gc(), process.memoryUsage().heapUsed / 2 ** 20) : 0 })),
    state: [...state, ...events.map(({ request: { adds } }) => new Array(adds << 17).fill(0.5))] }) }) })`;

it('a replicated state of half the heap is only warned of', async () => {
  const { cluster, call } = await start(1, NOTES);

  for (let i = 0; i < 64; i += 1)
    expect(await call(1, '/v1/ask', { command: 1 << 20 })).toMatchObject({ status: 200 });

  await expect.poll(() => cluster.logs()).toContain('state-large-for-heap');
});

it('a replicated state stops growing where the smallest heap reaches maxHeapPercent', async () => {
  const { cluster, call } = await start(3, NOTES, ['--set', 'maxHeapPercent=40']);

  const answer = await fill(call, { command: 1 << 20 }, ({ status }) => status === 422);

  expect(answer.text).toContain('the heap of a node has room for');
  await expect.poll(() => cluster.logs()).toContain('state-nearly-full');
  await expect.poll(() => call(3, '/v1/ask', { command: 0 })).toMatchObject({ status: 200 });
  await expect.poll(() => call(3, '/v1/ask', { command: 1 << 20 })).toMatchObject({ status: 200 });
});

async function hoardAt82Percent(flags: readonly string[]) {
  const node = await start(1, HOARD, flags);
  const { text } = await node.call(1, '/v1/ask', { adds: 0, measures: true });
  await node.call(1, '/v1/ask', { adds: Math.round(0.82 * 128 - Number(text)) });
  await node.call(1, '/v1/ask', { adds: 0, measures: true });
  return node;
}

it('an own machine with most of its heap in use is warned, and refuses only before an overflow', async () => {
  const { cluster, call } = await hoardAt82Percent([]);
  await expect.poll(() => cluster.logs()).toContain('heap-filling');
  expect(await call(1, '/readyz')).toMatchObject({ status: 200 });

  const answer = await fill(call, { adds: 1 }, ({ status }) => status !== 200);

  expect(answer).toMatchObject({ status: 429, text: expect.stringContaining('is full (maxHeapPercent)') });
  expect(answer.count).toBeGreaterThan(10);
});

it('an own machine beyond a given maxHeapPercent refuses requests, and is not ready', async () => {
  const { cluster, call } = await hoardAt82Percent(['--set', 'maxHeapPercent=70']);

  await expect.poll(() => cluster.logs()).toContain('heap-full');

  expect(await call(1, '/v1/ask', { adds: 0 })).toMatchObject({ status: 429 });
  expect(await call(1, '/readyz')).toEqual({ status: 503, text: expect.stringContaining('heap') });
});
