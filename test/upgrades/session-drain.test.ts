/** Tests that sessions do not fail when their node is restarted. */

import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';

import { SessionCode } from '../../core/transactions/calls.js';
import { createClient } from '../../runtime-node/client/index.js';
import { startServer } from '../../runtime-node/index.js';
import { createNodeService } from '../../runtime-node/store/node-service.js';
import { STOPPING } from '../../runtime-node/store/session-drain.js';
import { loneOptions } from '../runtime-node/adapter/support/lone-server.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';

test('a node that is about to stop begins no session, and commits those that it has', async () => {
  const server = await startServer({ ...loneOptions(await temporaryFolder()), partitions: 1, tuning: {} });
  onTestFinished(() => server.stop());
  const url = `http://127.0.0.1:${server.clientAddress.port}`;
  await using client = createClient({ endpoints: [url], timeoutMs: 60_000 });
  const session = await client.begin({ lifetimeMs: 60_000 });
  await session.set('k', 'v');

  const handedOver = server.handOver();
  const refused = await fetch(`${url}/v1/kv/start-tx-session`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: '{"coordinatorKey":"c"}',
  });
  await session.commit();
  await handedOver;

  expect(await refused.json()).toMatchObject({ type: SessionCode.mustRetry });
  expect(await client.keys.getText('k')).toBe('v');
});

test('a session counts as open before the machine has taken its start', async () => {
  const service = createNodeService(
    { node: 1, partitions: 1 } as never,
    () => ({}) as never,
    () => undefined,
  );
  let answer = (_: object): void => undefined;
  const request = () => new Promise((resolve) => (answer = resolve));
  service.attach({ request, state: () => ({}) } as never);
  onTestFinished(() => service.leaving());

  const started = service.transact({ type: 'StartTransaction' } as never);
  const whileStarting = service.openSessions();
  answer(STOPPING);
  await started;

  expect([whileStarting, service.openSessions()]).toEqual([1, 0]);
});

test('a client begins no session on a node that has just closed its connection', async () => {
  const asked: string[] = [];
  const nodeNamed = async (name: string, connection: string): Promise<string> => {
    const server = createServer((request, reply) => {
      asked.push(name);
      request.resume();
      reply.setHeader('connection', connection);
      reply.end(JSON.stringify({ type: SessionCode.set, transactionId: { n: 1, l: 1, c: asked.length } }));
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => void server.close());
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  };
  const endpoints = [await nodeNamed('leaving', 'close'), await nodeNamed('staying', 'keep-alive')];
  await using client = createClient({ endpoints, routed: false });

  await client.begin();
  await client.begin();

  expect(asked).toEqual(['leaving', 'staying']);
});
