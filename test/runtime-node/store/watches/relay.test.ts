import { afterAll, beforeAll, expect, it } from 'vitest';

import { isTerminal } from '../../../../core/watches/frames.js';
import { createHttpWatchPort } from '../../../../runtime-node/store/client/http-watch-port.js';
import { createClient, type WavetankClient } from '../../../../runtime-node/client/index.js';
import { freePorts } from '../../../support/free-ports.js';
import { startService, until, type Service } from '../api/services/start.js';
import { openStream } from './protocols.js';
import { take } from './take.js';

/** Four nodes; the one partition is on three of them. The tests build on each other. */
let nodes: readonly Service[] = [];
let running: readonly Service[] = [];
let admin: WavetankClient;

const idOf = ({ server }: Service) => server.status().node;
const hosts = ({ server }: Service, partition = 1) =>
  server.status().groups.some(({ group }) => group === partition);
const eventually = (isSo: () => boolean) => until(() => Promise.resolve(isSo()), Boolean);
const clientOf = ({ url }: Service) => createClient({ endpoints: [url], timeoutMs: 60_000 });

async function outsider(): Promise<Service> {
  await eventually(() => nodes.filter((node) => hosts(node)).length === 3);
  await eventually(() => running.every(({ server }) => server.status().notReady === undefined));
  return nodes.find((node) => !hosts(node)) as Service;
}

beforeAll(async () => {
  const ports = await freePorts(4);
  const peers = new Map(ports.map((port, i) => [i + 1, { host: '127.0.0.1', port }]));
  const tuning = {
    replicationFactor: 3,
    rangeSplitMinRangeSize: 1,
    loadReportIntervalMs: 200,
    rebalanceIntervalMs: 200,
  };
  nodes = running = await Promise.all(
    [...peers].map(([node, peerAddress]) =>
      startService({ node, peers, peerAddress, partitions: 1, tuning }),
    ),
  );
  admin = createClient({ endpoints: nodes.map(({ url }) => url), timeoutMs: 60_000 });
});

afterAll(async () => {
  await admin.close();
  await Promise.all(running.map((node) => node.stop()));
});

it('a node without a replica serves a watch, and replays what was missed', async () => {
  await using client = clientOf(await outsider());
  const live = client.keys.watch('a/');
  await live.opened;
  const from = live.cursors;
  // Larger than one answer of the relay.
  const large = new Uint8Array(400_000).fill(7);

  for (const key of ['a/1', 'b/1', 'a/2', 'a/3']) await admin.keys.set(key, large);
  await admin.keys.delete('a/1');

  for (const watch of [live, client.keys.watch('a/', { from }), client.keys.watch('a/', { from: 1 })]) {
    const changes = await take(watch, 4);
    expect(changes.map(({ kind, key }) => `${kind} ${key}`)).toEqual([
      'set a/1',
      'set a/2',
      'set a/3',
      'deleted a/1',
    ]);
    expect(Buffer.from(changes[2]?.value ?? []).equals(large)).toBe(true);
  }
});

it('a watch lags when its node gives up the replica, and our client goes on there', async () => {
  const to = await outsider();
  const from = nodes.find((node) => node !== to) as Service;
  await using client = clientOf(from);
  const watch = client.keys.watch({ key: 'moved' });
  await watch.opened;
  const port = createHttpWatchPort([from.url], new AbortController().signal);
  const plain = await openStream(port, { scope: { key: 'moved' } });

  await admin.keys.set('moved', 'before');
  await admin.moveReplica({ partitionId: 1, fromNodeId: idOf(from), toNodeId: idOf(to) });
  await admin.keys.set('moved', 'meanwhile');
  await eventually(() => !hosts(from));
  await admin.keys.set('moved', 'after');

  expect((await plain.until(isTerminal)).at(-1)).toMatchObject({ type: 'Lagged' });
  expect((await take(watch, 3)).map(({ revision }) => revision)).toEqual([0, 1, 2]);
});

it('every node follows a split, whichever of the two partitions it has', async () => {
  await admin.registerKeyRange('users');
  for (const key of ['users/a', 'users/z']) await admin.keys.set(key, 'v');
  const { lastModified: from } = await admin.keys.set('users/z', 'v');
  const clients = nodes.map(clientOf);
  const watches = clients.map(({ keys }) => keys.watch({ key: 'users/z' }, { from }));
  await Promise.all(watches.map(({ opened }) => opened));

  await admin.keys.set('users/z', 'before');
  await admin.splitRange('users', 'users/m');
  await admin.keys.set('users/z', 'after');

  for (const watch of watches) {
    expect(await take(watch, 2)).toMatchObject([
      { revision: 2, partition: 1 },
      { revision: 3, partition: 2 },
    ]);
  }
  await Promise.all(clients.map((client) => client.close()));
});

it('a watch goes on when the replica that is relayed stops', async () => {
  const far = await outsider();
  await using client = clientOf(far);
  const { lastModified: from } = await admin.keys.set('last', 'v');
  const watch = client.keys.watch({ key: 'last' }, { from });
  await watch.opened;
  // The replica that a shadow asks first.
  const replicas = nodes.filter((node) => node !== far);
  const relayed = replicas[idOf(far) % replicas.length] as Service;

  running = nodes.filter((node) => node !== relayed);
  await relayed.server.handOver();
  await relayed.stop();
  await client.keys.set('last', 'v');

  expect(await take(watch, 1)).toMatchObject([{ revision: 1 }]);
});
