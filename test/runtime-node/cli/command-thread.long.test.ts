import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { freePorts } from '../../support/free-ports.js';
import { temporaryFolder } from '../adapter/support/temporary-folder.js';

const MAIN = fileURLToPath(new URL('../../../dist/runtime-node/cli/main.js', import.meta.url));
const TELL_SIZE = 'fs.writeSync(2, `young generation ${threads.resourceLimits.maxYoungGenerationSizeMb}\\n`)';

/** Starts a node as on Node 24, and waits until it has printed `awaited`. Its worker thread first runs `inWorker`. */
async function serve(inWorker: string, awaited: string, ...args: readonly string[]) {
  const folder = await temporaryFolder();
  const preload = join(folder, 'preload.cjs');
  writeFileSync(
    preload,
    `Object.defineProperty(process.versions, 'v8', { value: '13.6' });
    const fs = require('fs'), threads = require('worker_threads'); if (threads.workerData?.handlesSignals) { ${inWorker} }`,
  );
  const [client, peer] = await freePorts(2);
  const addresses = ['--client', `127.0.0.1:${client}`, '--peers', `1=127.0.0.1:${peer}`];
  const child = spawn(process.execPath, [
    '--require',
    preload,
    MAIN,
    'serve',
    '--id',
    '1',
    '--data',
    join(folder, 'data'),
    ...addresses,
    ...args,
  ]);
  const ended = once(child, 'close');
  onTestFinished(async () => void (child.kill('SIGKILL'), await ended));
  let log = '';
  await new Promise((resolve) => {
    child.on('close', resolve);
    child.stderr.on('data', (text: Buffer) => (log += text.toString()).includes(awaited) && resolve(log));
  });
  return { child, ended, log };
}

it.each(['SIGINT', 'SIGTERM', 'SIGHUP'] as const)(
  'a node has a limited young generation, and %s stops it cleanly',
  async (signal) => {
    const whenReady = `setInterval(() => threads.workerData.handlesSignals[0] && ${TELL_SIZE}, 20)`;
    const { child, ended, log } = await serve(whenReady, 'young generation');

    child.kill(signal);

    expect(log).toContain('young generation 48');
    expect(await ended).toEqual([0, null]);
  },
);

it('a node with little memory stays in the main thread', async () => {
  const { log } = await serve(TELL_SIZE, '"leads"', '--memory', '512');

  expect(log).toContain('"leads"');
  expect(log).not.toContain('young generation');
});

it('a signal ends a node that is still starting', async () => {
  const { child, ended } = await serve("console.error('starting'); for (;;);", 'starting');

  child.kill('SIGTERM');

  expect(await ended).toEqual([null, 'SIGTERM']);
});

it.each([
  ["console.error('first'); console.error('last words'); process.exit(70)", 70],
  ["throw new Error('last words')", 1],
])('the process ends as its thread does: %s', async (end, code) => {
  const { ended, log } = await serve(`setImmediate(() => { ${end} })`, 'last words');

  expect(log).toContain('last words');
  expect(await ended).toEqual([code, null]);
});
