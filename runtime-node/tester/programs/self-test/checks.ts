/**
 * The program of the self-test, which checks that the simulation works on this Node. It runs on the hosts `server` and `client`.
 * The client logs the name of each check before it begins, and throws if one fails. The checks cover behaviour that would go
 * wrong silently, and so would give a false verdict.
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import net, { type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

/** More than the buffers of a connection hold. */
const FLOOD_BYTES = 8 << 20;
const SLOW_PORT = 7;
const SILENT_PORT = 9;
const READS_AFTER_MS = 5_000;

function serve(): void {
  const echo: http.RequestListener = (request, response) =>
    void text(request).then((body) => response.end(`${request.method} ${request.url} ${body}`));
  http.createServer(echo).listen(80);
  https.createServer(echo).listen(443);
  net.createServer((socket) => socket.resume().on('error', () => undefined)).listen(SILENT_PORT);
  net
    .createServer({ allowHalfOpen: true }, (socket) => {
      socket.on('end', () => socket.end(String(socket.bytesRead)));
      setTimeout(() => socket.resume(), READS_AFTER_MS);
    })
    .listen(SLOW_PORT);
}

async function post(client: typeof http | typeof https): Promise<[answer: string, isReused: boolean]> {
  const request = client.request({ host: 'server', method: 'POST', path: '/a' }).end('body');
  const [response] = (await once(request, 'response')) as [http.IncomingMessage];
  const age = Date.now() - Date.parse(response.headers.date ?? '');
  assert.ok(Math.abs(age) < 60_000, `the header Date is ${age} ms old`);
  return [await text(response), request.reusedSocket];
}

async function connect(port: number): Promise<Socket> {
  const socket = net.connect(port, 'server');
  await once(socket, 'connect');
  return socket;
}

async function assertLasts(ms: number, wait: () => Promise<unknown>): Promise<void> {
  const [wall, monotonic] = [Date.now(), performance.now()];
  await wait();
  for (const passed of [Date.now() - wall, performance.now() - monotonic])
    assert.ok(Math.abs(passed - ms) < 100, `a wait of ${ms} ms took ${passed} ms`);
}

const CHECKS: Readonly<Record<string, () => Promise<void>>> = {
  async timers() {
    const order: string[] = [];
    setImmediate(() => order.push('immediate'));
    process.nextTick(() => order.push('tick'));
    clearTimeout(setTimeout(() => order.push('cleared'), 1));
    await assertLasts(1_000, () => sleep(1_000));
    assert.deepEqual(order, ['tick', 'immediate']);
    const socket = await connect(SILENT_PORT);
    await assertLasts(2_000, () => once(socket.setTimeout(2_000), 'timeout'));
    await assertLasts(500, () => once(AbortSignal.timeout(500), 'abort'));
    socket.destroy();
  },
  async HTTP() {
    assert.deepEqual(await post(http), ['POST /a body', false]);
    await sleep(10);
    assert.deepEqual(await post(http), ['POST /a body', true]);
    await assert.rejects(connect(81), { code: 'ECONNREFUSED' });
  },
  async 'back-pressure'() {
    const socket = await connect(SLOW_PORT);
    const drained = once(socket, 'drain');
    socket.write(Buffer.alloc(FLOOD_BYTES));
    await sleep(READS_AFTER_MS / 2);
    assert.equal(socket.writableLength, FLOOD_BYTES, 'a write is done, although the peer has read nothing');
    await drained;
    assert.equal(await text(socket.end()), String(FLOOD_BYTES));
  },
  async TLS() {
    assert.deepEqual(await post(https), ['POST /a body', false]);
  },
  async fetch() {
    for (const scheme of ['http', 'https']) {
      const response = await fetch(`${scheme}://server/b`, { method: 'PUT', body: 'body' });
      assert.equal(await response.text(), 'PUT /b body');
    }
    const signal = AbortSignal.timeout(1_000);
    await assert.rejects(fetch(`http://server:${SLOW_PORT + 1_000}`, { signal }), TypeError);
  },
  async files() {
    await fs.promises.mkdir('/tmp/a/b', { recursive: true });
    await fs.promises.writeFile('/tmp/a/new', 'one');
    await promisify(fs.appendFile)('/tmp/a/new', ' two');
    fs.appendFileSync('/tmp/a/new', ' three');
    const handle = await fs.promises.open('/tmp/a/new', 'r+');
    await handle.write('ONE', 0);
    await handle.sync();
    await handle.close();
    fs.renameSync('/tmp/a/new', '/tmp/a/b/c');
    const path = '/tmp/a/b/c';
    const readings = [
      fs.readFileSync(path, 'utf8'),
      await promisify(fs.readFile)(path, 'utf8'),
      await fs.promises.readFile(path, 'utf8'),
      await text(fs.createReadStream(path)),
    ];
    assert.deepEqual(new Set(readings), new Set(['ONE two three']));
    const { size, mtimeMs } = fs.statSync(path);
    assert.deepEqual([size, Math.abs(Date.now() - mtimeMs) < 60_000], [13, true]);
    assert.deepEqual(await fs.promises.readdir('/tmp/a', { recursive: true }), ['b', 'b/c']);
    await fs.promises.rm('/tmp/a', { recursive: true });
    await assert.rejects(fs.promises.readFile(path), { code: 'ENOENT' });
  },
};

if (process.env['HOSTNAME'] === 'server') serve();
else {
  for (const [name, check] of Object.entries(CHECKS)) {
    console.log(name);
    await check();
  }
  process.exit(0);
}
