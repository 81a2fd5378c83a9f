import { request, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';

import { expect, it } from 'vitest';

import { ENDPOINTS } from '../../../../runtime-node/store/endpoints/table.js';
import { defined } from '../../../support/defined.js';
import { backedUp } from '../backups/backed-up.js';

const APP = 'https://app.example';

async function started() {
  const node = await backedUp({}, { allowedOrigins: [APP], allowedHosts: ['proxy.example'] });
  await node.client.keys.set('a', '1');
  const ask = (route: string, headers: OutgoingHttpHeaders) => {
    const [method, path] = route.split(' ');
    return new Promise<IncomingMessage>((resolve, reject) => {
      request(node.url + defined(path), { method, headers, agent: false }, (answer) =>
        resolve(answer.destroy()),
      )
        .on('error', reject)
        .end();
    });
  };
  return { node, ask };
}

it('a page of another site gets 403 on every route of a node without an access file', async () => {
  const { node, ask } = await started();

  for (const route of Object.keys(ENDPOINTS))
    expect([route, (await ask(route, { origin: 'https://other.example' })).statusCode]).toEqual([route, 403]);
  for (const headers of [
    { origin: 'null' },
    { origin: APP },
    { origin: 'http://127.0.0.1:1' },
    { origin: 'http://rebound.example', host: 'rebound.example' },
    { 'sec-fetch-site': 'cross-site' },
  ])
    expect([headers, (await ask('POST /v1/backups/full', headers)).statusCode]).toEqual([headers, 403]);

  expect((await node.rest('backups')).body).toEqual([]);
});

it('own pages, links and allowed origins are served', async () => {
  const { node, ask } = await started();

  for (const headers of [
    {},
    { origin: node.url },
    { origin: 'https://proxy.example', host: 'proxy.example' },
    { origin: 'https://proxy.example', 'sec-fetch-site': 'same-origin' },
    { 'sec-fetch-site': 'cross-site', 'sec-fetch-dest': 'document' },
  ])
    expect([headers, (await ask('GET /v1/status', headers)).statusCode]).toEqual([headers, 200]);
  const { headers } = await ask('GET /v1/kv/watch?scopeKind=1&scopeValue=a', { origin: APP });

  expect(headers).toMatchObject({
    'access-control-allow-origin': APP,
    'content-type': expect.stringContaining('event-stream'),
  });
});
