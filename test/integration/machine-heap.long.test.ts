/** A user's cluster whose data outgrows a small heap warns and refuses. No process ends. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFailed, onTestFinished } from 'vitest';

import { temporaryFolder } from '../runtime-node/support/temporary-folder.js';
import { createRealCluster } from './real-cluster.js';

const PACKAGE = JSON.stringify(new URL('../../dist/runtime-node/wavetank.js', import.meta.url).href);
const MOST_REQUESTS = 2_000;

/** The last node has the small heap. */
async function start(nodes: number, system: string) {
  const file = join(await temporaryFolder(), 'system.mjs');
  writeFileSync(file, `import * as wavetank from ${PACKAGE}; export const system = ${system};`);
  const nodeFlags = { [nodes]: ['--max-old-space-size=128'] };
  const cluster = await createRealCluster(nodes, nodes, ['--system', file], { nodeFlags });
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

it('a replicated state stops growing where the smallest heap needs it', async () => {
  const { cluster, call } = await start(
    3,
    `wavetank.defineReplicated({ name: 'notes', initial: { notes: new Map() },
      apply: ({ notes }, size) => void (size === 0 ? notes.clear() : notes.set(notes.size, 'x'.repeat(size))) })`,
  );

  let answer = { status: 200, text: '' };
  for (let i = 0; i < MOST_REQUESTS && answer.status !== 422; i += 1)
    answer = await call(1, '/v1/ask', { command: 1 << 20 });

  expect(answer.text).toContain(`the heap of a node has room for ${32 << 20}`);
  await expect.poll(() => cluster.logs()).toContain('state-nearly-full');
  await expect.poll(() => call(3, '/v1/ask', { command: 0 })).toMatchObject({ status: 200 });
  await expect.poll(() => call(3, '/v1/ask', { command: 1 << 20 })).toMatchObject({ status: 200 });
});

it('an own machine with a full heap refuses requests, and is not ready', async () => {
  const { cluster, call } = await start(
    1,
    `wavetank.defineSystem({ name: 'hoard', nodes: [1], settings: () => ({}), paceMs: () => 100, properties: () => [],
      machine: () => ({ start: () => ({ state: [], effects: [] }), step: (state, { events }) => ({
        state: [...state, ...events.map(({ request }) => new Array(request << 17).fill(0.5))],
        effects: events.map(({ token }) => ({ type: 'Reply', token, answer: 'kept' })) }) }) })`,
  );

  let answer = { status: 200, text: '' };
  for (let i = 0; i < MOST_REQUESTS && answer.status === 200; i += 1) {
    answer = await call(1, '/v1/ask', 1);
    // The node looks at its heap once a second. A slower computer only adds less between two looks.
    await sleep(150);
  }

  expect(answer).toEqual({ status: 429, text: expect.stringContaining('is full (maxHeapPercent)') });
  expect(await call(1, '/readyz')).toEqual({ status: 503, text: expect.stringContaining('heap') });
  await expect.poll(() => cluster.logs()).toContain('heap-full');
});
