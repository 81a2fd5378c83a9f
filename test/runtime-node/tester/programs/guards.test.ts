import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { standard } from '../../../support/tiers.js';
import { ROOT, runWith, useFolder, valuesOf } from './support.js';

const folder = useFolder();
const server = createServer((socket) => {
  connections += 1;
  socket.destroy();
});
let connections = 0;
let port = 0;

beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  ({ port } = server.address() as AddressInfo);
});
afterAll(() => void server.close());

/** Connects once. The server has then seen every earlier connection too. */
async function earlierConnections(): Promise<number> {
  await once(connect(port, '127.0.0.1').resume(), 'close');
  const earlier = connections - 1;
  connections = 0;
  return earlier;
}

/** The test leaves a way to the real modules on a shared object. */
const REAL = `const real = Math.max.realModule;`;
beforeAll(() => void Object.assign(Math.max, { realModule: process.getBuiltinModule }));
afterAll(() => void Reflect.deleteProperty(Math.max, 'realModule'));

describe('a program that gets hold of a real module', () => {
  const file = join(folder.path, 'written');

  it.each([
    ['net.Socket.connect', `real('net').connect(PORT, '127.0.0.1')`],
    ['net.Server.listen', `real('net').createServer().listen(0, '127.0.0.1').unref()`],
    ['dgram.createSocket', `real('dgram').createSocket('udp4').bind(0, '127.0.0.1').unref()`],
    ['dns.lookup', `real('dns').lookup('127.0.0.1', () => {})`],
    ['dns.promises.lookup', `real('dns/promises').lookup('127.0.0.1')`],
    ['fs.writeFileSync', `real('fs').writeFileSync(FILE, 'x')`],
    ['fs.openSync', `real('fs').openSync(FILE, 'w')`],
    ['fs.promises.writeFile', `real('fs/promises').writeFile(FILE, 'x')`],
    ['child_process.spawnSync', `real('child_process').spawnSync('touch', [FILE])`],
    ['worker_threads.Worker', `new (real('worker_threads').Worker)('', { eval: true })`],
  ])('fails the run with %s, although it catches the error', async (name, call) => {
    const text = `${REAL} try { ${call.replace('PORT', String(port)).replace('FILE', JSON.stringify(file))} } catch {}`;

    const { failure } = await runWith({ a: await folder.program(text) });

    expect(failure?.property).toBe('every call is simulated');
    expect(failure?.detail).toContain(`a: the real ${name} is not simulated`);
    expect(existsSync(file)).toBe(false);
    expect(await earlierConnections()).toBe(0);
  });

  it('gets the simulated fetch, timers and clock from the real global object', async () => {
    const a = await folder.program(`
      const real = Function('return globalThis')();
      await new Promise((resolve) => real.setTimeout(resolve, 5000));
      note({ value: real.Date.now() === Date.now() && real.performance.now() });
      note({ value: await real.fetch('http://127.0.0.1:${port}/').catch((error) => error.cause.code) });`);

    expect(await valuesOf({ a })).toEqual([expect.closeTo(5000, -1), 'ECONNREFUSED']);
    expect(await earlierConnections()).toBe(0);
  });

  it('is reported when it begins other real work', async () => {
    const a = await folder.program(`${REAL} real('fs').stat(${JSON.stringify(folder.path)}, () => {});`);

    await expect(runWith({ a })).rejects.toThrow(/began real work.*FSReq/);
  });
});

describe('a call that is not simulated', () => {
  it('fails the run with its name, its place and a remedy', async () => {
    const a = await folder.program(`import { writeHeapSnapshot } from 'node:v8';
      interface Removed { line: 2 }
      try { writeHeapSnapshot(); } catch {}`);

    const { failure } = await runWith({ a });

    expect(failure?.detail).toMatch(
      /^a: v8.writeHeapSnapshot is not simulated. It would look into .*\n +at .*program-\d+\.ts:3:13/,
    );
  });

  it.each([
    ['Atomics.wait without a timeout', 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)'],
  ])('can be %s', async (name, text) => {
    const { failure } = await runWith({ a: await folder.program(text) });

    expect(failure?.detail).toContain(`a: ${name} is not simulated`);
  });

  it('leaves the real functions as they were', async () => {
    const snapshot = (): unknown[] => [
      setTimeout,
      Math.random,
      Date.now,
      process.nextTick,
      fetch,
      ...process.listeners('unhandledRejection'),
    ];
    const before = snapshot();

    await runWith({ a: await folder.program(`Promise.reject(new Error('lost'));`) });

    expect(snapshot()).toEqual(before);
  });
});

describe('an endless loop', () => {
  it.each([
    'while (Date.now() > 0) {}',
    'for (;;) { try { for (let i = 0; i >= 0; ) i = 1; } catch {} }',
    'for (let i = process.pid / 2; i > 0; ) i += 1;',
    'do { await null; } while (true);',
    'async function again() { await null; again(); } again();',
    'function again() { Promise.resolve().then(again); } again();',
    'function again() { process.nextTick(again); } again();',
    'function again() { queueMicrotask(again); } again();',
  ])('is stopped: %s', async (text) => {
    const { failure } = await runWith({ a: await folder.program(text, { maxSteps: 10_000 }) });

    expect(failure?.property).toBe('no program hangs');
    expect(failure?.detail).toContain('an endless loop');
  });

  standard.it('in a regular expression ends the real process, after the results so far', () => {
    const stuck = folder.write(
      `await sleep(1); if (process.env.RUN === '3') /(a+)+$/.test('a'.repeat(60) + 'b'); note({});`,
    );
    const [file, saved] = [join(folder.path, 'stuck.mjs'), join(folder.path, 'stuck.json')];
    const built = (path: string): string => join(ROOT, 'dist/runtime-node', path);
    writeFileSync(
      file,
      `import { defineProcesses, program } from ${JSON.stringify(built('processes/index.js'))};
      import { watchTurns } from ${JSON.stringify(built('tester/programs/run/watchdog.js'))};
      watchTurns('', 1_000);
      let runs = 0;
      const processes = { stuck: await program(${JSON.stringify(stuck)}, { faults: [] }) };
      export const system = defineProcesses({ name: 'stuck', processes, watch: () => ({ note() {} }), env: () => ({ RUN: String(runs++) }) });`,
    );
    const flags = ['--system', file, '--from', '5', '--seeds', '9', '--jobs', '1', '--report', saved];

    const { status, stdout, stderr } = spawnSync(process.execPath, [built('cli/main.js'), 'sim', ...flags], {
      encoding: 'utf8',
      timeout: 60_000,
    });

    expect(stderr).toContain(`one turn of stuck (${stuck}) in seed 7 took more than 1 real seconds`);
    expect(stdout).toMatch(/^unknown: 3 seeds, 0 failed, 1 unknown\n.*unknown, every turn ends.*--seed 7 /s);
    expect([status, JSON.parse(readFileSync(saved, 'utf8'))]).toMatchObject([
      3,
      { done: [{ from: 5, count: 3 }] },
    ]);
  });

  it('is not seen in strings, or in work that is spread over time', async () => {
    const a = await folder.program(
      `for (let turn = 0; turn < 5; turn += 1) { for (let i = 0; i < 9000; i += 1); await sleep(1); }
      const end = Date.now() + 50;
      while (Date.now() < end) await new Promise(setImmediate);
      note({ value: \`a\nwhile (x) for (;;) p.then(\` });`,
      { maxSteps: 10_000 },
    );

    expect(await valuesOf({ a })).toEqual(['a\nwhile (x) for (;;) p.then(']);
  });
});
