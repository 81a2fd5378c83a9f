/** A node with TLS and access rules behind Traefik, which has TLS too and strips a path prefix. */

import { execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

import { afterAll, beforeAll, expect, it } from 'vitest';

import { createClient } from '../../runtime-node/client/index.js';
import { freePorts } from '../support/free-ports.js';
import {
  AUTHORITY,
  fetchAs,
  startSecureNode,
  tokenOf,
  type SecureNode,
} from '../runtime-node/service/security/secure-node.js';
import { until } from '../runtime-node/adapter/support/lone-server.js';
import { needProgram } from './programs.js';

const MAIN = join(import.meta.dirname, '../../dist/runtime-node/cli/main.js');
let node: SecureNode;
let gateway: string;
let stopProxy = (): unknown => undefined;

const run = async (program: string, ...args: string[]): Promise<string> =>
  (await promisify(execFile)(program, args, { env: { ...process.env, WAVETANK_TOKEN: tokenOf('admin') } }))
    .stdout;

const grpcurl = (...args: string[]): Promise<string> =>
  run(
    needProgram('grpcurl'),
    '-cacert',
    node.files.clientCa,
    '-H',
    `authorization: Bearer ${tokenOf('admin')}`,
    ...args,
  );

beforeAll(async () => {
  node = await startSecureNode({ reader: ['keys:read'] });
  const { tls, clientCa } = node.files;
  gateway = `127.0.0.1:${(await freePorts(1))[0]}`;
  const routes = join(node.folder, 'routes.yaml');
  const router = { service: 'node', tls: {} };
  const http = {
    routers: {
      rest: { ...router, rule: 'PathPrefix(`/staging/`)', middlewares: ['strip'] },
      grpc: {
        ...router,
        rule: 'HeaderRegexp(`Content-Type`, `^application/grpc`) && !PathPrefix(`/staging/`)',
      },
    },
    middlewares: { strip: { stripPrefix: { prefixes: ['/staging'] } } },
    services: { node: { loadBalancer: { servers: [{ url: node.url }], serversTransport: 'trusting' } } },
    serversTransports: { trusting: { rootCAs: [clientCa] } },
  };
  const stores = { default: { defaultCertificate: { certFile: tls.cert, keyFile: tls.key } } };
  writeFileSync(routes, JSON.stringify({ http, tls: { stores } }));
  const proxy = spawn(
    needProgram('traefik'),
    [
      `--entrypoints.web.address=${gateway}`,
      `--providers.file.filename=${routes}`,
      '--global.checknewversion=false',
      '--global.sendanonymoususage=false',
    ],
    { stdio: 'ignore', cwd: node.folder },
  );
  stopProxy = () => proxy.kill('SIGKILL');
  const statusOf = () =>
    fetchAs(undefined, 'GET', `https://${gateway}/staging/readyz`).then(
      ({ status }) => status,
      () => 0,
    );
  while ((await statusOf()) !== 200) await sleep(100);
});

afterAll(async () => {
  stopProxy();
  await node.stop();
});

const clientOf = (user: string) =>
  createClient({
    endpoints: [`https://${gateway}/staging/`],
    tls: { ca: AUTHORITY.cert },
    token: tokenOf(user),
  });

it('our client writes, reads and watches under the prefix, each user with its own permissions', async () => {
  await using admin = clientOf('admin');
  await using reader = clientOf('reader');
  await using watch = admin.keys.watch('a/');
  await watch.opened;
  const large = randomBytes(3_000_000);

  await admin.keys.set('a/1', 'small');
  await admin.keys.set('a/2', large);

  const changes = watch[Symbol.asyncIterator]();
  expect([(await changes.next()).value.key, (await changes.next()).value.key]).toEqual(['a/1', 'a/2']);
  expect(large.equals((await reader.keys.getBytes('a/2')) as Uint8Array)).toBe(true);
  await expect(reader.keys.set('a/1', 'no')).rejects.toMatchObject({ code: 'permissionDenied' });
  expect((await admin.getPlacementReport()).nodes).toHaveLength(1);
});

it('a joined call that waits for a lock does not hold up the others behind the proxy', async () => {
  await using admin = clientOf('admin');
  const holder = await admin.begin();
  await holder.set('held/1', 'first');
  const order: string[] = [];
  // After 3 s a call would be sent again alone, and that would hide a proxy that buffers.
  const set = (key: string) =>
    admin.keys.set(key, 'second', key === 'held/1' ? {} : { timeoutMs: 3_000 }).then(() => order.push(key));

  const [first, held, last] = [set('free/1'), set('held/1'), set('free/2')];
  await Promise.all([first, last]);
  await holder.commit();
  await held;

  expect(order.at(-1)).toBe('held/1');
});

it.each([['status'], ['members'], ['upgrade', 'status'], ['retention'], ['scan', 'b']])(
  'the command %s works under the prefix',
  async (...command) => {
    const connection = ['--endpoints', `https://${gateway}/staging`, '--ca', node.files.clientCa, '--json'];

    expect(JSON.parse(await run(process.execPath, MAIN, ...command, ...connection))).toBeTypeOf('object');
  },
);

it('grpcurl describes all services and calls them through the proxy', async () => {
  const request = JSON.stringify({ Key: 'by-grpc', Value: 'eA==', Flags: 1, Durability: 1 });

  const described = await grpcurl(gateway, 'describe');
  await grpcurl('-d', request, gateway, 'KeyValuer/TrySetKeyValue');

  const services = [
    'KeyValuer',
    'Locker',
    'grpc.health.v1.Health',
    'grpc.reflection.v1alpha.ServerReflection',
  ];
  for (const service of services) expect(described).toContain(`${service} is a service`);
  await using reader = clientOf('reader');
  expect(await reader.keys.getText('by-grpc')).toBe('x');
});

it('a watch by gRPC brings its frames through the proxy while the call is open', async () => {
  const request = JSON.stringify({ WatchId: 1, ScopeKind: 1, ScopeValue: 'w/', Durability: 1 });
  const flags = [
    '-cacert',
    node.files.clientCa,
    '-H',
    `authorization: Bearer ${tokenOf('admin')}`,
    '-d',
    '@',
  ];
  const call = spawn(needProgram('grpcurl'), [...flags, gateway, 'KeyValuer/Watch']);
  let frames = '';
  call.stdout.on('data', (text: Buffer) => (frames += text.toString()));
  await using admin = clientOf('admin');

  call.stdin.write(request);
  await until(() => frames.includes('Partitions'));
  await admin.keys.set('w/1', 'x');
  await until(() => frames.includes('"w/1"'));

  expect(call.kill()).toBe(true);
});
