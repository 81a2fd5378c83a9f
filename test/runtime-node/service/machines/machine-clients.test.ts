import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { startMachineServer } from '../../../../runtime-node/index.js';
import { SILENT_LOG } from '../../../../runtime-node/adapter/support/log.js';
import {
  createMachine,
  createMachineClient,
  createReplicatedClient,
  defineReplicated,
  defineSystem,
  type Actor,
} from '../../../../runtime-node/wavetank.js';
import type { AnySystem } from '../../../../sim/index.js';
import { map } from '../../../core/replicated/cluster.js';
import { proxied } from '../../../sim/system/role-systems.js';
import { freePorts } from '../../../support/free-ports.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

const host = '127.0.0.1';
const timeoutMs = 120_000;

async function serve(system: unknown, nodes: number, adminApiKeys?: string[]) {
  const peers = new Map((await freePorts(nodes)).map((port, i) => [i + 1, { host, port }]));
  const endpoints: string[] = [];
  for (const [node, peerAddress] of peers) {
    const options = {
      cluster: 'test',
      node,
      peers,
      peerAddress,
      clientAddress: { host, port: 0 },
      adminApiKeys,
      log: SILENT_LOG,
      onFatal: expect.unreachable,
    };
    const { clientAddress, stop } = await startMachineServer(system as AnySystem, {
      ...options,
      dataFolder: await temporaryFolder(),
    });
    onTestFinished(stop);
    endpoints.push(`http://${host}:${clientAddress.port}`);
  }
  return endpoints;
}

const post = (url: string, body: string) =>
  fetch(url, { method: 'POST', headers: { 'content-type': 'application/json' }, body });

it('a client passes over a node whose role takes no requests', async () => {
  const system = proxied();
  const [proxy = '', server = ''] = await serve(system, 2);
  await using client = createMachineClient(system, { endpoints: [server, proxy], timeoutMs });

  expect((await post(`${server}/v1/ask`, '"id"')).status).toBe(421);
  await expect(serve(system, 3)).rejects.toThrow('a cluster of 2 or 4 nodes');
  await expect.poll(() => client.ask('id', { timeoutMs: 2_000 }), { timeout: timeoutMs }).toBeGreaterThan(0);
});

it('a client follows a redirect if it is told to, and otherwise returns it', async () => {
  const front: Actor<object, never, null, { leader?: number }> = {
    initial: {},
    request: (_state, _request, token, { node, reply }) => reply(token, node === 3 ? {} : { leader: 3 }),
  };
  const system = defineSystem({
    name: 'led',
    nodes: [3],
    settings: () => ({}),
    paceMs: () => 100,
    machine: ({ node, nodes }) => createMachine({ node, nodes, actors: { front } }),
    clients: { ask: () => null, redirect: ({ leader }) => leader },
    properties: () => [],
  });
  const [first = '', second = '', third = ''] = await serve(system, 3);
  await using following = createMachineClient(system, {
    endpoints: [second, third, first],
    timeoutMs,
    followRedirects: true,
  });
  await using released = createMachineClient(system, { endpoints: [second, third, first], timeoutMs });

  expect([await following.ask(null), await released.ask(null)]).toEqual([{}, { leader: 3 }]);
  await expect.poll(() => released.ask(null)).toEqual({});
});

it('the commands of a replicated client take effect once although answers are lost, and fail one by one', async () => {
  const [node] = await serve(map, 1, ['a-long-enough-admin-key-for-tests']);
  const seen = new Set<string>();
  const lossy = createServer((request, response) => {
    void text(request).then(async (body) => {
      const answer = await post(`${node}${request.url}`, body);
      const said = await answer.text();
      if (seen.has(body)) response.writeHead(answer.status).end(said);
      else response.destroy();
      seen.add(body);
    });
  }).listen(0, host);
  await once(lossy, 'listening');
  onTestFinished(() => void lossy.close());
  await using client = createReplicatedClient(map, {
    endpoints: [`http://${host}:${(lossy.address() as AddressInfo).port}`],
    timeoutMs,
  });
  const deep: unknown = JSON.parse('['.repeat(99) + ']'.repeat(99));
  const commands: [string, unknown][] = [
    ['throw', 'no'],
    ['deep', deep],
    ...Array.from({ length: 100 }, (_, i): [string, number] => ['a', i * 1e20]),
  ];

  const [thrown, nested, ...counts] = await Promise.all(
    commands.map((command) => client.send(command).catch((error: unknown) => error)),
  );

  expect([thrown, nested]).toMatchObject([
    { code: 'handlerFailed', reason: 'no', isOutcomeUnknown: false },
    { code: 'invalidInput' },
  ]);
  expect(new Set(counts)).toEqual(new Set(Array.from({ length: 100 }, (_, i) => i + 1)));
  expect([await client.send(['a', 1], { idempotencyKey: 'k' }), await client.read('count')]).toEqual([
    101, 101,
  ]);
  expect((await post(`${node}/v1/ask`, '{"change":{"remove":[1]}}')).status).toBe(400);
  expect((await post(`${node}/v1/cluster/change`, '{"remove":[1]}')).status).toBe(401);
});

it('a client sends the input of a schema, and `apply` gets its output', async () => {
  const system = defineReplicated({
    name: 'sum',
    initial: { sum: 0 },
    schema: z.object({ by: z.number().default(2) }),
    apply: (state, { by }) => (state.sum += by),
  });
  await using client = createReplicatedClient(system, { endpoints: await serve(system, 1), timeoutMs });

  expect((await client.send({})) satisfies number).toBe(2);
  // @ts-expect-error -- the size is refused before the type
  await expect(client.send({ by: 'x'.repeat(2_200_000) })).rejects.toMatchObject({ code: 'limitReached' });
  // @ts-expect-error the schema takes a number
  await expect(client.send({ by: '1' })).rejects.toMatchObject({ code: 'invalidInput' });
});

it('a client without the definition has its types, and its version decides whether a command is migrated', async () => {
  const system = defineReplicated({
    name: 'sum',
    version: 2,
    initial: { sum: 0 },
    apply: (state, by: number) => (state.sum += by),
    reads: { sum: (state) => state.sum },
    migrateCommand: (old) => 100 * Number(old),
  });
  const endpoints = await serve(system, 1);
  await using client = createReplicatedClient<typeof system>({ endpoints, timeoutMs, version: 2 });
  await using older = createReplicatedClient({ endpoints, timeoutMs, version: 1 });

  expect((await client.send(1)) satisfies number).toBe(1);
  expect([await older.send(1), await older.read('sum')]).toEqual([101, 101]);
  expect((await client.read('sum')) satisfies number).toBe(101);
  // @ts-expect-error there is no such read
  await expect(client.read('other')).rejects.toThrow('has no read "other"');
  // @ts-expect-error a command is a number
  await expect(client.send(Symbol())).rejects.toMatchObject({ code: 'invalidInput' });
});

it("a service tells a caller of the store's routes what it is, and where it takes requests", async () => {
  const system = defineReplicated({ name: 'idle', initial: {}, apply: () => undefined });
  const [endpoint] = await serve(system, 1);

  const answer = await post(`${endpoint}/v1/kv/try-get`, '{}');

  expect(answer.status).toBe(404);
  expect(await answer.text()).toMatch(/no route \/v1\/kv\/try-get: .* service .* not the store.* \/v1\/ask/);
});

it.each([undefined, 0, 1.5, '1'])('a client without the definition refuses the version %o', (version) => {
  expect(() =>
    createReplicatedClient({ endpoints: [`http://${host}:1`], version: version as number }),
  ).toThrow('Give that of the definition');
});
