/** Every request goes to a server of the test on loopback. Only its header has another name. */

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { request, type IncomingMessage } from 'node:http';
import { connect } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';

import fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';

import { createHostGate } from '../../../../runtime-node/service/http/foreign-pages.js';
import { startMachineServer } from '../../../../runtime-node/index.js';
import { createViewServer } from '../../../../runtime-node/tools/page/view-server.js';
import { openSecurity, type SecuredNode } from '../../../../runtime-node/service/security/security.js';
import { ENDPOINTS, GRPC_METHODS } from '../../../../runtime-node/store/endpoints/table.js';
import { SILENT_LOG } from '../../../../runtime-node/adapter/support/log.js';
import { issueForNode } from '../../../../runtime-node/adapter/tls/issue.js';
import { defineReplicated } from '../../../../runtime-node/wavetank.js';
import { AUTHORITY, tokenOf, writeFiles, writeIssued, YEAR } from '../../service/security/secure-node.js';
import { ANY_PORT, loneOptions, loneServer } from '../../adapter/support/lone-server.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

const [OWN, FOREIGN] = ['db.example:2070', 'rebound.example:2070'];
const allowedHosts = ['db.example'];

async function statusOf(port: number | string, route: string, host: string): Promise<number | undefined> {
  const [method, path] = route.split(' ');
  const asking = request({ host: '127.0.0.1', port, method, path, headers: { host }, agent: false });
  const [answer] = (await once(asking.end(), 'response')) as [IncomingMessage];
  return answer.destroy().statusCode;
}

function gateOf(options: Partial<SecuredNode>) {
  const security = openSecurity(
    { node: 1, clientAddress: ANY_PORT, peerAddress: ANY_PORT, ...options },
    SILENT_LOG,
  );
  onTestFinished(() => security.close());
  return (host: string, authorization?: string) => security.hostGate(host, { authorization }) === undefined;
}

it('the store refuses a foreign name on every route, every method of gRPC, and its page', async () => {
  const folder = await temporaryFolder();
  const file = join(folder, 'page.html');
  writeFileSync(file, '<meta name="wavetank-source" content="">');
  const { clientAddress, pageUrl = '' } = await loneServer(folder, {
    allowedHosts,
    page: { address: ANY_PORT, file },
  });
  const session = connect(`http://127.0.0.1:${clientAddress.port}`);
  onTestFinished(() => session.destroy());
  async function overHttp2(path: string, host: string, more: object = {}) {
    const stream = session.request({ ':path': path, ':authority': host, ...more }, { endStream: true });
    return (await once(stream.resume(), 'response'))[0] as Record<string, unknown>;
  }
  const grpc = { ':method': 'POST', 'content-type': 'application/grpc' };

  for (const route of Object.keys(ENDPOINTS))
    expect([route, await statusOf(clientAddress.port, route, FOREIGN)]).toEqual([route, 403]);
  for (const path of GRPC_METHODS.keys())
    expect(await overHttp2(path, FOREIGN, grpc)).toMatchObject({
      'grpc-status': '7',
      'grpc-message': expect.stringContaining('--allow-host%20rebound.example'),
    });
  expect((await overHttp2('/No/Method', OWN, grpc))['grpc-status']).toBe('12');
  for (const [host, status] of [
    [FOREIGN, 403],
    [OWN, 200],
  ] as const) {
    expect(await statusOf(clientAddress.port, 'GET /metrics', host)).toBe(status);
    expect((await overHttp2('/metrics', host))[':status']).toBe(status);
    expect(await statusOf(new URL(pageUrl).port, 'GET /live.json', host)).toBe(status);
  }
});

it('so does a node of a machine', async () => {
  const system = defineReplicated({ name: 'idle', initial: {}, apply: () => null });
  const { partitions: _partitions, tuning: _tuning, ...options } = loneOptions(await temporaryFolder());
  const { clientAddress, stop } = await startMachineServer(system, { ...options, allowedHosts });
  onTestFinished(stop);

  expect(await statusOf(clientAddress.port, 'GET /metrics', FOREIGN)).toBe(403);
  expect(await statusOf(clientAddress.port, 'GET /metrics', OWN)).toBe(200);
  await expect(startMachineServer(system, { ...options, allowedHosts: [OWN] })).rejects.toThrow(
    'without a scheme, a port',
  );
});

it('so does the viewer', async () => {
  const server = createViewServer(() => []);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;

  expect([
    await statusOf(port, 'GET /files', FOREIGN),
    await statusOf(port, 'GET /files', 'localhost'),
  ]).toEqual([403, 200]);
});

it('a node has the names of its own addresses and of its certificate', async () => {
  const tls = writeIssued(
    await temporaryFolder(),
    'node',
    await issueForNode(AUTHORITY, 1, ['*.nodes.example'], YEAR),
  );
  const passes = gateOf({
    peers: new Map([1, 2].map((id) => [id, { host: `peer-${id}`, port: 1 }])),
    clientUrl: 'https://public.example/path',
    security: { tls },
  });
  const own = [
    '10.0.0.1:80',
    '[::1]:80',
    '[::1]',
    'LOCALHOST.:1',
    'peer-1:2070',
    'public.example',
    'a.nodes.example:1',
  ];
  const foreign = [
    'peer-2',
    'localhost.other.example',
    '127.0.0.1.other.example',
    'a.public.example',
    '.example',
    'a b',
  ];

  expect([...foreign, ...own, ...foreign].filter((host) => passes(host))).toEqual(own);
});

it('with an access file, only the user anonymous is bound to the names', async () => {
  const filesWith = async (users: Record<string, string[]>) => {
    const { accessFile } = await writeFiles(await temporaryFolder(), users);
    return { security: { accessFile } };
  };
  const closed = gateOf(await filesWith({ ada: ['*'] }));
  const open = gateOf(await filesWith({ ada: ['*'], anonymous: ['monitoring:read'] }));

  expect(closed(FOREIGN)).toBe(true);
  expect(open(FOREIGN, `Bearer ${tokenOf('ada')}`)).toBe(true);
  expect([open(FOREIGN), open(FOREIGN, 'Bearer xxx'), open('localhost')]).toEqual([false, false, true]);
});

it('no text around an own name makes a foreign name pass', () => {
  const gate = createHostGate({ names: allowedHosts });
  const own = fc.constantFrom('db.example', 'localhost', '127.0.0.1', '[::1]');

  fc.assert(
    fc.property(fc.string(), own, fc.string(), fc.boolean(), (before, name, after, isFirst) => {
      const host = isFirst ? `other.${before}${name}${after}` : `${before}${name}${after}.other`;
      expect(gate(name, {})).toBeUndefined();
      expect(gate(host, {})).toContain('is not a host name of this server');
    }),
  );
});
