import { writeFileSync } from 'node:fs';
import { request as plainRequest, type RequestOptions } from 'node:http';
import { request as tlsRequest } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';

import { defineEntity } from '../../../../core/index.js';
import { defaultPageAddress } from '../../../../runtime-node/cli/cluster/page-flag.js';
import { createClient, type Server, type ServerOptions } from '../../../../runtime-node/index.js';
import { mayShowData } from '../../../../runtime-node/service/live/live-server.js';
import { readPage } from '../../../../runtime-node/service/http/page-file.js';
import { createTraffic } from '../../../../runtime-node/service/live/traffic.js';
import type { LiveReport } from '../../../../sim/live/report.js';
import { SOUND_CERT, SOUND_KEY } from '../../store/api/certificates.js';
import { ANY_PORT, loneServer } from '../../adapter/support/lone-server.js';
import { recordingLog } from '../../adapter/support/recording-log.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

const idle = defineEntity({ name: 'idle', initial: {}, receive: () => undefined });
const failing = defineEntity<object, string>({
  name: 'failing',
  initial: {},
  receive(_state, message) {
    throw new Error(message);
  },
});

async function start(options: Partial<ServerOptions> = {}): Promise<Server> {
  const folder = await temporaryFolder();
  const file = join(folder, 'page.html');
  writeFileSync(file, '<meta name="wavetank-source" content="">');
  return loneServer(folder, { page: { address: ANY_PORT, file }, ...options });
}

function ask(
  url: string,
  options: RequestOptions = {},
): Promise<{ status: number | undefined; body: string }> {
  return new Promise((resolve, reject) => {
    (url.startsWith('https') ? tlsRequest : plainRequest)(url, { ...options, ca: SOUND_CERT }, (response) =>
      resolve(text(response).then((body) => ({ status: response.statusCode, body }))),
    )
      .on('error', reject)
      .end();
  });
}

it('a node serves the page, and reports its cluster and the requests of its clients', async () => {
  const { pageUrl, clientAddress } = await start();
  const client = createClient({ endpoints: [`http://127.0.0.1:${clientAddress.port}`] });
  onTestFinished(() => client.close());

  for (const key of ['cold', 'hot', 'hot']) await client.keys.set(key, 'value');
  const report = JSON.parse((await ask(`${pageUrl}live.json`)).body) as LiveReport;

  expect((await ask(`${pageUrl}`)).body).toContain('content="live"');
  expect(report).toMatchObject({
    members: [{ node: 1, status: 'voter', leads: 2, isReachable: true }],
    partitions: [0, 1, 2].map((partition) => ({ partition, leader: 1, role: 'leader' })),
    hotKeys: [{ key: 'hot' }, { key: 'cold' }],
    latencies: [{ operation: 'Set' }],
  });
  expect(report.events.map(({ text }) => text)).toContainEqual(expect.stringContaining('takes clients'));
});

it('a request that was not served is counted by its code, and has no latency', async () => {
  const { pageUrl, clientAddress } = await start();
  await using client = createClient({ endpoints: [`http://127.0.0.1:${clientAddress.port}`] });

  await expect(client.script('throw "no"').run()).rejects.toThrow('no');
  const report = JSON.parse((await ask(`${pageUrl}live.json`)).body) as LiveReport;

  expect(report).toMatchObject({ latencies: [], failures: [{ operation: 'RunScript', code: 'errored' }] });
});

it('the page says that a handler has failed, and only the log has its error', async () => {
  const log = recordingLog();
  const { pageUrl, clientAddress } = await start({ entities: [failing], log });
  await using client = createClient({ endpoints: [`http://127.0.0.1:${clientAddress.port}`] });

  await expect(client.entity(failing, 'a').ask('SECRET')).rejects.toThrow('SECRET');

  const report = async () => (await ask(`${pageUrl}live.json`)).body;
  await expect.poll(report).toContain('the handler of an entity has failed');
  expect(await report()).not.toContain('SECRET');
  expect(JSON.stringify(log.lines)).toContain('SECRET');
});

it('other host names, other origins, writes and other paths are refused', async () => {
  const { pageUrl } = await start({ clientUrl: 'http://node.test:2070' });
  const statusOf = async (options: RequestOptions): Promise<unknown> =>
    (await ask(`${pageUrl}live.json`, options)).status;

  for (const host of ['localhost:9', '[::1]:9', 'node.test'])
    expect(await statusOf({ headers: { host } })).toBe(200);
  expect(await statusOf({ headers: { host: 'localhost.other.test' } })).toBe(403);
  expect(await statusOf({ headers: { origin: 'http://other.test' } })).toBe(403);
  expect(await statusOf({ method: 'POST' })).toBe(405);
  expect(await statusOf({ path: '/v1/status' })).toBe(404);
  expect(await statusOf({ path: '/history.json?afterMs=soon' })).toBe(400);
});

it('the page reads entities through the API, sends them nothing, and refuses other sites', async () => {
  const { pageUrl = '' } = await start({ entities: [idle] });
  const at = (path: string, options?: RequestOptions) => ask(new URL(path, pageUrl).href, options);

  expect(JSON.parse((await at('/live.json')).body)).toMatchObject({ system: { entityTypes: ['idle'] } });
  expect((await at('/v1/entities/idle/a', { method: 'POST' })).status).toBe(405);
  expect((await at('/v1/entities/idle/a')).body).toContain('never had a message');
  expect(
    (await at('/v1/outboxes/drop', { method: 'POST', headers: { origin: 'http://other.test' } })).status,
  ).toBe(403);
});

it.each([
  ['0.0.0.0', '127.0.0.1', false, false],
  ['0.0.0.0', '127.0.0.1', true, true],
  ['0.0.0.0', '0.0.0.0', false, true],
  ['127.0.0.1', '0.0.0.0', false, true],
])('a page on %s, with the API on %s and users: %s, shows entities: %s', (page, api, hasUsers, shows) => {
  expect(mayShowData({ page: { host: page, port: 1 }, api: { host: api, port: 2 } }, hasUsers)).toBe(shows);
});

it('the page needs TLS where the API does', async () => {
  const { pageUrl = '' } = await start({
    tls: { cert: Buffer.from(SOUND_CERT), key: Buffer.from(SOUND_KEY) },
  });

  expect((await ask(pageUrl)).status).toBe(200);
  expect((await ask(pageUrl.replace('https', 'http'))).status).toBe(400);
});

it('the page is on loopback by default, wherever the API is', () => {
  expect(defaultPageAddress({ host: '0.0.0.0', port: 2070 })).toEqual({ host: '127.0.0.1', port: 2071 });
});

it('a missing page is explained', async () => {
  const file = join(await temporaryFolder(), 'none.html');

  expect(() => readPage('live', file)).toThrow('npm run build');
});

it('a hot key is found among many others, and old requests are forgotten', () => {
  let nowMs = 0;
  const traffic = createTraffic(() => nowMs);

  for (let i = 0; i < 10_000; i += 1)
    traffic.add('Get', i >= 5_000 && i % 5 === 0 ? 'hot' : `${i}`, i % 50 === 0 ? 64 : 2, undefined);
  nowMs = 10_000;

  expect(traffic.report().hotKeys[0]).toEqual({ key: 'hot', perSecond: expect.closeTo(100, -1) });
  expect(traffic.report().latencies).toEqual([{ operation: 'Get', perSecond: 1_000, p50Ms: 2, p99Ms: 64 }]);
  nowMs = 11_000;
  expect(traffic.report()).toEqual({ hotKeys: [], latencies: [], failures: [] });
});
